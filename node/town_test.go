package node

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/gateway/socket"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/node/nodetest"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/sdk/go/kith"
)

// Tests over real sockets poll, since other processes take their own time.
const (
	patience = 2 * time.Minute // for what must happen; a busy machine may need much of it
	poll     = 5 * time.Millisecond
)

// town is a node over real sockets, and people who use it.
type town struct {
	t    *testing.T
	cfg  config.Config
	node *Node
	now  shifted
	log  *nodetest.Buffer
	auth *edge.Auth
	url  string

	cluster *testCluster // nil = node is the only one

	onPosition func(context.Context, *Node, Position)
}

// shifted is a clock that can be set forward.
type shifted struct {
	from time.Time // when it stands still, until it is set; zero = it goes
	by   atomic.Int64
}

func (s *shifted) now() time.Time {
	now := s.from
	if now.IsZero() {
		now = time.Now()
	}
	return now.Add(time.Duration(s.by.Load()))
}

// later sets the clock of the node forward once all that the actors have told each
// other is heard: a timer that a leap makes due comes before a message that waits.
func (tw *town) later(d time.Duration) {
	tw.t.Helper()
	quiesce(tw.t, tw.nodes())
	tw.now.by.Add(int64(d))
	for _, n := range tw.nodes() {
		n.host.Wake()
	}
}

func (tw *town) nodes() []*Node {
	if tw.cluster != nil {
		return tw.cluster.nodes()
	}
	return []*Node{tw.node}
}

func newTown(t *testing.T, change func(*config.Config)) *town {
	t.Helper()
	tw := &town{t: t, cfg: nodetest.Config(t), log: &nodetest.Buffer{}}
	if change != nil {
		change(&tw.cfg)
	}
	tw.begin()
	return tw
}

func (tw *town) begin() {
	t := tw.t
	var err error
	tw.auth, err = NewAuth(&tw.cfg)
	require.NoError(t, err)
	tw.open()
	t.Cleanup(func() {
		tw.close()
		require.NotContains(t, tw.log.String(), "52.5", "positions are in no log")
		require.NotContains(t, tw.log.String(), nodetest.Secret)
	})
}

func (tw *town) open() {
	// Without the time of each line, which has 52.5 in it now and then.
	timeless := func(_ []string, a slog.Attr) slog.Attr {
		if a.Key == slog.TimeKey {
			return slog.Attr{}
		}
		return a
	}
	log := slog.New(slog.NewJSONHandler(tw.log, &slog.HandlerOptions{Level: slog.LevelDebug, ReplaceAttr: timeless}))
	if onThreeNodes(tw.t) {
		tw.cluster = openTestCluster(tw.t, tw.cfg, Options{Log: log, Now: tw.now.now, OnPosition: tw.onPosition})
		tw.node, tw.url = tw.cluster.nodes()[0], tw.cluster.url
		return
	}
	n, err := Open(tw.t.Context(), tw.cfg, Options{Log: log, Now: tw.now.now, OnPosition: tw.onPosition})
	require.NoError(tw.t, err)
	tw.node, tw.url = n, n.PublicURL()
}

