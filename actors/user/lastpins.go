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

// commitDelay is how long a read waits for a write that a friend's node may have just begun.
const commitDelay = presence.Millis(100)

// lateDelay is the same for a late position, which more of a backlog may follow.
const lateDelay = presence.Millis(1000)

// shortestCheck bounds how often an open view checks for changes of shares, if Grace is short.
const shortestCheck = presence.Millis(2000)

// lastPins are the last known positions in a far view (U24). One is shown while its friend
// is neither in the near view nor has a live pin.
type lastPins struct {
	byFriend map[presence.UserID]*lastPin
	reading  *protocol.ReadLastKnown // under way; nil = none, or its answer will be outdated
	readAt   presence.Millis         // 0 = not planned
	held     presence.Millis         // when the last answered read was requested; 0 = byFriend may be incomplete
	late     presence.Millis         // when the store will have the last late position of a friend
	awaited  bool                    // the next full list waits for a read

	// withdrawn has the friends whose last known position is withdrawn, until a read returns one. Their
	// pin may still be live, so only the store knows whether it may stay afterwards.
	withdrawn []presence.UserID
}

type lastPin struct {
	model.Sighting
	offline *presence.Position // Position, with that state
	pin     pin
}

// readLastPins plans a read.
func (t *turn) readLastPins(v *farView, after presence.Millis) {
	if l := &v.last; l.readAt == 0 || l.readAt > t.now+after {
		l.readAt = t.now + after
	}
}

// rereadLastPins follows a position that was stale on arrival. Only the store knows whether the user may see it.
func (t *turn) rereadLastPins(v *farView) {
	v.last.late = t.now + lateDelay
	t.readLastPins(v, lateDelay)
}

// awaitLastPins makes the next full list wait for a read. Call it before the client joins.
func (t *turn) awaitLastPins(v *farView, after presence.Millis) {
	if t.last == nil {
		return
	}
	if len(v.joining)+len(v.asks) == 0 {
		v.settleBy = t.now + farSettle
	}
	if v.last.awaited = true; v.last.reading == nil {
		t.readLastPins(v, after)
	}
}

// keepPin turns a pin that was live into a last known position. The store may not have it yet.
func (t *turn) keepPin(v *farView, id presence.UserID, p *pin) {
	hides := p.fadesAt != 0
	switch {
	case t.last == nil:
	case p.live != nil && (hides || slices.Contains(v.last.withdrawn, id)):
		t.withdrawLastPin(v, id)
		v.last.reading, v.last.held = nil, 0
		t.readLastPins(v, commitDelay)
	case p.live != nil:
		v.setLastPin(model.Sighting{Friend: id, Position: p.live, Heard: min(p.liveHeard, t.now)})
	case p.awaited: // the friend has left or hidden instead of replying
		v.last.reading, v.last.held, v.last.awaited = nil, 0, true
		t.readLastPins(v, commitDelay)
	}
	p.live = nil
}

func (v *farView) setLastPin(s model.Sighting) {
	l := v.last.byFriend[s.Friend]
	if l == nil {
		l = new(lastPin)
		v.last.byFriend[s.Friend] = l
	}
	if was, is := l.Position, s.Position; was != nil && was.At == is.At && was.TS == is.TS && was.Precision == is.Precision && was.Coarse() == is.Coarse() {
		if l.Sighting = s; was.State == is.State {
			l.Position = was
		}
		return
	}
	l.Sighting, l.offline = s, s.Position.Copy()
	l.offline.State, l.offline.Born = presence.Offline, 0
}

// dropLastPin removes the last known position of a former friend.
func (s *State) dropLastPin(id presence.UserID, reason model.Reason) {
	if s.extra == nil || s.extra.far == nil {
		return
	}
	if v := s.extra.far; v.last.byFriend[id] != nil {
		v.hide(&v.last.byFriend[id].pin, reason)
		delete(v.last.byFriend, id)
	}
}

// withdrawLastPin removes a friend's last known position, and keeps a live pin from becoming one.
func (t *turn) withdrawLastPin(v *farView, id presence.UserID) {
	if !slices.Contains(v.last.withdrawn, id) {
		v.last.withdrawn = append(v.last.withdrawn, id)
	}
	t.dropLastPin(id, model.Left)
}

