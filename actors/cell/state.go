package cell

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/presence"
)

// maxWaiting bounds the questions that wait for the store. Mirrors repeat a dropped one.
const maxWaiting = 1024

// State is the Core of one geohash cell.
type State struct {
	rules *presence.Strangers
	id    geo.Cell
	life  presence.Millis
	first int64 // the tick at which it began
	tick  int64 // which is shown
	wakes int64 // the tick for which the timer is set
	asked int64 // the latest tick at which a mirror asked

	people map[presence.UserID]occupant // who are online
	crowds map[square]*actors.Crowd     // as shown; also those that have just emptied
	shown  int                          // people in them

	// Until the crowds of a tick are made:
	pending bool
	online  []actors.Attendee   // people, as they were at the tick
	read    *actors.ReadListed  // the request to the store; nil = not sent yet
	waiting []*actors.ShowCrowd // to be answered then
}

// square is a privacy cell within one pool.
type square struct {
	at   geo.Point
	pool string
}

// occupant is an online user's latest announcement.
type occupant struct {
	actors.Attendee
	session presence.Session
	tick    int64 // of the announcement
	node    presence.Node
	gone    bool
}

var _ actors.Core = (*State)(nil)

// New returns the Core of a cell that begins now.
func New(rules *presence.Strangers, id geo.Cell, now time.Time) *State {
	at := presence.Millis(now.UnixMilli())
	return &State{
		rules: rules, id: id, life: at, first: rules.TickAt(at), tick: rules.TickAt(at), asked: math.MinInt64, pending: rules.Stored,
		people: map[presence.UserID]occupant{}, crowds: map[square]*actors.Crowd{},
	}
}

// Step handles one message.
func (s *State) Step(now time.Time, m actors.Message, out *actors.Outbox) {
	at := presence.Millis(now.UnixMilli())
	if tick := s.rules.TickAt(at); tick > s.tick {
		s.turn(tick, out)
	}
	switch m := m.(type) {
	case *actors.Appear:
		s.onAppear(m)
	case *actors.Disappear:
		s.onDisappear(m)
	case *actors.ShowCrowd:
		s.onShowCrowd(at, m, out)
	case *actors.Result:
		s.onRead(m, out)
	case *actors.LinksBroke:
		s.onLinksBroke(m)
	case *actors.Tick:
	default:
		out.Count(actors.Unhandled, 1)
	}
	if len(s.people) == 0 && (!s.watched() || !s.pending && s.shown == 0) {
		out.Stop()
		return
	}
	if next := s.tick + 1; s.wakes != next {
		s.wakes = next
		out.Timer(time.UnixMilli(int64(s.rules.TickTime(next))))
	}
}

// watched reports whether the cell is to hold its stored people, because somebody looks.
func (s *State) watched() bool { return s.rules.Stored && s.asked >= s.tick-1 }

func (s *State) onAppear(m *actors.Appear) {
	who, side := m.Attendee()
	if was, known := s.people[who.User]; known && was.session > m.Session || side != s.rules.Side() {
		return
	}
	s.people[who.User] = occupant{Attendee: who, session: m.Session, tick: s.tick, node: m.Node}
}

