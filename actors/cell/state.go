package cell

import (
	"cmp"
	"slices"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/presence"
)

// State is the Core of one geohash cell.
type State struct {
	rules *presence.Strangers
	id    geo.Cell
	life  presence.Millis
	tick  int64 // which is shown
	wakes int64 // the tick for which the timer is set

	people map[presence.UserID]occupant
	crowds map[geo.Point]*actors.Crowd // as shown; also those of whom nobody is left
	stale  map[geo.Point]bool          // crowds that are to be made anew at the next tick
}

// occupant is somebody in the cell, as they have said last.
type occupant struct {
	at      geo.Point
	session presence.Session
	tick    int64 // at which they said so
	name    string
	seen    presence.Lately
	node    presence.Node
	gone    bool
}

var _ actors.Core = (*State)(nil)

// New returns the Core of a cell that begins now.
func New(rules *presence.Strangers, id geo.Cell, now time.Time) *State {
	at := presence.Millis(now.UnixMilli())
	return &State{
		rules: rules, id: id, life: at, tick: rules.TickAt(at),
		people: map[presence.UserID]occupant{}, crowds: map[geo.Point]*actors.Crowd{}, stale: map[geo.Point]bool{},
	}
}

// Step handles one message.
func (s *State) Step(now time.Time, m actors.Message, out *actors.Outbox) {
	at, before := presence.Millis(now.UnixMilli()), s.tick
	if tick := s.rules.TickAt(at); tick > s.tick {
		s.turn(tick)
	}
	switch m := m.(type) {
	case *actors.Appear:
		s.onAppear(m)
	case *actors.Disappear:
		s.onDisappear(m)
	case *actors.ShowCrowd:
		s.onShowCrowd(at, m, out)
	case *actors.LinksBroke:
		s.onLinksBroke(m)
	case *actors.Tick:
	default:
		out.Count(actors.Unhandled, 1)
	}
	if s.rules.Feed && s.tick != before {
		s.publish(out)
	}
	if len(s.people) == 0 {
		out.Stop()
		return
	}
	if next := s.tick + 1; s.wakes != next {
		s.wakes = next
		out.Timer(time.UnixMilli(int64(s.rules.TickTime(next))))
	}
}

func (s *State) onAppear(m *actors.Appear) {
	was, known := s.people[m.User]
	if known && was.session > m.Session {
		return
	}
	is := occupant{at: m.At, session: m.Session, tick: s.tick, name: m.Name, seen: m.Seen, node: m.Node}
	s.people[m.User] = is
	if was.tick = is.tick; !known || was != is {
		s.stale[was.at], s.stale[is.at] = true, true
	}
}

// onDisappear keeps who has left until the tick, so that what they said before does not
// bring them back.
func (s *State) onDisappear(m *actors.Disappear) {
	if p, known := s.people[m.User]; known && p.session <= m.Session {
		p.gone = true
		s.people[m.User] = p
		s.stale[p.at] = true
	}
}

// onLinksBroke assumes that the users of some nodes have left, because their Disappear may
// be lost. Those who are still there announce themselves again.
func (s *State) onLinksBroke(m *actors.LinksBroke) {
	for id, p := range s.people {
		if m.With.Has(p.node) {
			p.gone = true
			s.people[id] = p
		}
	}
}

// turn shows from now on what has been said until now.
func (s *State) turn(tick int64) {
	turned := s.rules.Epoch(tick) != s.rules.Epoch(s.tick) // all places in the crowds are others
	for id, p := range s.people {
		if p.gone || p.tick < tick-2 {
			delete(s.people, id)
			s.stale[p.at] = true
		}
		if turned {
			s.stale[p.at] = true
		}
	}
	fresh := make(map[geo.Point][]actors.Passer, len(s.stale))
	for id, p := range s.people {
		if s.stale[p.at] {
			fresh[p.at] = append(fresh[p.at], actors.Passer{Place: s.rules.Place(id, tick), User: id, Name: p.name, Seen: p.seen})
		}
	}
	for at := range s.stale {
		people := fresh[at]
		if len(people) == 0 && s.crowds[at] == nil {
			continue
		}
		slices.SortFunc(people, func(a, b actors.Passer) int { return cmp.Compare(a.Place, b.Place) })
		s.crowds[at] = &actors.Crowd{At: at, Since: tick, People: people}
	}
	clear(s.stale)
	s.tick = tick
}

// onShowCrowd answers a mirror: all to one that knows another life of this cell.
func (s *State) onShowCrowd(now presence.Millis, m *actors.ShowCrowd, out *actors.Outbox) {
	// A mirror keeps the answer for its whole tick. If its clock is slightly ahead, the
	// tick begins now; otherwise it would go on showing people who have left.
	if m.Asked > s.tick && m.Asked <= s.rules.TickAt(now+s.rules.Collecting()) {
		s.turn(m.Asked)
	}
	answer := &actors.CrowdShown{Cell: s.id, Life: s.life, Tick: s.tick, Asked: m.Asked, Full: m.Life != s.life}
	for _, c := range s.crowds {
		if answer.Full || c.Since > m.Since {
			answer.Crowds = append(answer.Crowds, c)
		}
	}
	out.Send(m.Asker(), answer)
}