// onLastKnownRead takes in the stored positions. One that this view has seen live stays if
// it is newer, as after a crash of the friend's node, unless the stored one is coarser.
func (t *turn) onLastKnownRead(request *protocol.ReadLastKnown, m *actors.Result) {
	if t.extra == nil || t.extra.far == nil || t.extra.far.last.reading != request {
		return
	}
	v := t.extra.far
	v.last.reading, v.last.awaited = nil, false
	if m.Err != nil {
		t.readLastPins(v, 5*millis(t.cfg.Retry))
		return
	}
	// A friend who is offline has no actor to announce a hide, which must still take effect within Grace.
	t.readLastPins(v, min(subscriptionRenewal, max(millis(t.cfg.Grace), shortestCheck)))
	if v.last.held = request.Since + millis(t.cfg.LastKnown); v.last.held < v.last.late {
		t.readLastPins(v, lateDelay)
	}
	for _, s := range m.Value.([]model.Sighting) {
		if withheld := s.Position == nil; withheld { // this view may have missed the Withdrawn
			t.withdrawLastPin(v, s.Friend)
			continue
		}
		v.last.withdrawn = slices.DeleteFunc(v.last.withdrawn, func(id presence.UserID) bool { return id == s.Friend })
		if s.Hides {
			v.last.withdrawn = append(v.last.withdrawn, s.Friend)
		}
		if l := v.last.byFriend[s.Friend]; l == nil || l.Position.TS <= s.Position.TS || l.Position.Precision < s.Position.Precision {
			v.setLastPin(s)
		} else {
			l.Hides = s.Hides
		}
	}
}

// heldFriends returns the friends whose change of a share can outdate the view, in order.
func (v *farView) heldFriends() []presence.UserID {
	ids := slices.Concat(slices.Collect(maps.Keys(v.last.byFriend)), slices.Collect(maps.Keys(v.pins)), v.last.withdrawn)
	slices.Sort(ids)
	return slices.Compact(ids)
}

// reviewLastPins updates what m can have changed. The live pins are up to date.
func (t *turn) reviewLastPins(v *farView, m actors.Message) {
	outdated, only := t.audienceChanged, presence.UserID(0)
	switch m := m.(type) {
	case *protocol.Told:
		only = m.From
	case *protocol.Hello:
		only = m.Told.From
	case *protocol.Subscribed:
		only = m.From
	case *protocol.FriendChanged:
		if !m.Friends {
			t.dropLastPin(m.Friendship.Friend, m.Reason)
			outdated = true
		}
	case *protocol.Withdrawn:
		if m.User != t.id {
			t.withdrawLastPin(v, m.User)
			outdated = true
		}
	case *protocol.FriendsLoaded:
		for _, id := range slices.Sorted(maps.Keys(v.last.byFriend)) {
			if m.Err == nil && rowOf(m, id) == nil {
				t.dropLastPin(id, model.Left)
			}
		}
		outdated = true
	}
	if outdated {
		v.last.reading, v.last.held = nil, 0
		t.readLastPins(v, commitDelay)
	}
	switch {
	case !t.ready || !t.last.loaded:
	case only != 0 && !outdated:
		t.placeLastPin(v, only)
	default:
		for _, id := range slices.Sorted(maps.Keys(v.last.byFriend)) {
			t.placeLastPin(v, id)
		}
	}
	if l := &v.last; l.reading == nil && l.readAt != 0 && t.now >= l.readAt {
		l.reading, l.readAt = &protocol.ReadLastKnown{Viewer: t.id, Since: t.now - millis(t.cfg.LastKnown)}, 0
		if l.held != 0 && l.held >= l.late {
			l.reading.Held = &protocol.HeldPositions{Read: l.held, Friends: v.heldFriends()}
		}
		t.out.Call(l.reading)
	} else if l.reading == nil {
		t.wakeBy(l.readAt)
	}
}

func (t *turn) placeLastPin(v *farView, id presence.UserID) {
	l := v.last.byFriend[id]
	if l == nil {
		return
	}
	f, p, from := t.find(id), v.pins[id], t.at
	switch expires := l.Heard + millis(t.cfg.LastKnown); {
	case t.cfg.Mutual && t.last.audience.Mode(id) == presence.None:
		t.dropLastPin(id, model.Hidden)
	case l.Hides && t.now >= l.Lingers:
		t.dropLastPin(id, model.Left)
	case t.now >= expires:
		t.dropLastPin(id, model.Silent)
	case f != nil && f.has(near), p != nil && p.live != nil:
		v.hide(&l.pin, model.Away)
	case t.now < l.Lingers && l.pin.shown.Position != l.offline:
		// A friend who had disconnected instead would still be live, in one list or the other.
		if !t.located || !t.clearlyWithin(t.radius, l.Position, geo.Distance(t.at, l.Position.At)) {
			l.pin.position = l.Position
			v.show(&l.pin, from)
		} else {
			v.hide(&l.pin, model.Away)
		}
		t.wakeBy(l.Lingers)
	default:
		l.pin.position = l.offline
		v.show(&l.pin, from)
		t.wakeBy(expires)
	}
	if l.Hides && t.now < l.Lingers {
		t.wakeBy(l.Lingers)
	}
}

// joinReplacements turns the removal of one kind of pin and the arrival of the other kind
// into one update.
func (v *farView) joinReplacements() {
	c := &v.change
	c.Gone = slices.DeleteFunc(c.Gone, func(g model.Gone) bool {
		i := slices.IndexFunc(c.Near, func(n model.Near) bool { return n.Position.User == g.User })
		if i >= 0 {
			c.Near[i].Entered = false
		}
		return i >= 0
	})
}
