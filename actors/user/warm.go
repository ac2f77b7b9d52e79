package user

import (
	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/sys/prefetch"
	"github.com/kith-nearby/kith/presence"
)

// warmFriends bounds how many friends are prefetched for one message.
const warmFriends = 48

// toldBytes is the part of a State that a Told from a friend in the view reads.
const toldBytes = 320

// Warm prefetches what a message will need, so that the host can overlap the cache misses
// of several users. Each stage reads only what an earlier one has prefetched.
func (s *State) Warm(stage int, m actors.Message) uint64 {
	switch m := m.(type) {
	case *protocol.Told:
		if s.warmTold(stage, m); stage == 1 && len(s.active) <= len(s.firstFriends) {
			return 0
		}
		return 1
	case *protocol.Report:
		s.warmReport(stage, m)
	case *protocol.Hello:
		if stage == 1 {
			prefetch.Slice(s.active[:min(len(s.active), warmFriends)])
			prefetch.Slice(s.dormant.all()[:min(s.dormant.len(), warmFriends)])
		}
	}
	if stage == 0 {
		prefetch.Value(s)
	}
	return 1
}

func (s *State) warmTold(stage int, m *protocol.Told) {
	switch {
	case stage == 0:
		prefetch.From(s, toldBytes)
		prefetch.Value(m)
		return
	case stage == 1:
		prefetch.From(m.Position, positionBytes)
	case stage == 3:
		warmEncoding(m.Position)
	}
	if len(s.active) > 8 || stage == 1 && len(s.active) > len(s.firstFriends) {
		s.warmSearch(m.From, 2*(stage-1))
	}
}

// positionBytes is a Position and the short id that follows it.
const positionBytes = 96

// warmSearch follows the search for id for so many steps, and prefetches for the next two.
func (s *State) warmSearch(id presence.UserID, steps int) {
	low, n := 0, len(s.active)
	for ; n > 8 && steps > 0; steps-- {
		low, n = s.halve(id, low, n)
	}
	if n <= 8 {
		prefetch.Slice(s.active[low : low+n])
		return
	}
	half := n / 2
	prefetch.Value(&s.active[low+half-1].user)
	if next := (n - half) / 2; n-half > 8 {
		prefetch.Value(&s.active[low+next-1].user)
		prefetch.Value(&s.active[low+half+next-1].user)
	}
}

func (s *State) warmReport(stage int, m *protocol.Report) {
	if stage == 0 {
		prefetch.Value(m)
		return
	}
	friends := s.active[:min(len(s.active), warmFriends)]
	switch stage {
	case 1:
		prefetch.Value(m.Batch)
		prefetch.From(s.position, positionBytes)
		prefetch.String(string(s.set.FirstID()))
		if len(friends) > len(s.firstFriends) {
			prefetch.Slice(friends)
		}
	case 2:
		prefetch.Slice(m.Batch.Fixes)
		for i := range friends {
			prefetch.From(friends[i].slot.shown, positionBytes)
		}
	case 3:
		for i := range friends {
			warmEncoding(friends[i].slot.shown)
		}
	}
}

func warmEncoding(p *presence.Position) {
	if p == nil || p.FewViewers {
		return
	}
	if encoded := p.Encoded.Load(); encoded != nil {
		prefetch.From(encoded, 192) // the bytes usually follow their header
	}
}
