package host

import (
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/protocol"
)

// crowd is users that note what they got.
type crowd struct {
	mu  sync.Mutex
	got map[uint64][]actors.Message
}

func (c *crowd) factory() Factory {
	c.got = map[uint64][]actors.Message{}
	return scripted(func(core *toyCore, _ time.Time, m actors.Message, out *actors.Outbox) {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.got[core.id] = append(c.got[core.id], m)
		if _, ok := m.(*protocol.Fenced); ok {
			out.Stop()
		}
	})
}

// heard returns and forgets what was got.
func (c *crowd) heard() map[uint64][]actors.Message {
	synctest.Wait()
	c.mu.Lock()
	defer c.mu.Unlock()
	got := c.got
	c.got = map[uint64][]actors.Message{}
	return got
}

func started(h *Host, from, to uint64) {
	for id := from; id < to; id++ {
		h.Start(user(id), nothing())
	}
	synctest.Wait()
}

// TestH15_EveryoneAndNobodyLater: who starts during it, in the place of one who
// has left too, is not meant.
func TestH15_EveryoneAndNobodyLater(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var c crowd
		h := newHost(t, testConfig(), &fakePorts{}, map[actors.Kind]Factory{protocol.UserKind: c.factory()})
		started(h, 0, 300)
		for id := uint64(0); id < 300; id += 3 {
			h.Send(user(id), stop())
		}
		synctest.Wait()
		h.server().Everyone(10*time.Second, &protocol.Fenced{})
		synctest.Wait()
		started(h, 1000, 1200) // in free places, and in new ones
		time.Sleep(11 * time.Second)
		got := c.heard()
		require.Len(t, got, 200)
		for id, all := range got {
			require.Less(t, id, uint64(300))
			require.Equal(t, []actors.Message{&protocol.Fenced{}}, all)
		}
		require.Equal(t, 200, h.Count(protocol.UserKind))
		for _, s := range h.shards {
			require.Empty(t, s.rounds)
		}
	})
}

// TestH15_OneDoesNotEndAnother: a Resync begun meanwhile, or before, takes nobody's
// Fenced away.
func TestH15_OneDoesNotEndAnother(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var c crowd
		h := newHost(t, testConfig(), &fakePorts{}, map[actors.Kind]Factory{protocol.UserKind: c.factory()})
		started(h, 0, 300)
		h.server().Resync(20 * time.Second)
		time.Sleep(5 * time.Second)
		h.server().Everyone(10*time.Second, &protocol.Nudged{})
		time.Sleep(5 * time.Second)
		h.server().Resync(20 * time.Second)
		time.Sleep(21 * time.Second)
		resyncs := 0
		for id, all := range c.heard() {
			nudges := 0
			for _, m := range all {
				switch m.(type) {
				case *protocol.Nudged:
					nudges++
				case *protocol.Resync:
					resyncs++
				}
			}
			require.Equal(t, 1, nudges, id)
			require.LessOrEqual(t, len(all), 3, id)
		}
		require.InDelta(t, 450, resyncs, 10, "half of them before the second began")
	})
}

// TestH15_RoundIncludesWhoWasThere, however often numbers have gone round.
func TestH15_RoundIncludesWhoWasThere(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		last := rapid.Uint32().Draw(t, "last")
		r := round{last: last}
		before := rapid.Uint32Range(0, 1<<32-1<<24-1).Draw(t, "before")
		require.True(t, r.includes(&record{incarnation: last - before}))
		after := rapid.Uint32Range(1, 1<<24).Draw(t, "after")
		require.False(t, r.includes(&record{incarnation: last + after}))
	})
}
