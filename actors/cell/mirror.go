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

// patience is how long the mirror waits for cells. Then it shows those that have answered.
const patience = 2 * time.Second

// Mirror is the Core that knows the cells for all users of a node.
type Mirror struct {
	rules *presence.Strangers
	tick  int64
	cells map[geo.Cell]*image
	views map[square]*view // by the privacy cell and pool from which users look
	wakes time.Time        // when the timer is due; zero = it is not set
}

// image is what is known of one geohash cell.
type image struct {
	node   presence.Node   // where its actor runs
	life   presence.Millis // of its actor; 0 = there is none
	since  int64           // up to which tick its crowds are known
	asked  int64           // the tick at which it was asked last
	known  bool            // whether it has answered since
	again  bool            // whether to ask once more at this tick, since the answer was late
	crowds map[square]*actors.Crowd
	waited []*view // which wait for its answer
	missed []*view // which were shown without it at this tick
}

// view is what is to be seen from one privacy cell in one pool.
type view struct {
	from    geo.Point // its centre
	pool    string
	around  []geo.Cell
	tick    int64                // the latest at which somebody asked
	began   int64                // the tick at which the cells were asked for it
	missing int                  // of them have not answered
	until   time.Time            // when they are waited for no longer
	made    *actors.Surroundings // nil = not at this tick
	waiting []presence.UserID
	partial []presence.UserID // who got an incomplete list at this tick
}

var _ actors.Core = (*Mirror)(nil)

// NewMirror returns the Core of a node's mirror.
func NewMirror(rules *presence.Strangers) *Mirror {
	return &Mirror{rules: rules, tick: math.MinInt64, cells: map[geo.Cell]*image{}, views: map[square]*view{}}
}

// Step handles one message.
func (s *Mirror) Step(now time.Time, m actors.Message, out *actors.Outbox) {
	if tick := s.rules.TickAt(presence.Millis(now.UnixMilli())); tick != s.tick {
		s.turn(tick, out)
	}
	switch m := m.(type) {
	case *actors.LookAround:
		s.onLookAround(now, m, out)
	case *actors.CrowdShown:
		s.onCrowdShown(m, out)
	case *actors.Tick:
		s.wakes = time.Time{}
		s.hurry(now, out)
	default:
		out.Count(actors.Unhandled, 1)
	}
}

// turn forgets the lists of the last tick, and for what nobody has asked since. For
// views that still wait it asks again, so that no list mixes two ticks.
func (s *Mirror) turn(tick int64, out *actors.Outbox) {
	last := s.tick
	s.tick = tick
	for from, v := range s.views {
		if v.made, v.partial = nil, nil; v.tick < last && len(v.waiting) == 0 {
			delete(s.views, from)
		}
	}
	for id, c := range s.cells {
		if c.waited, c.missed = nil, nil; c.asked < last {
			delete(s.cells, id)
		}
	}
	for _, v := range s.views {
		if v.missing > 0 {
			s.gather(v, out)
		}
	}
}

func (s *Mirror) onLookAround(now time.Time, m *actors.LookAround, out *actors.Outbox) {
	v := s.views[square{m.From, m.Pool}]
	if v == nil {
		v = &view{from: m.From, pool: m.Pool, around: s.rules.Cells.Around(m.From)}
		s.views[square{m.From, m.Pool}] = v
	}
	v.tick = s.tick
	if v.made != nil {
		out.Send(actors.User(m.User), v.made)
		return
	}
	v.waiting = append(v.waiting, m.User)
	if v.missing > 0 {
		return
	}
	if s.gather(v, out); v.missing == 0 {
		s.answer(v, out)
		return
	}
	v.until = now.Add(patience)
	s.wakeBy(v.until, out)
}

// gather asks the cells around v, and counts those whose answer is missing.
func (s *Mirror) gather(v *view, out *actors.Outbox) {
	v.began, v.missing = s.tick, 0
	for _, id := range v.around {
		if s.ask(id, out); !s.cells[id].known {
			s.cells[id].waited = append(s.cells[id].waited, v)
			v.missing++
		}
	}
}

func (s *Mirror) wakeBy(at time.Time, out *actors.Outbox) {
	if s.wakes.IsZero() || at.Before(s.wakes) {
		s.wakes = at
		out.Timer(at)
	}
}

