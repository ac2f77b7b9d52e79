package scenarios

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/internal/work/task"
	"github.com/kith-nearby/kith/node"
	"github.com/kith-nearby/kith/presence"
)

// TestSoakOnly_Waves replaces the nodes singly, and then a quarter at a time: with new nodes first, in place,
// and while a node is killed. KITH_NODES changes the width.
func TestSoakOnly_Waves(t *testing.T) {
	onWideCluster(t, func(t *testing.T, cluster *wideCluster, nodes int) {
		w := &waves{wideCluster: cluster, width: nodes / 4, passages: make([]int, nodes)}
		_, singly := w.deploy("with new nodes first", 1, w.newFirst)
		peak, took := w.deploy("with new nodes first", w.width, w.newFirst)
		assert.LessOrEqual(t, peak, 1.5, "the fullest node")
		assert.LessOrEqual(t, took.Seconds()/singly.Seconds(), 0.4, "the duration, compared with a deploy node by node")
		peak, _ = w.deploy("in place", w.width, w.inPlace)
		assert.LessOrEqual(t, peak, inPlacePeak, "the fullest node")

		w.add(w.width + 1)
		w.cluster.Await()
		taker := w.started - 1
		seen := w.underPassages(func() {
			w.drainAll(w.cluster.Running()[:w.width], func() { w.kill(taker) })
			w.cluster.Await()
		})
		t.Logf("RESULT with a death in a wave, %d requests failed and the slowest took %v", len(seen.failures), seen.slowest)
		w.settle("a death in a wave")
	})
}

// inPlacePeak is a multiple of the mean. docs/cluster.md asks for a little more room, which real nodes need.
const inPlacePeak = 1.7

// slowestMove excludes the last save, which takes no virtual time. A request is repeated every 250 ms until
// the asker and the new owner agree, and gossip takes up to 2 s to tell forty nodes of ten drains.
const slowestMove = 3 * time.Second

type waves struct {
	*wideCluster
	width    int
	passages []int // the last count of each turnstile
}

// deploy replaces all nodes, so many at a time. peak and fullest are the users of the fullest node,
// as a multiple of the mean. took is in virtual time, in which work takes none.
func (w *waves) deploy(how string, width int, replace func(old []int) (fullest float64)) (peak float64, took time.Duration) {
	seen := w.underPassages(func() {
		began := time.Now()
		for old := range slices.Chunk(w.cluster.Running(), width) {
			peak = max(peak, replace(old))
			w.cluster.Await()
			assert.Empty(w.t, w.health(w.started-1).Problems)
		}
		took = time.Since(began)
	})
	w.t.Logf("RESULT waves of %d %s took %v; the fullest node had %.2f times the mean; the slowest request took %v",
		width, how, took.Round(time.Second), peak, seen.slowest)
	assert.Empty(w.t, seen.failures)
	assert.LessOrEqual(w.t, seen.slowest, slowestMove, "the longest unavailability of a durable actor")
	w.settle("waves " + how)
	return peak, took
}

func (w *waves) newFirst(old []int) (fullest float64) {
	w.add(len(old))
	w.cluster.Await()
	w.drainAll(old, func() {})
	return w.fullest()
}

func (w *waves) inPlace(old []int) (fullest float64) {
	all := len(w.nodes())
	w.drainAll(old, func() {})
	fullest = w.fullest() * float64(all) / float64(all-len(old)) // compared with the mean of the complete cluster
	for _, slot := range old {
		w.startVirtual(slot)
	}
	return fullest
}

// drainAll drains nodes at the same time, and does something else once they have begun to move users.
func (w *waves) drainAll(slots []int, meanwhile func()) {
	first := w.slots[slots[0]]
	before := first.Host.Users()
	var drains []func() error
	for _, slot := range slots {
		w.swap(slot, nil)
		drains = append(drains, w.cluster.Drain(slot))
	}
	for began := time.Now(); first.Host.Users() >= before; w.wait(0) {
		require.Less(w.t, time.Since(began), patience, "the drain moves nobody")
	}
	meanwhile()
	for _, wait := range drains {
		assert.NoError(w.t, wait())
	}
}

// passageTally is what the clients of the turnstiles have seen.
type passageTally struct {
	failures []error
	slowest  time.Duration
}

// underPassages runs a fault while a client for each turnstile counts through the nodes in turn.
// No count may be lost.
func (w *waves) underPassages(fault func()) (seen passageTally) {
	var mu sync.Mutex
	var clients []func(context.Context)
	for i := range w.passages {
		turn := i
		clients = append(clients, task.Every(250*time.Millisecond, func(context.Context) {
			turn++
			nodes, sent := w.nodes(), time.Now()
			count, err := node.Ask(w.t.Context(), nodes[turn%len(nodes)].Node, actors.Name{Kind: turnstileKind, Key: fmt.Sprint(i)}, passage{})
			mu.Lock()
			defer mu.Unlock()
			seen.slowest = max(seen.slowest, time.Since(sent))
			if err != nil {
				seen.failures = append(seen.failures, err)
				return
			}
			assert.Greater(w.t, count, w.passages[i], "turnstile %d", i)
			w.passages[i] = count
		}))
	}
	stop := task.Start(w.t.Context(), clients...)
	fault()
	w.wait(time.Second)
	stop()
	return seen
}

const turnstileKind = actors.FirstAppKind

// turnstile is a durable actor that answers each passage with their number.
type turnstile struct {
	actors.Row
	Passages int
}

type passage struct{ actors.Returns[int] }

func turnstileKinds() ([]node.Kind, map[string]any) {
	spec := host.Spec{Kind: turnstileKind, Name: "turnstile", New: actors.Persist(func() *turnstile { return &turnstile{} })}
	return []node.Kind{{Scope: node.Durable, Spec: spec}}, map[string]any{"passage": passage{}}
}

func (*turnstile) Users() []presence.PublicID { return nil }

func (s *turnstile) Step(_ time.Time, m actors.Message, out *actors.Outbox) {
	if m, ok := m.(passage); ok {
		s.Passages++
		m.Reply(out, s.Passages, nil)
	}
}
