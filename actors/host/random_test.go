package host

import (
	"cmp"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"os"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
)

// note is the nth message of its sender to its receiver. It passes an address on, and lets the
// receiver send so many further notes.
type note struct {
	actors.Msg
	from, about actors.Address
	n, budget   int
}

// gossip is an actor that acts at random, and checks what it receives.
type gossip struct {
	t       *testing.T
	random  *rand.Rand
	known   []actors.Address
	sent    map[actors.Address]int
	handled map[actors.Address]int
	stashed int
	closed  bool // it stashes until it gets reopen
	stopped bool
	now     time.Time
}

type reopen struct{ actors.Msg }

func (g *gossip) Step(now time.Time, m actors.Message, out *actors.Outbox) {
	assert.False(g.t, g.stopped, "H3")
	assert.False(g.t, now.Before(g.now), "now goes backwards")
	g.now = now
	switch m := m.(type) {
	case reopen:
		g.closed, g.stashed = false, 0
		out.Unstash()
	case note:
		g.onNote(m, out)
	}
}

func (g *gossip) onNote(m note, out *actors.Outbox) {
	if !g.closed && g.random.IntN(20) == 0 {
		g.closed = true
		out.Send(out.Self, reopen{})
	}
	if g.closed {
		g.stashed++
		out.Stash(m)
		return
	}
	g.handled[m.from]++
	assert.Equal(g.t, g.handled[m.from], m.n, "H4")
	g.known = append(g.known, m.about)
	parts := 1 + g.random.IntN(3)
	if g.random.IntN(100) == 0 {
		parts = 600 // enough for packs
	}
	for left := m.budget; left > 0; parts-- {
		share := 1 + (left-1)/parts
		g.send(share-1, out)
		left -= share
	}
	if g.stopped = len(g.known) > 3 && g.random.IntN(200) == 0; g.stopped {
		out.Stop()
	}
}

func (g *gossip) send(budget int, out *actors.Outbox) {
	recent := func() actors.Address { return g.known[len(g.known)-1-g.random.IntN(min(len(g.known), 4))] }
	m, to := note{from: out.Self, about: recent(), n: 1, budget: budget}, recent()
	if g.random.IntN(8) == 0 {
		to = out.Spawn(toyKind+actors.Kind(g.random.IntN(3)), m)
		g.known = append(g.known, to)
	} else {
		m.n += g.sent[to]
		out.Send(to, m)
	}
	g.sent[to]++
}

// The schedule is the real one, so a seed fixes only the actors' choices. KITH_SEED sets the first.
func TestH25_RandomActorsLoseNothing(t *testing.T) {
	first, err := strconv.ParseUint(cmp.Or(os.Getenv("KITH_SEED"), "1"), 10, 64)
	require.NoError(t, err)
	for seed := first; seed < first+8; seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) { gossipAtRandom(t, seed) })
	}
}

func gossipAtRandom(t *testing.T, seed uint64) {
	var mu sync.Mutex
	all := map[actors.Address]*gossip{}
	var specs []Spec
	for i := range 3 { // the seed's low bits choose the placements
		kind := toyKind + actors.Kind(i)
		specs = append(specs, Spec{Kind: kind, Placement: Placement(seed >> i & 1), New: func(id uint64, _ time.Time) actors.Core {
			mu.Lock()
			defer mu.Unlock()
			g := &gossip{t: t, random: rand.New(rand.NewPCG(seed, uint64(len(all)))), sent: map[actors.Address]int{}, handled: map[actors.Address]int{}}
			all[actors.Address{Kind: kind, ID: id}] = g
			return g
		}})
	}
	h, err := Open(testConfig(), Ports{}, specs, nil, slog.New(slog.DiscardHandler))
	require.NoError(t, err)
	defer closeHost(t, h)
	for id := range uint64(16) {
		h.Start(toyAddress(id), note{about: toyAddress(id), n: 1, budget: 4000})
	}
	require.NoError(t, h.Quiesce(t.Context()))

	checked := 0
	for from, sender := range all {
		for to, n := range sender.sent {
			if receiver := all[to]; !receiver.stopped {
				require.Equal(t, n, receiver.handled[from], "from %v to %v", from, to)
				require.Zero(t, receiver.stashed)
				checked += n
			}
		}
	}
	require.Greater(t, checked, 2000)
}
