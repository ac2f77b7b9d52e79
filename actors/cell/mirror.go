package cell

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// patience is how long the mirror waits for cells. Then it shows those that have answered.
const patience = 2 * time.Second

// lastingSilence is from when a cell without an answer is a fault. It is shorter than a viewer's
// pause before the next request.
const lastingSilence = 15 * time.Second

// Mirror is the Core that knows the cells for all users of a node.
type Mirror struct {
	rules *model.Strangers
	tick  int64
	cells map[cellPool]*image // that somebody views
	views map[square]*view    // by the privacy cell and pool from which users look
	wakes time.Time           // when the timer is due; zero = it is not set
}

// cellPool is one pool in one geohash cell.
type cellPool struct {
	cell geo.Cell
	pool string
}

// view is what is to be seen from one privacy cell in one pool.
type view struct {
	from    geo.Point // its centre
	pool    string
	around  []geo.Cell
	tick    int64                  // the latest at which somebody asked
	missing int                    // of them have not answered
	until   time.Time              // when they are waited for no longer
	made    *protocol.Surroundings // nil = no complete list at this tick
	waiting []presence.UserID
	partial []presence.UserID // who got an incomplete list at this tick
}

var _ actors.Core = (*Mirror)(nil)

// NewMirror returns the Core of a node's mirror.
func NewMirror(rules *model.Strangers) *Mirror {
	return &Mirror{rules: rules, tick: math.MinInt64, cells: map[cellPool]*image{}, views: map[square]*view{}}
}

// Step handles one message.
func (s *Mirror) Step(now time.Time, m actors.Message, out *actors.Outbox) {
	if tick := s.rules.TickAt(presence.Millis(now.UnixMilli())); tick != s.tick {
		s.turn(now, tick, out)
	}
	switch m := m.(type) {
	case *protocol.LookAround:
		s.onLookAround(now, m, out)
	case *protocol.CrowdShown:
		s.onCrowdShown(now, m, out)
	case *actors.Tick:
		s.wakes = time.Time{}
		s.hurry(now, out)
	default:
		protocol.Count(out, protocol.Unhandled, 1)
	}
}

// turn forgets the lists of the last tick, and for what nobody has asked since. For
// views that still wait it asks again, so that no list mixes two ticks.
func (s *Mirror) turn(now time.Time, tick int64, out *actors.Outbox) {
	last := s.tick
	s.tick = tick
	for from, v := range s.views {
		if v.made, v.partial = nil, nil; v.tick < last && len(v.waiting) == 0 {
			delete(s.views, from)
		}
	}
	for key, c := range s.cells {
		if c.waited, c.missed, c.parts = nil, nil, nil; c.asked < last {
			delete(s.cells, key)
		}
	}
	for _, v := range s.views {
		if v.missing > 0 {
			s.gather(now, v, out)
		}
	}
}

func (s *Mirror) onLookAround(now time.Time, m *protocol.LookAround, out *actors.Outbox) {
	v := s.views[square{m.From, m.Pool}]
	if v == nil {
		v = &view{from: m.From, pool: m.Pool, around: s.rules.Cells.Around(m.From)}
		s.views[square{m.From, m.Pool}] = v
	}
	v.tick = s.tick
	if v.made != nil {
		out.Send(protocol.User(m.User), v.made)
		return
	}
	v.waiting = append(v.waiting, m.User)
	if v.missing > 0 {
		return
	}
	if s.gather(now, v, out); v.missing == 0 {
		s.answer(v, out)
		return
	}
	v.until = now.Add(patience)
	s.wakeBy(v.until, out)
}

// gather asks the cells around v, and counts those whose answer is missing.
func (s *Mirror) gather(now time.Time, v *view, out *actors.Outbox) {
	v.missing = 0
	for _, id := range v.around {
		c := s.image(id, v.pool)
		if c.due(now, s.tick) {
			s.ask(now, c, out)
		}
		if !c.known {
			c.waited = append(c.waited, v)
			v.missing++
		}
	}
}

// image returns what is known of a pool in a cell.
func (s *Mirror) image(id geo.Cell, pool string) *image {
	key := cellPool{id, pool}
	if s.cells[key] == nil {
		s.cells[key] = &image{cell: id, pool: pool, asked: math.MinInt64}
	}
	return s.cells[key]
}

func (s *Mirror) wakeBy(at time.Time, out *actors.Outbox) {
	if s.wakes.IsZero() || at.Before(s.wakes) {
		s.wakes = at
		out.Timer(at)
	}
}

