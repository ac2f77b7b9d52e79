//go:build faults

package localcluster

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/sdk/go/kith"
)

const (
	tripAlarms = 6 // as in tripnode, 15 s apart
	// tripLiveness lets another node take a room after 12 s instead of 35 s.
	tripLiveness = "liveness: {heartbeat: 2s, ttl: 10s, stale: 15s}\n"
	tripOutage   = 22 * time.Second
)

// trip is a room with the actor of tripnode. In every second one two peers vote and the backend
// saves all the time. The others have nobody online, so only their deadlines wake them.
type trip struct {
	id     string
	voters []*voter
	saved  []int // confirmed records
}

// voter is a peer whose messages are votes, numbered from 1.
type voter struct {
	*member
	role string
	sent map[uint64]string // confirmed messages, by n
}

type tripState struct {
	Records []struct {
		Tenure uint64
		N      int
	}
	Votes map[string][]int
}

// journalLine is something that an actor did.
type journalLine struct {
	tenure uint64
	at     int64 // microseconds
	what   string
	n      int
}

func TestFault_Trips(t *testing.T) {
	program := filepath.Join(t.TempDir(), "tripnode")
	out, err := exec.CommandContext(t.Context(), "go", "build", "-tags=faults", "-buildvcs=false", "-o", program, "./tripnode").CombinedOutput()
	require.NoError(t, err, "%s", out)
	c := start(t, Options{Binary: program, Cluster: noRebalancing, Settings: tripLiveness})
	r := &rooms{Cluster: c, t: t}
	t.Cleanup(r.running.Wait)
	trips := make([]*trip, max(2, setting(t, "USERS", 500)/5))
	for i := range trips {
		trips[i] = r.newTrip(i)
	}
	ctx, calm := context.WithCancel(t.Context())
	var traffic sync.WaitGroup
	defer traffic.Wait()
	defer calm()
	for i, tr := range trips {
		r.mustRecord(tr, i, 1)
		if tr.voters != nil {
			traffic.Go(func() { tr.keepSaving(ctx, c) })
		}
		for _, v := range tr.voters {
			traffic.Go(func() { v.keepVoting(ctx, tr.id) })
		}
	}
	r.injectTripFaults()
	calm()
	traffic.Wait()
	r.checkTrips(trips)
}

func (r *rooms) injectTripFaults() {
	t, c := r.t, r.Cluster
	for _, n := range c.Nodes {
		time.Sleep(3 * time.Second)
		n.Signal(syscall.SIGTERM)
		require.Zero(t, n.Wait())
		require.NoError(t, n.Start(t.Context()))
	}
	victim := r.busiest("kill")
	victim.Kill()
	time.Sleep(tripOutage)
	require.NoError(t, victim.Start(t.Context()))
	victim = r.busiest("freeze")
	victim.Signal(syscall.SIGSTOP)
	time.Sleep(tripOutage)
	victim.Signal(syscall.SIGCONT)
	time.Sleep(10 * time.Second)

	// An owner dies during the outage, with votes that its actors could not save.
	victim = r.busiest("stop the database, and kill")
	c.Postgres.Signal(syscall.SIGQUIT)
	c.Postgres.Wait()
	time.Sleep(tripOutage / 2)
	victim.Kill()
	time.Sleep(tripOutage / 2)
	var err error
	c.Postgres, err = c.Postgres.Restart(t.Context())
	require.NoError(t, err)
	require.NoError(t, victim.Start(t.Context()))
	time.Sleep(tripOutage)
}

