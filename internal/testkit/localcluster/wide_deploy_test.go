//go:build faults

package localcluster

import (
	"fmt"
	"slices"
	"syscall"
	"time"

	"github.com/stretchr/testify/assert"
)

const wideWave = wideNodes / 4

// inPlacePeak is what docs/cluster.md asks a node to have room for, as a multiple of the mean.
const inPlacePeak = 1.8

// A replacement replaces the nodes of one wave. It returns the users of the fullest node when
// the old nodes have just exited, as a multiple of the mean of the complete cluster.
type replacement func(old []*Node) (peak float64)

// rollout is what a deploy has cost.
type rollout struct {
	took  time.Duration
	peak  float64
	moves float64 // per user
}

// compareWaves deploys node by node and then in waves, with the steps of the manual.
func (w *wide) compareWaves() {
	single := w.deploy(1, w.newFirst)
	waves := w.deploy(wideWave, w.newFirst)
	// The nodes of a wave compete for one machine's processors. TestSoakOnly_Waves checks the ratio without that.
	w.t.Logf("RESULT waves take %.2f of the time of a deploy node by node", waves.took.Seconds()/single.took.Seconds())
	assert.LessOrEqual(w.t, waves.peak, 1.5, "the fullest node")
	w.settle("waves with new nodes first")

	assert.LessOrEqual(w.t, w.deploy(wideWave, w.inPlace).peak, inPlacePeak, "the fullest node")
	w.settle("waves in place")
	w.judge()
}

// deploy replaces all nodes, so many at a time. No request, message or stranger may be lost.
func (w *wide) deploy(width int, replace replacement) (r rollout) {
	before := w.read()
	w.party.forgetLosses()
	seen := w.zones.under("wide", zoneOrder{Count: true}, func() {
		began := time.Now()
		for wave := range slices.Chunk(slices.Clone(w.Nodes), width) {
			r.peak = max(r.peak, replace(wave))
			w.statusSays(w.t, time.Minute, "Healthy")
		}
		r.took = time.Since(began)
	})
	r.moves = w.read().since(before).get(w.t, moves) / before[userActors]
	w.t.Logf("RESULT replacing %d at a time took %v; the fullest node had %.2f times the mean; %.2f moves per user",
		width, r.took.Round(100*time.Millisecond), r.peak, r.moves)
	w.t.Logf("RESULT %d requests to durable actors; the slowest took %v", seen.requests, seen.slowest)
	assert.NoError(w.t, summary(seen.losses), "lost saves")
	assert.NoError(w.t, summary(seen.failures), "failed requests")
	eventually(w.t, 20*time.Second, w.party.lossless)
	return r
}

// upgradeInWaves goes from the last release to this tree and back.
func (w *wide) upgradeInWaves(programs ...string) {
	for _, program := range programs {
		w.opt.Binary = program
		w.party.forgetLosses()
		seen := w.zones.under("mixed", zoneOrder{Count: true, Save: true}, func() {
			for wave := range slices.Chunk(slices.Clone(w.Nodes), wideWave) {
				assert.LessOrEqual(w.t, w.newFirst(wave), 1.5, "the fullest node")
				w.statusSays(w.t, time.Minute, "Healthy")
			}
		})
		assert.NoError(w.t, summary(seen.losses), "lost saves")
		assert.NoError(w.t, summary(seen.failures), "failed requests")
		eventually(w.t, 20*time.Second, w.party.lossless)
		w.settle("a change of release")
	}
	w.judge()
}

func (w *wide) newFirst(old []*Node) (peak float64) {
	w.add(len(old))
	w.beginDrains(old)
	w.awaitDrains(old)
	w.unlist(old)
	w.reloadNginx(w.t)
	return w.fullest()
}

func (w *wide) oldFirst(old []*Node) (peak float64) {
	w.beginDrains(old)
	w.awaitDrains(old)
	w.unlist(old)
	w.add(len(old))
	return w.fullest()
}

// inPlace keeps the names and addresses, as a service manager does.
func (w *wide) inPlace(old []*Node) (peak float64) {
	w.beginDrains(old)
	w.awaitDrains(old)
	peak = w.fullest()
	w.startAll(old)
	return peak
}

func (w *wide) beginDrains(nodes []*Node) {
	for _, n := range nodes {
		w.zones.withdraw(n)
	}
	for _, n := range nodes {
		n.Signal(syscall.SIGTERM)
	}
}

// awaitDrains reads the nodes' counters until they exit.
func (w *wide) awaitDrains(nodes []*Node) {
	eventually(w.t, patience, func() (running error) {
		for _, n := range nodes {
			if w.meter.update(n); !n.Exited() {
				running = fmt.Errorf("%s does not exit", n.Name)
			}
		}
		return running
	})
	for _, n := range nodes {
		assert.Zero(w.t, n.Wait(), "exit code of %s", n.Name)
	}
}

func (w *wide) unlist(nodes []*Node) {
	w.Nodes = slices.DeleteFunc(w.Nodes, func(n *Node) bool { return slices.Contains(nodes, n) })
}

// killInWaves deploys with new nodes first. In one wave it kills a node that is giving its users
// away, and in the next a new node that is taking them.
func (w *wide) killInWaves() {
	waves := slices.Collect(slices.Chunk(slices.Clone(w.Nodes), wideWave))
	seen := w.zones.under("killed", zoneOrder{Count: true, Save: true}, func() {
		w.newFirst(waves[0])

		w.add(wideWave)
		giver := waves[1][0]
		w.killDuring(waves[1], giver)
		w.settle("killing a node that drains")

		w.add(wideWave)
		taker := w.Nodes[len(w.Nodes)-1]
		w.zones.withdraw(taker)
		w.killDuring(waves[2], taker)
		w.add(1)
		w.newFirst(waves[3])
		w.settle("killing a new node, and going on at once")
	})
	assert.NoError(w.t, summary(seen.losses), "lost saves")
	w.t.Logf("RESULT %d requests to durable actors, %d failed; the slowest took %v", seen.requests, len(seen.failures), seen.slowest)
	w.judge()
}

// killDuring drains a wave, and kills a node once some of the wave's sockets have left.
func (w *wide) killDuring(wave []*Node, victim *Node) {
	before := scrape(wave[0])[sockets]
	w.beginDrains(wave)
	left := before
	for deadline := time.Now().Add(patience); left > 0.75*before && time.Now().Before(deadline); {
		left = scrape(wave[0])[sockets]
	}
	assert.False(w.t, wave[0].Exited(), "the wave has ended before the kill")
	victim.Kill()
	w.t.Logf("killed %s when %s had %.0f of %.0f sockets left", victim.Name, wave[0].Name, left, before)

	survivors := slices.DeleteFunc(slices.Clone(wave), func(n *Node) bool { return n == victim })
	w.awaitDrains(survivors)
	w.unlist(append(survivors, victim))
	w.reloadNginx(w.t)
}
