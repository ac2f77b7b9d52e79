package user

import (
	"github.com/kith-nearby/kith/actors/user/internal/position"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// A connection that shows what its user allows must know whether the position reaches everybody. The actor
// knows only the friends who are online, so it states the facts, and the gateway applies them to the stored rules.

func (t *turn) onWatchExposure(m *protocol.WatchExposure) {
	for i := range t.devices() {
		if d := &t.devices()[i]; d.Conn == m.Conn {
			d.Mark(position.Watching, true)
			exposure := t.exposure(d)
			exposure.Rules = m.Rules
			protocol.Push(t.out, d.Conn, &model.Change{Exposure: exposure})
		}
	}
}

func (t *turn) exposure(to *device) *model.Exposure {
	s := &model.Exposure{At: t.now}
	if !t.provisional() {
		s.Position = t.positionFacts(to)
	}
	return s
}

func (t *turn) positionFacts(to *device) *model.PositionFacts {
	if t.position == nil {
		return &model.PositionFacts{}
	}
	p := &model.PositionFacts{
		StaleAt:     model.StaleAt(t.heard, millis(t.cfg.StaleAfter), t.lasts()),
		Late:        t.marked(late),
		AreaStaleAt: t.areaEnds(),
		Limits:      t.ownLimits(),
	}
	if d := t.set.Leader(); d != nil {
		p.Device, p.Here = d.ID, d == to
	}
	return p
}

// areaEnds returns from when `area` friends wait for the next tick, or 0.
func (t *turn) areaEnds() presence.Millis {
	switch a := t.area; {
	case a == nil:
		return 0
	// The first area is made when such a friend is online, which the answer must not reveal.
	case a.beganStale:
		return t.now
	case a.shown == nil:
		return 0
	default:
		return t.areaStaleAt(a.heard, a.shown.Lasts)
	}
}

// ownLimits omits the ends of other people's blocks, of which the user must not learn.
func (t *turn) ownLimits() (limits []model.Lift) {
	if !t.marked(limited) {
		return nil
	}
	for _, one := range t.extra.lifts.past {
		if one.limit != presence.Exact && !one.Passive {
			limits = append(limits, model.Lift{Viewer: one.Viewer, Room: one.Room, Mode: one.limit})
		}
	}
	return limits
}