func (r *rooms) checkTrips(trips []*trip) {
	t, c := r.t, r.Cluster
	eventually(t, time.Minute, func() error { // before anything else wakes the rooms
		var problems []string
		journal := readJournal(t, c)
		for _, tr := range trips {
			if !slices.ContainsFunc(journal[tr.id], func(l journalLine) bool { return l.what == "alarm" && l.n == tripAlarms }) {
				problems = append(problems, tr.id+" has not raised its last alarm")
			}
		}
		return summary(problems)
	})
	var saves, votes int
	var late []int
	journal := readJournal(t, c)
	for i, tr := range trips {
		state := r.mustRecord(tr, i, -1)
		tr.checkSaves(t, state, journal[tr.id])
		tr.checkMessages(t, r.storedMessages(tr, i))
		saves += len(tr.saved)
		for _, v := range tr.voters {
			v.checkTally(t, tr.id, state.Votes[v.role+"-"+tr.id])
			votes += len(v.sent)
		}
		for _, l := range journal[tr.id] {
			if l.what == "late" {
				late = append(late, l.n)
			}
		}
	}
	slices.Sort(late)
	require.GreaterOrEqual(t, late[0], 0, "a deadline fired early")
	t.Logf("RESULT %d trips, %d confirmed saves, %d confirmed votes; %d deadlines fired %d times, late by p50 %d ms and at most %d ms",
		len(trips), saves, votes, len(trips)*tripAlarms, len(late), late[len(late)/2], late[len(late)-1])
}

func (r *rooms) newTrip(i int) *trip {
	t, tr := r.t, &trip{id: fmt.Sprint("trip", i)}
	eventually(t, patience, func() error { // the API key is rate limited
		if err := call(t.Context(), http.MethodPut, r.URL+"/v1/users/customer-"+tr.id, r.APIKey, struct{}{}, nil); err != nil {
			return err
		}
		return call(t.Context(), http.MethodPut, r.URL+"/v1/rooms/"+tr.id, r.APIKey, map[string]any{"owner": "customer-" + tr.id, "kind": "trip", "keep": true, "open": true}, nil)
	})
	if i%2 == 0 {
		for k, role := range []string{"courier", "guide"} {
			tr.voters = append(tr.voters, &voter{r.joinTrip(tr, role+"-", i+k), role, map[uint64]string{}})
		}
	}
	return tr
}

func (r *rooms) joinTrip(tr *trip, role string, i int) *member {
	m := r.connect(r.t.Context(), role+tr.id, i%len(r.Nodes))
	eventually(r.t, patience, func() error {
		_, err := m.Room(r.t.Context(), "join", map[string]any{"room": tr.id})
		return err
	})
	return m
}

// busiest returns the node that owns the most rooms.
func (r *rooms) busiest(fault string) *Node {
	time.Sleep(3 * time.Second)
	n := slices.MaxFunc(r.Nodes, func(a, b *Node) int { return len(r.ownedBy(a)) - len(r.ownedBy(b)) })
	r.t.Logf("%s %s, which owns %d rooms", fault, n.Name, len(r.ownedBy(n)))
	return n
}

// record has the actor save n, through one of the nodes.
func (tr *trip) record(ctx context.Context, c *Cluster, node, n int) (state tripState, err error) {
	client := http.Client{Timeout: 5 * time.Second, Transport: &http.Transport{DisableKeepAlives: true, DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "unix", filepath.Join(c.Dir, c.Nodes[node%len(c.Nodes)].Name, "ask.sock"))
	}}}
	req, _ := http.NewRequestWithContext(ctx, http.MethodPut, fmt.Sprintf("http://localhost/%s/%d", tr.id, n), nil)
	resp, err := client.Do(req)
	if err != nil {
		return state, err
	}
	defer resp.Body.Close()
	if err := json.NewDecoder(resp.Body).Decode(&state); err != nil {
		return state, fmt.Errorf("%s: %s", tr.id, resp.Status)
	}
	tr.saved = append(tr.saved, n)
	return state, nil
}

func (r *rooms) mustRecord(tr *trip, node, n int) (state tripState) {
	eventually(r.t, patience, func() (err error) {
		state, err = tr.record(r.t.Context(), r.Cluster, node, n)
		return err
	})
	return state
}

func (tr *trip) keepSaving(ctx context.Context, c *Cluster) {
	for n := 2; ctx.Err() == nil; n++ {
		_, _ = tr.record(ctx, c, n, n)
		time.Sleep(time.Second)
	}
}