// onDisappear keeps who has left until the tick, so that what they said before does not
// bring them back.
func (s *State) onDisappear(m *actors.Disappear) {
	if p, known := s.people[m.User]; known && p.session <= m.Session {
		p.gone = true
		s.people[m.User] = p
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

// turn begins a tick, which shows what has been announced until now.
func (s *State) turn(tick int64, out *actors.Outbox) {
	s.tick, s.pending, s.read = tick, true, nil
	s.online = make([]actors.Attendee, 0, len(s.people))
	for id, p := range s.people {
		if p.gone || p.tick < tick-2 {
			delete(s.people, id)
		} else {
			s.online = append(s.online, p.Attendee)
		}
	}
	if s.rules.Feed {
		s.publish(out)
	}
	switch {
	case !s.rules.Stored:
		s.show(s.online, out)
	case s.watched():
		s.readStored(out)
	default:
		s.crowds, s.waiting = map[square]*actors.Crowd{}, nil
	}
}

// readStored asks for the people who linger. A cell that has missed the announcements for this
// tick asks for those who were online too.
func (s *State) readStored(out *actors.Outbox) {
	s.read = &actors.ReadListed{Cell: s.id, Tick: s.tick, Online: s.tick == s.first}
	out.Call(s.read)
}

// onRead completes the tick. If the store has failed, it has only the people who are online.
func (s *State) onRead(m *actors.Result, out *actors.Outbox) {
	if s.read == nil || m.Request != any(s.read) {
		return
	}
	stored, _ := m.Value.(*actors.Listed)
	switch {
	case m.Err != nil:
		s.show(s.online, out)
	case stored.Mixed:
		s.show(nil, out)
	default:
		all, online := s.online, make(map[presence.UserID]bool, len(s.online))
		for i := range s.online {
			online[s.online[i].User] = true
		}
		for _, p := range stored.People {
			if !online[p.User] {
				all = append(all, p)
			}
		}
		s.show(all, out)
	}
}

// show makes the crowds of this tick, and answers the mirrors that wait for them.
func (s *State) show(people []actors.Attendee, out *actors.Outbox) {
	fresh := s.group(people)
	for sq, was := range s.crowds {
		switch {
		case fresh[sq] != nil:
		case len(was.People) > 0:
			fresh[sq] = nil
		case was.Since < s.tick-1:
			delete(s.crowds, sq)
		}
	}
	for sq, people := range fresh {
		if was := s.crowds[sq]; was == nil || !slices.Equal(was.People, people) {
			s.crowds[sq] = &actors.Crowd{At: sq.at, Pool: sq.pool, Since: s.tick, People: people}
		}
	}
	for _, m := range s.waiting {
		s.answer(m, out)
	}
	s.shown, s.pending, s.online, s.read, s.waiting = len(people), false, nil, nil, nil
}

// group sorts people into squares, each in order of Place.
func (s *State) group(people []actors.Attendee) map[square][]actors.Passer {
	squares := map[square][]actors.Passer{}
	for i := range people {
		p := &people[i]
		sq := square{p.At, p.Pool}
		squares[sq] = append(squares[sq], actors.Passer{Place: s.rules.PoolPlace(p.User, p.Pool, s.tick), User: p.User, Name: p.Name, Card: p.Card, Seen: p.Seen})
	}
	for _, crowd := range squares {
		slices.SortFunc(crowd, func(a, b actors.Passer) int { return cmp.Compare(a.Place, b.Place) })
	}
	return squares
}

func (s *State) onShowCrowd(now presence.Millis, m *actors.ShowCrowd, out *actors.Outbox) {
	// A mirror keeps the answer for its whole tick. If its clock is slightly ahead, the
	// tick begins now; otherwise it would go on showing people who have left.
	if m.Asked > s.tick && m.Asked <= s.rules.TickAt(now+s.rules.Collecting()) {
		s.turn(m.Asked, out)
	}
	if s.asked = s.tick; !s.pending {
		s.answer(m, out)
		return
	}
	if len(s.waiting) < maxWaiting {
		s.waiting = append(s.waiting, m)
	}
	if s.read == nil {
		s.readStored(out)
	}
}

// answer sends a mirror the crowds that have changed, or all if it knows neither this life of
// the cell nor its previous tick.
func (s *State) answer(m *actors.ShowCrowd, out *actors.Outbox) {
	answer := &actors.CrowdShown{
		Cell: s.id, Life: s.life, Tick: s.tick, Asked: m.Asked, Side: s.rules.Side(), Full: m.Life != s.life || m.Since < s.tick-1,
	}
	for _, c := range s.crowds {
		if s.mayKnow(m, c) && (answer.Full || c.Since > m.Since) {
			answer.Crowds = append(answer.Crowds, c)
		}
	}
	out.Send(m.Asker(), answer)
}

// mayKnow keeps pools from a mirror of release 0.5, and everything from one with other privacy cells.
func (s *State) mayKnow(m *actors.ShowCrowd, c *actors.Crowd) bool {
	return (c.Pool == "" || m.Side != 0) && cmp.Or(m.Side, presence.FineSide) == s.rules.Side()
}
