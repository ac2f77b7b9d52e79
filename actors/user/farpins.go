package user

import (
	"maps"
	"slices"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// pinDrift is the fraction of a pin's distance that the user moves before it is pushed again.
const pinDrift = 0.01

// pin is the subscription to one friend. Near friends have one too, so that they cross the
// radius without a gap.
type pin struct {
	position       *presence.Position // nil until the friend replies
	heard          presence.Millis
	confirmedUntil presence.Millis    // the end of the lease; 0 until the friend replies
	fadesAt        presence.Millis    // the end of the grace of a friend who hides; else 0
	live           *presence.Position // position, from when it was last found to hold; else nil
	liveHeard      presence.Millis
	awaited        bool
	shown          model.Near // what clients have; without a Position, nothing
	shownFrom      geo.Point  // where the user was then
}

func (s *State) pinOf(id presence.UserID) *pin {
	if s.extra == nil || s.extra.far == nil {
		return nil
	}
	return s.extra.far.pins[id]
}

// movePin records a friend's newest position.
func (t *turn) movePin(m *protocol.Told) {
	if p := t.pinOf(m.From); p != nil {
		p.heard, p.fadesAt = m.Heard, 0
		if !samePosition(p.position, m.Position) {
			p.position = m.Position
			if t.last != nil && t.now >= model.StaleAt(m.Heard, millis(t.cfg.StaleAfter), m.Position.Lasts) {
				t.rereadLastPins(t.extra.far)
			}
		}
	}
}

// dropPin removes a friend from the far view.
func (t *turn) dropPin(id presence.UserID, reason model.Reason) {
	if p := t.pinOf(id); p != nil {
		v := t.extra.far
		if reason == model.Left {
			t.keepPin(v, id, p)
		}
		v.hide(p, reason)
		v.stopWaiting(p)
		delete(v.pins, id)
	}
}

// reviewPins updates the pins that m can have changed. A greeting, in either direction,
// follows a new session or lost messages, so it renews the subscription.
func (t *turn) reviewPins(v *farView, m actors.Message) {
	switch m := m.(type) {
	case *protocol.Told:
		t.reviewPin(v, t.find(m.From), m.Answer)
	case *protocol.Hello:
		t.reviewPin(v, t.find(m.Told.From), true)
	case *protocol.Subscribed:
		t.reviewPin(v, t.find(m.From), false)
	case *protocol.Subscribe, *protocol.News:
	default:
		_, greeted := m.(*protocol.Located)
		renew := greeted || t.now >= v.renewAt
		if renew {
			v.renewAt = t.now + subscriptionRenewal
		}
		for i := range t.everyone() {
			t.reviewPin(v, &t.active[i], renew)
		}
	}
}

// reviewPin subscribes to f if the user may see f, and updates the pin. f may be nil.
func (t *turn) reviewPin(v *farView, f *friend, renew bool) {
	switch {
	case f == nil, !t.ready:
		return
	case t.cfg.Mutual && t.shareWith(f) == presence.None:
		t.dropPin(f.id(), model.Hidden)
		return
	case f.has(hides) && !t.fadePin(v.pins[f.id()]), !f.has(hides | knows):
		t.dropPin(f.id(), model.Left)
		return
	}
	p := v.pins[f.id()]
	if p == nil {
		p, renew = &pin{awaited: true}, true
		v.pins[f.id()] = p
		v.awaited++
	}
	if renew {
		m := t.newSubscribe()
		m.Answer = p.position == nil
		t.out.Send(f.address(), m)
	}
	if p.position != nil && p.confirmedUntil != 0 {
		v.stopWaiting(p)
		t.placePin(v, f, p)
	}
}

// fadePin keeps the last position of a friend who hides for the grace, as if they had
// disconnected (U9). It reports whether the pin stays. p may be nil.
func (t *turn) fadePin(p *pin) bool {
	if p == nil || p.position == nil || t.now >= p.fadesAt {
		return false
	}
	t.wakeBy(p.fadesAt)
	return true
}

func (t *turn) placePin(v *farView, f *friend, p *pin) {
	expires := min(p.confirmedUntil, model.StaleAt(p.heard, millis(t.cfg.StaleAfter), p.position.Lasts))
	if t.now < expires {
		p.live, p.liveHeard = p.position, p.heard
		t.wakeBy(expires)
	} else {
		t.keepPin(v, f.id(), p)
	}
	switch {
	case f.has(near):
		v.hide(p, model.Away)
	case t.now >= expires:
		v.hide(p, model.Silent)
	case p.shown.Position == nil && t.aboutToEnter(f, p.position):
	default:
		v.show(p, t.at)
	}
}

// aboutToEnter reports whether f, at theirs, enters the near view as soon as it follows.
func (t *turn) aboutToEnter(f *friend, theirs *presence.Position) bool {
	maySee := !t.cfg.Mutual || t.modeTo(f) != presence.None
	return t.located && maySee && t.clearlyWithin(t.radius, theirs, t.to(f))
}

func (v *farView) show(p *pin, from geo.Point) {
	if p.shown.Position == p.position && (from == p.shownFrom || geo.Distance(from, p.shownFrom) <= pinDrift*float64(p.shown.Distance)) {
		return
	}
	at := p.position.At
	item := model.Near{Position: p.position, Distance: float32(geo.Distance(from, at)), Bearing: float32(geo.Bearing(from, at))}
	if from == (geo.Point{}) {
		item.Distance, item.Bearing = presence.Unset(), presence.Unset()
	}
	entered := p.shown.Position == nil
	p.shown, p.shownFrom = item, from
	item.Entered = entered
	v.change.Near = append(v.change.Near, item)
}

func (v *farView) hide(p *pin, reason model.Reason) {
	if p.shown.Position != nil {
		v.change.Gone = append(v.change.Gone, model.Gone{User: p.shown.Position.User, Reason: reason})
		p.shown = model.Near{}
	}
}

func (v *farView) stopWaiting(p *pin) {
	if p.awaited {
		p.awaited = false
		v.awaited--
	}
}

// appendPins appends the visible pins in order of user id.
func (s *State) appendPins(list []model.Near, v *farView) []model.Near {
	ids := slices.AppendSeq(slices.Collect(maps.Keys(v.pins)), maps.Keys(v.last.byFriend))
	slices.Sort(ids)
	for _, id := range slices.Compact(ids) {
		if p := v.pins[id]; p != nil && p.shown.Position != nil {
			list = append(list, p.shown)
		} else if l := v.last.byFriend[id]; l != nil && l.pin.shown.Position != nil {
			list = append(list, l.pin.shown)
		}
	}
	return list
}
