package bench

import (
	"bytes"
	"encoding/json/v2"
	"fmt"
	"io"
	"net/http"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/testkit/servers"
	"github.com/kith-nearby/kith/presence"
)

const (
	sosCouples    = 1000 // each sends one SOS, because starts are limited
	idleSOSCalls  = 40
	sosPause      = 100 * time.Millisecond // between two calls
	syncedFriends = 5000
	importedPairs = 100_000
	listOwners    = importedPairs / syncedFriends
	sosAPIKey     = "key-of-the-benchmarks-backend"
	sosGoal       = 200 * time.Millisecond
)

// BenchmarkSOS measures the time from an SOS, and from its first fix, to a friend's socket. It does so on
// an idle server, and then while a backend gives a user with default alerts 5,000 friends, and adds 100,000
// other pairs. In the cluster, the friend is on another node, and a third node starts meanwhile.
func BenchmarkSOS(b *testing.B) {
	kith, people := buildKith(b), couples(sosCouples+(syncedFriends+listOwners)/2+1)
	flags := []string{"--set", "auth.api_keys=" + sosAPIKey}
	b.Run("SQLite", func(b *testing.B) {
		node := serveTown(b, people, flags...)
		s := &sosServer{senders: node.addr, friends: node.addr}
		s.measure(b, "one node on SQLite", func() { s.sendLists(b) }) // an import would need the node to stop
	})
	b.Run("Cluster", func(b *testing.B) {
		redis := servers.Shared(b, servers.RedisVariable)
		c := newTownDatabase(b, kith, people, servers.Options{Durable: true}).startCluster(b, kith, redis, 2, flags...)
		s := &sosServer{senders: c.public[0], friends: c.public[1]}
		s.measure(b, "a cluster", func() { importPairs(b, kith, c.config) }, func() { c.addNode(b, kith, flags...) })
	})
}

// couples returns a town in which the users 2i+1 and 2i+2 are friends.
func couples(n int) *town {
	t := &town{friends: make([][]presence.UserID, 2*n)}
	for i := range t.friends {
		t.friends[i] = []presence.UserID{presence.UserID((i ^ 1) + 1)}
	}
	return t
}

// sosServer is the server under test.
type sosServer struct {
	senders, friends string // the addresses at which they connect

	auth *edge.Auth
	used int // couples
}

// measure runs further bulk work beside that of syncFriends.
func (s *sosServer) measure(b *testing.B, name string, further ...func()) {
	var err error
	s.auth, err = edge.NewAuth(edge.AuthConfig{HS256Secret: benchSecret})
	require.NoError(b, err)
	var idle, busy sosDelays
	for range idleSOSCalls {
		s.call(b, &idle)
	}

	var bulk sync.WaitGroup
	defer bulk.Wait()
	bulk.Go(func() { s.syncFriends(b) })
	for _, work := range further {
		bulk.Go(work)
	}
	done := make(chan struct{})
	go func() { bulk.Wait(); close(done) }()
	for running := true; running && s.used < sosCouples; {
		s.call(b, &busy)
		select {
		case <-done:
			running = false
		default:
		}
	}

	b.ReportMetric(0, "ns/op")
	b.ReportMetric(float64(len(busy.start)), "calls")
	noteSOS(name+": an SOS", busy.start, idle.start)
	noteSOS(name+": its position", busy.position, idle.position)
}

func noteSOS(name string, busy, idle []float64) {
	note := func(statistic string, of func([]float64) float64) {
		results.add(figure{
			Name: name + " beside bulk work, " + statistic, Unit: "ms", Value: of(busy), Peer: "an idle server", Than: of(idle), Ratio: of(idle) / of(busy),
			Goal: fmt.Sprint("< ", sosGoal), Met: of(busy) < float64(sosGoal.Milliseconds()),
		})
	}
	note("p50", median)
	note("slowest", slices.Max)
}

// sosDelays are in milliseconds.
type sosDelays struct{ start, position []float64 }

// call has the next couple connect, and send an SOS and a fix.
func (s *sosServer) call(b *testing.B, delays *sosDelays) {
	connect := func(addr string, id int) *socket {
		c, err := dial(b.Context(), addr, id)
		require.NoError(b, err)
		require.NoError(b, c.nc.SetDeadline(time.Now().Add(time.Minute)))
		require.NoError(b, enter(c, s.auth, presence.UserID(id)))
		return c
	}
	sender, friend := connect(s.senders, 2*s.used+1), connect(s.friends, 2*s.used+2)
	defer closeAll([]*socket{sender, friend})
	s.used++
	time.Sleep(sosPause)

	delayOf := func(frame []byte, wanted string) float64 {
		began := time.Now()
		require.NoError(b, sender.send(frame))
		for {
			got, err := friend.next()
			require.NoError(b, err)
			if isSOS := bytes.HasPrefix(got, []byte(`{"type":"sos"`)); isSOS && bytes.Contains(got, []byte(wanted)) {
				return time.Since(began).Seconds() * 1000
			}
		}
	}
	delays.start = append(delays.start, delayOf([]byte(`{"type":"sos","id":"1","on":true}`), `"on":true`))
	fix := appendFix(nil, geo.Point{Lat: 525e6, Lng: 134e6}, 1, time.Now().UnixMilli())
	delays.position = append(delays.position, delayOf(fix, `"lat":52.5`))
}

func (s *sosServer) syncFriends(b *testing.B) {
	user := publicID(2*sosCouples + 1)
	token, err := s.auth.Issue(user, time.Hour, time.Now())
	assert.NoError(b, err)
	s.put(b, "/v1/me/alerts", token, map[string]bool{"near": true, "places": true})
	s.sendList(b, user)
}

// sendLists adds importedPairs friendships.
func (s *sosServer) sendLists(b *testing.B) {
	for i := range listOwners {
		s.sendList(b, publicID(presence.UserID(2*sosCouples+2+syncedFriends+i)))
	}
}

func (s *sosServer) sendList(b *testing.B, user presence.PublicID) {
	friends := make([]presence.PublicID, syncedFriends)
	for i := range friends {
		friends[i] = publicID(presence.UserID(2*sosCouples + 2 + i))
	}
	s.put(b, fmt.Sprintf("/v1/users/%s/friends", user), sosAPIKey, map[string]any{"friends": friends})
}

func (s *sosServer) put(b *testing.B, path, credential string, body any) {
	text, err := json.Marshal(body)
	assert.NoError(b, err)
	req, err := http.NewRequestWithContext(b.Context(), http.MethodPut, "http://"+s.senders+path, bytes.NewReader(text))
	assert.NoError(b, err)
	req.Header = http.Header{"Authorization": {"Bearer " + credential}, "Content-Type": {"application/json"}}
	resp, err := http.DefaultClient.Do(req)
	if assert.NoError(b, err) {
		defer resp.Body.Close()
		answer, _ := io.ReadAll(resp.Body)
		assert.Less(b, resp.StatusCode, 300, "%s: %s", path, answer)
	}
}

func importPairs(b *testing.B, kith, config string) {
	const users = 10_000
	pairs := bytes.NewBufferString("a,b\n")
	for i := range importedPairs {
		fmt.Fprintf(pairs, "new%d,new%d\n", i%users, (i+1+i/users)%users)
	}
	load := kithCommand(kith, "import", "friends", "-", "--config", config)
	load.Stdin = pairs
	out, err := load.CombinedOutput()
	assert.NoError(b, err, "%s", out)
}