// keepVoting repeats each vote, with its key, until it is confirmed.
func (v *voter) keepVoting(ctx context.Context, room string) {
	for n := 1; ctx.Err() == nil; time.Sleep(time.Second) {
		text := fmt.Sprint(v.role, " ", n)
		if a, err := v.Room(ctx, "send", map[string]any{"room": room, "text": text, "key": text}); err == nil {
			v.sent[a.N] = text
			n++
		}
	}
}

// checkTally allows one more vote than was confirmed: the run may end before its answer.
func (v *voter) checkTally(t *testing.T, room string, tally []int) {
	assert.NotEmpty(t, v.sent, "%s: %s has voted", room, v.role)
	var want []int
	for n := range max(len(v.sent), min(len(tally), len(v.sent)+1)) {
		want = append(want, n+1)
	}
	assert.Equal(t, want, tally, "%s: each confirmed vote of %s is in the saved tally once, in order", room, v.role)
}

func readJournal(t *testing.T, c *Cluster) map[string][]journalLine {
	text, err := os.ReadFile(filepath.Join(c.Dir, "journal"))
	require.NoError(t, err)
	all := map[string][]journalLine{}
	for line := range strings.Lines(string(text)) {
		var room string
		var l journalLine
		if _, err := fmt.Sscan(line, &room, &l.tenure, &l.at, &l.what, &l.n); err == nil {
			all[room] = append(all[room], l)
		}
	}
	return all
}

func (tr *trip) checkSaves(t *testing.T, state tripState, journal []journalLine) {
	var numbers []int
	for _, record := range state.Records {
		numbers = append(numbers, record.N)
	}
	assert.Subset(t, numbers, tr.saved, "%s: no confirmed save is lost", tr.id)
	for _, began := range journal {
		if began.what != "began" {
			continue
		}
		for i, record := range state.Records {
			if record.Tenure != began.tenure {
				assert.Equal(t, i < began.n, record.Tenure < began.tenure, "%s: tenure %d began with all saves of the earlier ones", tr.id, began.tenure)
			}
		}
		for _, l := range journal {
			assert.False(t, l.tenure < began.tenure && l.at > began.at, "%s: tenure %d stepped after %d began", tr.id, l.tenure, began.tenure)
		}
	}
}

// storedMessages returns the chat as the customer finds it.
func (r *rooms) storedMessages(tr *trip, i int) []kith.RoomMessage {
	m := r.joinTrip(tr, "customer-", i)
	require.Eventually(r.t, func() bool { return len(m.Rooms()[tr.id].Messages) > 0 }, patience, 5*time.Millisecond)
	return m.Rooms()[tr.id].Messages
}

func (tr *trip) checkMessages(t *testing.T, stored []kith.RoomMessage) {
	var numbers []uint64
	texts, counters := map[uint64]string{}, map[string][]int{}
	for _, m := range stored {
		numbers, texts[m.N] = append(numbers, m.N), m.Text
		if m.User == "#trip" {
			assert.Equal(t, fmt.Sprint(m.N>>32+1), string(m.Data), "%s: an actor's message has a number of its tenure", tr.id)
		}
		var word string
		var counter int
		if _, err := fmt.Sscan(m.Text, &word, &counter); err == nil {
			counters[word] = append(counters[word], counter)
		}
	}
	assert.IsIncreasing(t, numbers, tr.id)
	for word, all := range counters {
		first := 1
		if len(stored) == 100 {
			first = all[0]
		}
		for i, counter := range all {
			assert.Equal(t, first+i, counter, "%s: each %s message is stored once, in order", tr.id, word)
		}
	}
	if len(stored) < 100 || counters["alarm"] != nil { // otherwise later votes have displaced the alarms
		assert.Contains(t, counters["alarm"], tripAlarms, tr.id)
	}
	for _, v := range tr.voters {
		for n, text := range v.sent {
			if len(stored) < 100 || n >= numbers[0] {
				assert.Equal(t, text, texts[n], "%s: a confirmed message is stored under its number", tr.id)
			}
		}
	}
}