// ask asks a cell, unless it was asked at this tick.
func (s *Mirror) ask(id geo.Cell, out *actors.Outbox) {
	c := s.cells[id]
	if c == nil {
		c = &image{asked: math.MinInt64}
		s.cells[id] = c
	}
	if c.asked == s.tick && !c.again {
		return
	}
	c.asked, c.known, c.again = s.tick, false, false
	question := &actors.ShowCrowd{Cell: id, Life: c.life, Since: c.since, Asked: s.tick, Side: s.rules.Side()}
	if s.rules.Stored { // people may linger in a cell that is not running
		out.Start(actors.Cell(id), question)
	} else {
		out.Send(actors.Cell(id), question)
	}
}

func (s *Mirror) onCrowdShown(m *actors.CrowdShown, out *actors.Outbox) {
	c := s.cells[m.Cell]
	if c == nil || c.known || m.Asked != c.asked || m.Life != 0 && m.Life != c.life && !m.Full {
		return // not what was asked last, or by a mirror before this
	}
	if m.Life != 0 && m.Tick < m.Asked {
		return // the cell's clock is far behind, so it may show people who have left
	}
	if m.Life != 0 && !m.Full && m.Node != c.node {
		// The cell has moved to an actor that began in the same millisecond.
		c.life, c.again = 0, true
		s.ask(m.Cell, out)
		return
	}
	if m.Full || m.Life == 0 {
		c.crowds = make(map[square]*actors.Crowd, len(m.Crowds))
	}
	for _, crowd := range m.Crowds {
		sq := square{crowd.At, crowd.Pool}
		if c.crowds[sq] = crowd; len(crowd.People) == 0 || cmp.Or(m.Side, presence.FineSide) != s.rules.Side() {
			delete(c.crowds, sq)
		}
	}
	c.node, c.life, c.since = m.Node, m.Life, m.Tick
	c.known, c.again = true, false
	waiting := c.waited
	c.waited = nil
	for _, v := range waiting {
		if v.missing--; v.missing == 0 {
			s.answer(v, out)
		}
	}
	for _, v := range c.missed {
		s.complete(v, out)
	}
	c.missed = nil
}

// complete sends the full list to those who got an incomplete one, once all cells have
// answered. Otherwise a pause of seconds would empty their lists for a whole tick.
func (s *Mirror) complete(v *view, out *actors.Outbox) {
	if len(v.partial) > 0 && !slices.ContainsFunc(v.around, func(id geo.Cell) bool { return !s.cells[id].known }) {
		v.waiting, v.partial, v.began = v.partial, nil, s.tick
		s.answer(v, out)
	}
}

// answer tells all who wait what is to be seen from v.
func (s *Mirror) answer(v *view, out *actors.Outbox) {
	seen := s.look(v)
	for _, id := range v.waiting {
		out.Send(actors.User(id), seen)
	}
	v.waiting = nil
	if v.began == s.tick {
		v.made = seen
	}
}

// look lists the crowds within the radius, the nearest first.
func (s *Mirror) look(v *view) *actors.Surroundings {
	all := &actors.Surroundings{From: v.from, Pool: v.pool, Tick: s.tick}
	for _, id := range v.around {
		c := s.cells[id]
		if c == nil || !c.known {
			continue // its crowds are of an earlier tick
		}
		for sq, crowd := range c.crowds {
			if sq.pool != v.pool {
				continue
			}
			if bucket, near := s.rules.Apart(v.from, sq.at); near {
				all.Crowds = append(all.Crowds, actors.Surrounding{Crowd: crowd, Bucket: bucket})
			}
		}
	}
	slices.SortFunc(all.Crowds, func(a, b actors.Surrounding) int { return cmp.Compare(a.Bucket, b.Bucket) })
	if own := slices.IndexFunc(all.Crowds, func(c actors.Surrounding) bool { return c.At == v.from }); own > 0 {
		all.Crowds[0], all.Crowds[own] = all.Crowds[own], all.Crowds[0]
	}
	return all
}

// hurry answers those who have waited long enough, as well as it can. Whoever looks next
// has the cells asked again that have not answered.
func (s *Mirror) hurry(now time.Time, out *actors.Outbox) {
	for _, v := range s.views {
		switch {
		case v.missing == 0:
		case v.until.After(now):
			s.wakeBy(v.until, out)
		default:
			for _, id := range v.around {
				if c := s.cells[id]; c != nil && !c.known {
					c.again, c.missed = true, append(c.missed, v)
					c.waited = slices.DeleteFunc(c.waited, func(w *view) bool { return w == v })
				}
			}
			v.missing, v.began = 0, math.MinInt64
			v.partial = append(v.partial, v.waiting...)
			s.answer(v, out)
		}
	}
}