func (s *Mirror) ask(now time.Time, c *image, out *actors.Outbox) {
	c.asked, c.known, c.active = s.tick, false, now
	c.silent = cmp.Or(c.silent, now)
	question := &protocol.ShowCrowd{Cell: c.cell, Pool: new(c.pool), Life: c.life, Since: c.since, Asked: s.tick, Side: s.rules.Side()}
	if s.rules.Stored { // people may linger in a cell that is not running
		out.Start(protocol.Cell(c.cell), question)
	} else {
		out.Send(protocol.Cell(c.cell), question)
	}
}

// onCrowdShown takes a part of an answer. If that completes the answer, it serves the views that lacked it.
func (s *Mirror) onCrowdShown(now time.Time, m *protocol.CrowdShown, out *actors.Outbox) {
	if m.Pool == nil { // every question of a mirror names its pool
		return
	}
	c := s.cells[cellPool{m.Cell, *m.Pool}]
	if c == nil || !c.expects(m) {
		return
	}
	if m.Life != 0 && !m.Full && m.Node != c.node {
		// The cell has moved to an actor that began in the same millisecond.
		c.life = 0
		s.ask(now, c, out)
		return
	}
	if c.take(now, m, s.rules.Side()); !c.known {
		return
	}
	for _, v := range c.waited {
		if v.missing--; v.missing == 0 {
			s.answer(v, out)
		}
	}
	for _, v := range c.missed {
		s.complete(v, out)
	}
	c.waited, c.missed = nil, nil
}

// complete sends the full list to those who got an incomplete one, once all cells have answered.
func (s *Mirror) complete(v *view, out *actors.Outbox) {
	if len(v.partial) > 0 && !slices.ContainsFunc(v.around, func(id geo.Cell) bool { return !s.image(id, v.pool).known }) {
		slices.Sort(v.partial)
		v.waiting, v.partial = slices.Compact(v.partial), nil
		s.answer(v, out)
	}
}

// answer tells all who wait what is to be seen from v, and the operator if something is missing.
func (s *Mirror) answer(v *view, out *actors.Outbox) {
	seen, failed := s.look(v)
	for _, id := range v.waiting {
		out.Send(protocol.User(id), seen)
	}
	switch v.waiting = nil; {
	case seen.Failure == "":
		v.made = seen
	case s.rules.Stored:
		out.Call(protocol.ListFailure{Cause: seen.Failure, Cell: failed, Late: s.image(failed, v.pool).late()})
	}
}

// look lists the crowds within the radius, the nearest first. failed is a cell that lacks people.
func (s *Mirror) look(v *view) (all *protocol.Surroundings, failed geo.Cell) {
	all = &protocol.Surroundings{From: v.from, Pool: v.pool, Tick: s.tick}
	for _, id := range v.around {
		c := s.image(id, v.pool)
		if !c.known { // its crowds are of an earlier tick
			all.Failure, failed = protocol.CauseTimeout, id
			continue
		}
		if c.failure != "" {
			all.Failure, failed = c.failure, id
		}
		for at, crowd := range c.crowds {
			if bucket, near := s.rules.Apart(v.from, at); near {
				all.Crowds = append(all.Crowds, protocol.Surrounding{Crowd: crowd, Bucket: bucket})
			}
		}
	}
	slices.SortFunc(all.Crowds, func(a, b protocol.Surrounding) int { return cmp.Compare(a.Bucket, b.Bucket) })
	if own := slices.IndexFunc(all.Crowds, func(c protocol.Surrounding) bool { return c.At == v.from }); own > 0 {
		all.Crowds[0], all.Crowds[own] = all.Crowds[own], all.Crowds[0]
	}
	return all, failed
}

// hurry answers those who have waited long enough, as well as it can. The next viewer's
// request asks the silent cells again.
func (s *Mirror) hurry(now time.Time, out *actors.Outbox) {
	for _, v := range s.views {
		switch {
		case v.missing == 0:
		case v.until.After(now):
			s.wakeBy(v.until, out)
		default:
			for _, id := range v.around {
				if c := s.image(id, v.pool); !c.known {
					c.missed = append(c.missed, v)
					c.waited = slices.DeleteFunc(c.waited, func(w *view) bool { return w == v })
				}
			}
			v.missing = 0
			v.partial = append(v.partial, v.waiting...)
			s.answer(v, out)
		}
	}
}