func (tw *town) close() {
	if tw.cluster != nil {
		tw.cluster.close()
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	require.NoError(tw.t, tw.node.Close(ctx))
}

func (tw *town) token(user string) string {
	token, err := tw.auth.Issue(presence.PublicID(user), time.Hour, time.Now())
	require.NoError(tw.t, err)
	return token
}

// befriend makes users of the names and friends of every two of them.
func (tw *town) befriend(users ...string) {
	for _, a := range users {
		tw.operator(http.MethodPut, "/v1/users/"+a, nil)
	}
	for i, a := range users {
		for _, b := range users[:i] {
			tw.operator(http.MethodPut, "/v1/users/"+a+"/friends/"+b, nil)
		}
	}
}

func (tw *town) operator(method, path string, body any) (status int, answer string) {
	return tw.call(method, path, nodetest.Key, body)
}

func (tw *town) call(method, path, bearer string, body any) (status int, answer string) {
	tw.t.Helper()
	var in io.Reader
	if body != nil {
		raw, err := json.Marshal(body)
		require.NoError(tw.t, err)
		in = bytes.NewReader(raw)
	}
	req, err := http.NewRequestWithContext(tw.t.Context(), method, tw.url+path, in)
	require.NoError(tw.t, err)
	req.Header.Set("Authorization", "Bearer "+bearer)
	req.Header.Set("Content-Type", "application/json")
	req.Close = true
	resp, err := http.DefaultClient.Do(req)
	require.NoError(tw.t, err)
	defer resp.Body.Close()
	out, err := io.ReadAll(resp.Body)
	require.NoError(tw.t, err)
	return resp.StatusCode, string(out)
}

// person is one device of a user, with what it has seen.
type person struct {
	*kith.Client
	t    *testing.T
	user presence.PublicID
	now  func() time.Time // of the node
	hang context.CancelFunc
	over chan error

	mu      sync.Mutex
	seen    []string // "near bob", "gone bob away", "requested bob"…
	ended   []error  // of connections
	entered map[string]int
}

func (tw *town) person(user, device string) *person {
	tw.t.Helper()
	p := &person{t: tw.t, user: presence.PublicID(user), now: tw.now.now, over: make(chan error, 1), entered: map[string]int{}}
	note := func(format string, args ...any) {
		p.seen = append(p.seen, fmt.Sprintf(format, args...))
	}
	connected := make(chan struct{}, 1)
	p.Client = kith.New(kith.Options{
		URL: "ws" + strings.TrimPrefix(tw.url, "http") + "/v1/ws", Device: device, Now: tw.now.now, NoStills: true,
		Token: func(context.Context) (string, error) { return tw.token(user), nil },
		OnConnected: func(kith.Connected) {
			select {
			case connected <- struct{}{}:
			default:
			}
		},
		OnFriends: func(m kith.Friends) {
			p.mu.Lock()
			defer p.mu.Unlock()
			for _, n := range m.Near {
				if n.Entered {
					p.entered[n.User]++
					note("near %s", n.User)
				}
			}
			for _, g := range m.Gone {
				note("gone %s %s", g.User, g.Reason)
			}
		},
		OnNotice: func(n kith.Notice) {
			p.mu.Lock()
			defer p.mu.Unlock()
			note("%s %s", n.Op, n.User)
		},
		OnPlace: func(e kith.PlaceEvent) {
			p.mu.Lock()
			defer p.mu.Unlock()
			note("%s %s %s", e.Event, e.User, e.Name)
		},
		OnSOS: func(s kith.SOS) {
			p.mu.Lock()
			defer p.mu.Unlock()
			note("sos %s %t", s.User, s.On)
		},
		OnStrangers: func(m kith.Strangers) {
			p.mu.Lock()
			defer p.mu.Unlock()
			if m.Next != 0 {
				note("strangers")
			}
		},
		OnClosed: func(err error) {
			p.mu.Lock()
			defer p.mu.Unlock()
			p.ended = append(p.ended, err)
		},
	})
	ctx, cancel := context.WithCancel(context.Background())
	p.hang = cancel
	done := make(chan struct{})
	go func() {
		defer close(done)
		p.over <- p.Run(ctx)
	}()
	tw.t.Cleanup(func() {
		cancel()
		<-done
	})
	select {
	case <-connected:
	case <-time.After(patience):
		tw.t.Fatalf("%s cannot connect: %v", user, p.ended)
	}
	return p
}

// leave closes the connection and waits until it is closed.
func (p *person) leave() {
	p.hang()
	p.over <- <-p.over
}

// still has people say that they have not moved, and waits until the node knows.
func (tw *town) still(all ...*person) {
	tw.t.Helper()
	for _, p := range all {
		since := presence.Millis(tw.now.now().UnixMilli())
		p.Still()
		require.Eventually(tw.t, func() bool {
			var is []struct {
				LastSeen presence.Millis `json:"last_seen"`
			}
			_, body := tw.operator(http.MethodPost, "/v1/presence", map[string]any{"users": []presence.PublicID{p.user}})
			return json.Unmarshal([]byte(body), &is) == nil && len(is) == 1 && is[0].LastSeen >= since
		}, patience, poll)
	}
}

// away waits until the actors of these people know that they are not connected.
func (tw *town) away(all ...*person) {
	tw.t.Helper()
	for _, p := range all {
		require.Eventually(tw.t, func() bool {
			var b socket.TraceBody
			status, _ := tw.adminGet("/v1/users/"+string(p.user)+"/trace", &b)
			return status == http.StatusOK && !slices.ContainsFunc(b.Devices, func(d socket.DeviceBody) bool { return d.Conn != 0 })
		}, patience, poll)
	}
}

// at sends a position, metres north of a place in Berlin, and waits for its ack.
func (p *person) at(metres float64) {
	p.t.Helper()
	_, err := p.Fix(kith.Fix{Lat: 52.5 + metres/111_195, Lng: 13.4, TS: p.now().UnixMilli()})
	require.NoError(p.t, err)
	ctx, cancel := context.WithTimeout(p.t.Context(), patience)
	defer cancel()
	require.NoError(p.t, p.Flush(ctx))
}

// sees waits until this happened, and forgets it and all before.
func (p *person) sees(what string) {
	p.t.Helper()
	require.Eventually(p.t, func() bool {
		p.mu.Lock()
		defer p.mu.Unlock()
		for i, s := range p.seen {
			if s == what {
				p.seen = p.seen[i+1:]
				return true
			}
		}
		return false
	}, patience, poll, "%s; has seen %v", what, p.has())
}

// has is what happened since it was last asked for.
func (p *person) has() []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return append([]string{}, p.seen...)
}

// seesAt waits until user is in the view, about so many metres away.
func (p *person) seesAt(user string, metres float64) kith.Friend {
	p.t.Helper()
	var f kith.Friend
	require.Eventually(p.t, func() bool {
		var ok bool
		f, ok = p.View()[user]
		return ok && f.DistanceM > metres-2 && f.DistanceM < metres+2
	}, patience, poll)
	return f
}
