package scenarios

import (
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"
)

// TestIndirectLeaksOnThreeNodes is TestIndirectLeaks for a user whose actor changes nodes, because
// her devices connect elsewhere or her node drains. The viewers and the rooms stay on node 0: which
// node takes over a room is a race, so two runs would differ in its frames.
func TestIndirectLeaksOnThreeNodes(t *testing.T) {
	t.Parallel()
	for _, seed := range seedsOf(t, 1) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			s := randomLeakScript(uint64(seed), 3, 40)
			compared := requireNoLeak(t, s)
			t.Logf("compared %d entries, from %.0f of %.0f s", len(compared), compared[len(compared)-1].after.Seconds(), s.now.Seconds())
		})
	}
}

// clusterEvent sometimes moves ann, most often while a restriction has just begun or ended.
func (a *leakAuthor) clusterEvent() {
	chance := 16
	if a.restrictionChanged {
		chance = 4
	}
	if !a.oneIn(chance) {
		return
	}
	if a.oneIn(2) {
		a.drainAny()
		return
	}
	a.moveTo(a.rng.IntN(a.nodes))
}

func (a *leakAuthor) moveTo(slot int) {
	a.hangUp("phone")
	a.step(func(w *leakWorld) { w.annsURL = w.tw.slots[slot].PublicURL() }, "ann's devices use node %d from now on", slot)
	a.connect("phone")
}

// drainAny replaces a node other than the viewers'.
func (a *leakAuthor) drainAny() {
	slot := 1 + a.rng.IntN(a.nodes-1)
	clear(a.connected)
	a.step(func(w *leakWorld) { w.drain(slot) }, "node %d drains and restarts", slot)
	a.wait(15 * time.Second)
}

// startsAfter leaves time for the nodes to meet. It is no whole number of seconds.
func (s *leakScript) startsAfter() time.Duration {
	if s.nodes > 1 {
		return 10_137 * time.Millisecond
	}
	return 1137 * time.Millisecond
}

// chooseNodes bypasses the balancer, so that both runs use the same nodes.
func (w *leakWorld) chooseNodes() {
	tw := w.tw
	if tw.clustered() {
		tw.url = tw.slots[0].PublicURL()
		tw.wait(time.Until(w.began.Add(8 * time.Second))) // gossip takes a random time
	}
	w.annsURL = tw.url
}

func (w *leakWorld) ann() *caller {
	ann := w.tw.as("ann", anyNode)
	ann.url = w.annsURL
	return ann
}

// drain first closes the sockets, which the node would close at random times.
func (w *leakWorld) drain(slot int) {
	for _, device := range slices.Sorted(maps.Keys(w.devices)) {
		w.hangUp(device)
	}
	w.tw.wait(540 * time.Millisecond)
	w.tw.drain(slot)
	w.tw.open(slot)
	w.noteIntervals()
}
