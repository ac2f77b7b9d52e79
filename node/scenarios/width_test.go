package scenarios

import (
	"fmt"
	"math"
	"net/http"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

const (
	phonesPerNode = 20
	// Requests are measured in rounds, of which the cheapest counts. That leaves out periodic work.
	widthRounds, widthRequests = 3, 6
	// fewCalls and fewRows are what an event may cost for each node, besides its users.
	fewCalls, fewRows = 3, 10
	// homeListings is how often each node may list the homes of phones, which returns a row per node.
	homeListings = 4
)

// widthScope says what the cost of an operation may depend on.
type widthScope int

const (
	oneUser   widthScope = iota // nothing
	someUsers                   // the number of nodes, and the users of one node
	everyUser                   // the number of nodes, and the users of all nodes
)

// widthCost is the work of all nodes for an operation, without that of an idle cluster.
type widthCost struct {
	name        string
	scope       widthScope
	calls, rows float64
}

// width is a cluster whose work is counted.
type width struct {
	*growth
	calls atomic.Int64
	idle  widthCost // per second
	costs []widthCost
}

// TestWidth checks the rule of docs/design/cluster.md#width. -v prints the counts.
func TestWidth(t *testing.T) { compareWidths(t, 3, 8) }

func TestSoakOnly_Width(t *testing.T) {
	if os.Getenv("KITH_SOAK") == "" {
		t.Skip("run make soak")
	}
	compareWidths(t, 3, 24)
}

func compareWidths(t *testing.T, narrow, wide int) {
	t.Parallel()
	var costs [2][]widthCost
	ok := t.Run("nodes", func(t *testing.T) {
		for i, nodes := range [...]int{narrow, wide} {
			t.Run(fmt.Sprint(nodes), func(t *testing.T) {
				onNodes(t, nodes+1, func(_ *testing.T, tw *town) { costs[i] = measureWidth(tw, nodes) })
			})
		}
	})
	if !ok || costs[0] == nil || costs[1] == nil { // -run may select one width
		return
	}
	for i, small := range costs[0] {
		large := costs[1][i]
		t.Logf("%-30s calls %6.1f %6.1f   rows %7.1f %7.1f", small.name, small.calls, large.calls, small.rows, large.rows)
		// The margins allow for requests that share a call or a write by chance.
		calls, rows := small.calls+widthRequests/2, 1.5*max(small.rows, widthRequests)
		if small.scope == everyUser {
			rows *= float64(wide) / float64(narrow)
		}
		if small.scope != oneUser {
			calls += float64(fewCalls * wide)
			rows += float64(fewRows*wide + homeListings*wide*wide)
		}
		assert.LessOrEqual(t, large.calls, calls, "calls for %s", small.name)
		assert.LessOrEqual(t, large.rows, rows, "rows for %s", small.name)
	}
}

// measureWidth needs one slot more than nodes, for the node that joins.
func measureWidth(tw *town, nodes int) []widthCost {
	w, spare := &width{growth: newGrowth(tw)}, nodes
	tw.configure()
	var slots []int
	for slot := range nodes {
		w.startCounted(slot)
		slots = append(slots, slot)
	}
	tw.cluster.Await()
	phones := tw.addPhones(phonesPerNode, slots...)
	var walkers []string
	for i := range widthRounds * widthRequests {
		walkers = append(walkers, fmt.Sprint("walker", i))
		tw.befriend(walkers[i], phones[i]) // a phone of node 0
	}
	reportAt := func(slot int) func(int) {
		return func(i int) { tw.as(phones[i], slot).at(0) }
	}
	connectAt := func(slot int) func(int) {
		return func(i int) { tw.as(walkers[i], slot).connect("phone").at(10).first("ack") }
	}
	w.measureIdle()

	w.measureRequests("reports", reportAt(1))
	w.measureRequests("logins", connectAt(1))
	w.measureRequests("moves", connectAt(0))
	// An exception to the rule: the former home asks all nodes when its users last reported, at most once a second.
	tw.wait(tw.cfg.Presence.OfflineGrace / 4)
	w.measure("a status request", someUsers, func() { tw.admin(0).ok(http.MethodGet, "/v1/health", nil) })
	w.measure("a join", someUsers, func() {
		w.startCounted(spare)
		tw.cluster.Await()
	})
	w.measure("a death", someUsers, func() {
		tw.kill(2)
		tw.awaitMembers()
	})
	w.measure("a drain", someUsers, func() {
		tw.drain(1)
		tw.awaitMembers()
	})
	tw.requireOnline(phones)
	w.measure("a loss of Redis' data", everyUser, func() {
		tw.cluster.FlushRedis()
		tw.wait(8 * time.Second)
	})
	w.measureRequests("reports after the loss", reportAt(spare))
	w.measureRequests("moves after the loss", connectAt(spare))
	tw.requireOnline(phones)
	return w.costs
}

// startCounted starts a node, and counts the calls that it answers. A pattern with a host takes
// precedence over the node's own patterns, and each caller names the node by a number of its own.
func (w *width) startCounted(slot int) {
	w.startVirtual(slot)
	mux := w.slots[slot].Others.Peers.Mux
	for number := range 2*len(w.slots) + 1 {
		mux.HandleFunc(fmt.Sprintf("node-%d/peer/", number), func(out http.ResponseWriter, r *http.Request) {
			w.calls.Add(1)
			r.Host = strings.Replace(r.Host, "node", "counted", 1)
			mux.ServeHTTP(out, r)
		})
	}
}

func (w *width) totals() (calls, rows float64) {
	return float64(w.calls.Load()), float64(w.counters["rows read"]() + w.counters["rows written"]())
}

// measureIdle finds what one node costs in a second, mostly for polling the change log.
func (w *width) measureIdle() {
	const period = 2 * time.Second
	least := widthCost{calls: math.Inf(1), rows: math.Inf(1)}
	for range widthRounds {
		calls, rows := w.costOf(func() {}, period)
		least.calls, least.rows = min(least.calls, calls), min(least.rows, rows)
	}
	nodeSeconds := period.Seconds() * float64(len(w.nodes()))
	w.idle = widthCost{calls: least.calls / nodeSeconds, rows: least.rows / nodeSeconds}
}

func (w *width) measure(name string, scope widthScope, do func()) {
	calls, rows := w.costOf(do, 2*time.Second)
	w.costs = append(w.costs, widthCost{name, scope, calls, rows})
}

// measureRequests makes each request once, with another number.
func (w *width) measureRequests(name string, request func(i int)) {
	least := widthCost{name, oneUser, math.Inf(1), math.Inf(1)}
	for round := range widthRounds {
		calls, rows := w.costOf(func() {
			for i := range widthRequests {
				request(round*widthRequests + i)
			}
		}, 1500*time.Millisecond)
		least.calls, least.rows = min(least.calls, calls), min(least.rows, rows)
	}
	w.costs = append(w.costs, least)
}

// costOf includes the background work that follows within a time.
func (w *width) costOf(do func(), within time.Duration) (calls, rows float64) {
	began := time.Now()
	callsBefore, rowsBefore := w.totals()
	do()
	w.wait(within)
	calls, rows = w.totals()
	nodeSeconds := time.Since(began).Seconds() * float64(len(w.nodes()))
	return calls - callsBefore - w.idle.calls*nodeSeconds, rows - rowsBefore - w.idle.rows*nodeSeconds
}
