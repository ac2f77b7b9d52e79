package cell

import (
	"math"
	"slices"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// State is the Core of one geohash cell.
type State struct {
	rules *model.Strangers
	id    geo.Cell
	life  presence.Millis
	tick  int64 // which is shown
	wakes int64 // the tick for which the timer is set

	people map[presence.UserID]occupant   // who are online
	online map[string][]protocol.Attendee // people as they were at the tick, by pool
	moving map[presence.UserID]bool       // who were between two homes at the tick; it is never changed
	lists  map[string]*list               // of the pools that were asked for at this tick or the previous one
}

// poolOf returns the pool that a question names.
func poolOf(pool *string) string {
	if pool == nil {
		return ""
	}
	return *pool
}

// list is what the cell shows of one pool.
type list struct {
	asked   int64             // the latest tick at which a mirror asked
	tick    int64             // of crowds
	crowds  []*protocol.Crowd // in order of bySquare
	follows bool              // the list was also made at the tick before…
	changes []*protocol.Crowd // …and has changed in this way

	read    *protocol.ReadListed  // the request to the store; nil = none is pending
	waiting []*protocol.ShowCrowd // for its result; the latest of each node
}

// square is a privacy cell within one pool.
type square struct {
	at   geo.Point
	pool string
}

// occupant is an online user's latest announcement.
type occupant struct {
	protocol.Attendee
	session model.Session
	tick    int64 // of the announcement
	node    mesh.Node
	gone    bool
	moving  bool // gone, but to another home
	shown   bool // the user is in State.online
}

var _ actors.Core = (*State)(nil)

// New returns the Core of a cell that begins now.
func New(rules *model.Strangers, id geo.Cell, now time.Time) *State {
	at := presence.Millis(now.UnixMilli())
	return &State{
		rules: rules, id: id, life: at, tick: rules.TickAt(at),
		people: map[presence.UserID]occupant{}, lists: map[string]*list{},
	}
}

// Step handles one message.
func (s *State) Step(now time.Time, m actors.Message, out *actors.Outbox) {
	at := presence.Millis(now.UnixMilli())
	if tick := s.rules.TickAt(at); tick > s.tick {
		s.turn(tick, out)
	}
	switch m := m.(type) {
	case *protocol.Appear:
		s.onAppear(m)
	case *protocol.Disappear:
		s.onDisappear(m)
	case *protocol.ShowCrowd:
		s.onShowCrowd(at, m, out)
	case *actors.Result:
		s.onRead(m, out)
	case *protocol.LinksBroke:
		s.onLinksBroke(m)
	case *actors.Tick:
	default:
		protocol.Count(out, protocol.Unhandled, 1)
	}
	if len(s.people) == 0 && !s.watched() {
		out.Stop()
		return
	}
	if next := s.tick + 1; s.wakes != next {
		s.wakes = next
		out.Timer(time.UnixMilli(int64(s.rules.TickTime(next))))
	}
}

// watched reports whether somebody looks at stored people, or waits for them.
func (s *State) watched() bool {
	for _, l := range s.lists {
		if s.rules.Stored && (l.read != nil || len(l.crowds) > 0) {
			return true
		}
	}
	return false
}

func (s *State) onAppear(m *protocol.Appear) {
	who, side := m.Attendee()
	was := s.people[who.User]
	if was.session > m.Session || side != s.rules.Side() {
		return
	}
	s.people[who.User] = occupant{Attendee: who, session: m.Session, tick: s.tick, node: m.Node, shown: was.shown}
}

// onDisappear keeps who has left until the tick, so that what they said before does not
// bring them back.
func (s *State) onDisappear(m *protocol.Disappear) {
	if p, known := s.people[m.User]; known && p.session <= m.Session {
		p.gone, p.moving = true, m.Moving
		s.people[m.User] = p
	}
}

// onLinksBroke assumes that the users of some nodes have left, because their Disappear may
// be lost. Those who are still there announce themselves again.
func (s *State) onLinksBroke(m *protocol.LinksBroke) {
	for id, p := range s.people {
		if m.With.Has(p.node) {
			p.gone = true
			s.people[id] = p
		}
	}
}

// turn begins a tick, which shows what has been announced until now.
func (s *State) turn(tick int64, out *actors.Outbox) {
	s.tick, s.online, s.moving = tick, map[string][]protocol.Attendee{}, map[presence.UserID]bool{}
	for id, p := range s.people {
		if p.moving {
			s.moving[id] = true
		}
		if p.gone || p.tick < tick-2 {
			delete(s.people, id)
			continue
		}
		p.shown = true
		s.people[id], s.online[p.Pool] = p, append(s.online[p.Pool], p.Attendee)
	}
	if s.rules.Feed {
		s.publish(out)
	}
	for pool, l := range s.lists {
		if l.asked < tick-1 {
			delete(s.lists, pool)
		} else {
			s.refresh(pool, l, out)
		}
	}
}

// refresh begins to make the list of this tick. A cell that has missed the announcements for this
// tick reads those who were online too.
func (s *State) refresh(pool string, l *list, out *actors.Outbox) {
	if !s.rules.Stored {
		s.show(l, s.crowdsOf(pool, nil), out)
		return
	}
	l.read = &protocol.ReadListed{Cell: s.id, Tick: s.tick, Online: s.missedAnnouncements(), Moving: s.moving, Pool: &pool}
	out.Call(l.read)
}

// missedAnnouncements reports whether users may have announced themselves for this tick before the cell
// began, or to its previous node. Their nodes learn of a move at different times, so Collecting counts twice.
func (s *State) missedAnnouncements() bool {
	return s.life > s.rules.TickTime(s.tick)-2*s.rules.Collecting()
}

// onRead completes a list. After a failure, the next question reads again.
func (s *State) onRead(m *actors.Result, out *actors.Outbox) {
	read, ok := m.Request.(*protocol.ReadListed)
	if !ok {
		return
	}
	pool := poolOf(read.Pool)
	l := s.lists[pool]
	if l == nil || l.read != read {
		return
	}
	l.read = nil
	switch stored, _ := m.Value.(*protocol.Listed); {
	case m.Err != nil:
		s.fail(l, protocol.CauseDatabase, s.crowdsOf(pool, nil), out)
	case stored.Mixed:
		s.fail(l, protocol.CauseSettings, nil, out)
	default:
		s.show(l, s.crowdsOf(pool, stored.People), out)
	}
}

// show takes the crowds of this tick, and answers the mirrors that wait for them.
func (s *State) show(l *list, crowds []*protocol.Crowd, out *actors.Outbox) {
	l.changes = difference(l.crowds, crowds)
	l.follows, l.tick, l.crowds = l.tick == s.tick-1, s.tick, crowds
	for _, m := range l.waiting {
		s.answer(m, l, out)
	}
	l.waiting = nil
}

// fail answers the mirrors that wait with incomplete crowds.
func (s *State) fail(l *list, cause string, crowds []*protocol.Crowd, out *actors.Outbox) {
	for _, m := range l.waiting {
		s.send(m, protocol.CrowdShown{Full: true, Failure: cause, Crowds: crowds}, out)
	}
	l.waiting = nil
}

// crowdsOf sorts the online people of a pool, and the stored ones who are not online, into crowds.
func (s *State) crowdsOf(pool string, stored []protocol.Attendee) (crowds []*protocol.Crowd) {
	squares := map[square][]protocol.Passer{}
	add := func(p *protocol.Attendee) {
		sq := square{p.At, p.Pool}
		squares[sq] = append(squares[sq], protocol.Passer{Place: s.rules.PoolPlace(p.User, p.Pool, s.tick), User: p.User, Name: p.Name, Card: p.Card, Seen: p.Seen})
	}
	online := s.online[pool]
	for i := range online {
		add(&online[i])
	}
	for i := range stored {
		if p := &stored[i]; p.Pool == pool && !s.people[p.User].shown {
			add(p)
		}
	}
	for sq, people := range squares {
		slices.SortFunc(people, byPlace)
		crowds = append(crowds, &protocol.Crowd{At: sq.at, Pool: sq.pool, People: people})
	}
	slices.SortFunc(crowds, bySquare)
	return crowds
}

func (s *State) onShowCrowd(now presence.Millis, m *protocol.ShowCrowd, out *actors.Outbox) {
	// A mirror keeps the answer for its whole tick. If its clock is slightly ahead, the
	// tick begins now; otherwise it would go on showing people who have left.
	if m.Asked > s.tick && m.Asked <= s.rules.TickAt(now+s.rules.Collecting()) {
		s.turn(m.Asked, out)
	}
	pool := poolOf(m.Pool)
	l := s.lists[pool]
	if l == nil {
		l = &list{tick: math.MinInt64}
		s.lists[pool] = l
	}
	if l.asked = s.tick; l.tick == s.tick {
		s.answer(m, l, out)
		return
	}
	l.waiting = append(slices.DeleteFunc(l.waiting, func(w *protocol.ShowCrowd) bool { return w.Node == m.Node }), m)
	if l.read == nil {
		s.refresh(pool, l, out)
	}
}

// answer sends a mirror the changes, or everybody if it knows neither this tick nor the previous
// one from this life of the cell.
func (s *State) answer(m *protocol.ShowCrowd, l *list, out *actors.Outbox) {
	switch known := m.Life == s.life; {
	case known && m.Since == s.tick:
		s.send(m, protocol.CrowdShown{}, out)
	case known && m.Since == s.tick-1 && l.follows:
		s.send(m, protocol.CrowdShown{Crowds: l.changes}, out)
	default:
		s.send(m, protocol.CrowdShown{Full: true, Crowds: l.crowds}, out)
	}
}

// send completes an answer, and sends it in parts. A mirror with other privacy cells gets nobody.
func (s *State) send(m *protocol.ShowCrowd, answer protocol.CrowdShown, out *actors.Outbox) {
	answer.Cell, answer.Life, answer.Tick, answer.Asked, answer.Side, answer.Pool = s.id, s.life, s.tick, m.Asked, s.rules.Side(), m.Pool
	if m.Side != s.rules.Side() {
		answer.Crowds = nil
	}
	parts := split(answer.Crowds)
	for i := range parts {
		part := answer
		part.Crowds, part.Part, part.LastPart = parts[i], i, len(parts)-1
		out.Send(m.Asker(), &part)
	}
}
