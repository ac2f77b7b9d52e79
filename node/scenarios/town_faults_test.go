package scenarios

import (
	"cmp"
	"math/rand/v2"
	"os"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// seedsOf returns the seeds of a test's worlds: KITH_WORLDS of them from KITH_SEED, or from 1.
// KITH_SEED alone selects one world.
func seedsOf(t *testing.T, usual int) (seeds []int) {
	if os.Getenv("KITH_SEED") != "" {
		usual = 1
	}
	first, err := strconv.Atoi(cmp.Or(os.Getenv("KITH_SEED"), "1"))
	require.NoError(t, err, "KITH_SEED is a number")
	count, err := strconv.Atoi(cmp.Or(os.Getenv("KITH_WORLDS"), strconv.Itoa(usual)))
	require.NoError(t, err, "KITH_WORLDS is a number of worlds")
	for seed := range count {
		seeds = append(seeds, first+seed)
	}
	return seeds
}

func seedsChosen() bool { return os.Getenv("KITH_SEED") != "" || os.Getenv("KITH_WORLDS") != "" }

// shortened returns the part of a cluster's world that make test plays, or all of it if the
// environment selects the seeds. The part is the beginning of the whole, so a failure can be repeated.
func shortened[T ~int | ~int64](whole, part T) T {
	if seedsChosen() {
		return whole
	}
	return part
}

// faultKinds are drawn with equal chances. Each names the faults that begin together; see inject.
var faultKinds = []string{
	"kill", "kill", "kill", "drain", "drain", "partition kill", "cut", "cut", "refuse", "partition", "partition redis-of-one",
	"redis", "redis kill", "redis drain", "redis refuse", "redis cut", "flush", "flush kill", "database", "database", "database kill", "kill-peer",
}

// plannedFault is drawn from a seed. Its nodes are chosen when it begins.
type plannedFault struct {
	kind  string
	lasts time.Duration
	aimed bool // at the homes of the observed user and a friend
	slot  int  // otherwise; and if the user has no home
}

func drawFault(rng *rand.Rand, lasts time.Duration) plannedFault {
	return plannedFault{kind: faultKinds[rng.IntN(len(faultKinds))], lasts: lasts, aimed: rng.IntN(5) > 0, slot: rng.IntN(1 << 16)}
}

// recovery is how long after the end of a fault no time is skipped.
const recovery = 35 * time.Second

// faultDriver begins and ends the faults of a seeded world, one at a time.
//
// The worlds skip idle time with town.later. Gossip, heartbeats and clients' retries do not follow
// such a skip, so all time around a fault passes with its timers.
type faultDriver struct {
	tw   *town
	note func(format string, args ...any)

	active string      // the kind of the fault; "" = none
	due    atomic.Bool // the network and the database work again, but stopped nodes have yet to start
	ended  time.Time   // by the town's clock
}

// begin starts a fault at the home of user. Its other end is the home of friend.
func (f *faultDriver) begin(p plannedFault, user, friend string) {
	tw := f.tw
	slot, peer := p.slot%len(tw.slots), tw.homeOf(friend)
	home := tw.homeOf(user)
	if p.aimed && home != anyNode {
		slot = home
	}
	if peer == anyNode || peer == slot {
		peer = (slot + 1) % len(tw.slots)
	}
	f.note("FAULT  %s at n%d and n%d for %v; %s lives at n%d, %s at n%d", p.kind, slot, peer, p.lasts, user, home, friend, tw.homeOf(friend))
	f.active = p.kind
	for part := range strings.FieldsSeq(p.kind) {
		f.inject(part, slot, peer)
	}
	// A timer ends it, because the test may be waiting for an answer that the fault holds back.
	healing := time.AfterFunc(p.lasts, func() {
		tw.cluster.Heal()
		f.due.Store(true)
	})
	tw.t.Cleanup(func() { healing.Stop() })
}

func (f *faultDriver) inject(part string, slot, peer int) {
	switch tw := f.tw; part {
	case "kill":
		tw.kill(slot)
	case "kill-peer":
		tw.kill(peer)
	case "drain":
		tw.beginDrain(slot)
	case "cut":
		tw.cluster.CutLink(slot, peer)
	case "refuse":
		tw.cluster.RefuseLink(slot, peer)
	case "partition":
		tw.cluster.Partition(slot)
	case "redis":
		tw.cluster.StopRedis()
	case "redis-of-one":
		tw.cluster.StopRedis(slot)
	case "flush":
		tw.cluster.FlushRedis()
	case "database":
		tw.cluster.StopDatabase()
	default:
		require.FailNow(tw.t, "unknown fault", part)
	}
}

// finish starts the stopped nodes, once the fault's time is over.
func (f *faultDriver) finish() {
	for i, n := range f.tw.slots {
		if n != nil && len(n.Failed()) > 0 {
			require.FailNow(f.tw.t, "a node has given up", "n%d: %v", i, <-n.Failed())
		}
	}
	if f.due.Swap(false) {
		f.tw.startStopped()
		f.note("HEALED")
		f.active, f.ended = "", f.tw.now.now()
	}
}

// restarted follows a restart of all nodes, from which they recover as from a fault.
func (f *faultDriver) restarted() {
	if f != nil {
		f.ended = f.tw.now.now()
	}
}

// calmFor reports whether no fault has been active for so long. A nil driver has had none.
func (f *faultDriver) calmFor(d time.Duration) bool {
	return f == nil || f.active == "" && f.tw.now.now().Sub(f.ended) >= d
}

// pass lets time pass, and skips it once the cluster has recovered. Until then it calls tend every
// second, which reports whether a client is still waiting for something.
func (f *faultDriver) pass(d time.Duration, tend func() (waiting bool)) {
	tw := f.tw
	end := tw.now.now().Add(d)
	for {
		f.finish()
		waiting := tend()
		left := end.Sub(tw.now.now())
		switch {
		case left <= 0:
			return
		case !waiting && f.calmFor(recovery):
			tw.later(left)
			return
		}
		tw.wait(min(left, time.Second))
	}
}
