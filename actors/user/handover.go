package user

import (
	"cmp"
	"slices"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/user/internal/position"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

const (
	// claimHolds is how long a new actor waits for the socket or report it was claimed for.
	claimHolds = presence.Millis(1000)
	// resumeSettle replaces Config.Settle in a resumed session, and counts from the greetings.
	// Clients keep their previous view meanwhile, and friends may be changing homes too.
	resumeSettle = presence.Millis(10_000)
	// resumeRead is how long the first view waits for the user's and the friends' reads of their
	// friendships. After a crash, all users of the node are reading theirs.
	resumeRead = presence.Millis(30_000)
	// recoveryWait is how long after the loss of the previous home the first view waits for silent
	// friends. It is less than the minute within which a hide must reach a client's previous view.
	recoveryWait = presence.Millis(55_000)
	// offerSeconds is how long another node may take to claim the user after an Offer.
	offerSeconds = 15
)

// handoverState is a move from this home that is about to begin: the user's only connected
// device has connected to another node as well.
type handoverState struct {
	offerEnds uint32 // in seconds, which keeps extra in its size class; 0 = no move
}

func (h *handoverState) empty() bool { return h.offerEnds == 0 }

func (h *handoverState) offerEndsAt() presence.Millis { return presence.Millis(h.offerEnds) * 1000 }

// betweenHomes handles the messages about the user's home and those of friends, and reports whether m is one.
func (t *turn) betweenHomes(m actors.Message) bool {
	switch m := m.(type) {
	case *protocol.Superseded:
		t.onSuperseded(m)
	case *protocol.Claimed:
		t.onClaimed(m)
	case *protocol.HandOver:
		t.onHandOver(m)
	case *protocol.Offer:
		t.onOffer(m)
	case *protocol.Displaced:
		t.onDisplaced(m)
	case *protocol.CacheLost:
		t.onCacheLost(m)
	case *protocol.Renew:
		t.onRenew(m)
	case *protocol.LinksBroke:
		t.onLinksBroke(m)
	case *protocol.NodesUnreachable:
		t.onNodesUnreachable(m)
	case *protocol.NodesDied:
		t.onNodesDied(m)
	case *abandoned:
		t.onAbandoned(m)
	case *protocol.Fenced:
		t.handOver()
	default:
		return false
	}
	return true
}

// onClaimed takes the session number of the claim, and continues the previous session.
func (t *turn) onClaimed(m *protocol.Claimed) {
	if t.said == 0 && !t.listed || m.Session > t.session {
		t.session = m.Session
	}
	t.setName(m.User)
	t.quitAfter(t.now + claimHolds)
	if m.Socket {
		t.marks |= expected
	}
	if m.Resume != nil && t.position == nil {
		t.resume(m.Resume)
		return
	}
	t.onResync() // an actor that ran already announces its new number
}

func (t *turn) resume(c *protocol.Checkpoint) {
	t.mark(cutOff, c.CutOff)
	t.quitAfter(c.Until)
	if c.Radius != 0 {
		t.radius = min(max(c.Radius, MinRadius), t.cfg.MaxRadius)
		t.endRadiusLater()
	}
	if c.Tracked {
		t.trackInRooms()
	}
	if t.mark(recalled, c.Recalled || t.marked(listRead)); c.Carried != nil && len(c.Fixes) > 0 {
		t.marks |= recalled
		t.set.RaiseHorizon(cmp.Or(c.Horizon, t.now))
	}
	t.heard, t.still = min(c.Heard, t.now), c.Still
	carried := c.Carried != nil && len(c.Fixes) > 0 && t.more().syncing == nil
	if carried {
		t.extra.syncing = &syncing{} // the first fix must not start one
	}
	t.apply(new(t.set.Resume(new(t.context()), c)), 0)
	t.mark(restored, c.Restored || len(c.Devices) == 0)
	if t.position == nil && t.set.Leader() != nil {
		t.sync() // for the horizon of a late fix
	}
	for i := range c.Trail {
		t.noteTrail(&c.Trail[i])
	}
	switch {
	case c.Carried == nil: // an arrival may have been pending
		t.notePosition(model.Power{})
	case !c.Carried.Settled && c.Carried.Watchlist != nil: // the last report was waiting for friends' answers
		t.notePosition(c.Carried.Watchlist.Power)
	}
	if t.settling() {
		t.extra.resumed, t.extra.settleBy = c, t.now+resumeRead
	}
	if carried {
		t.takeOver(c.Carried)
	}
}

// awaitAnswers gives a resumed session time for the answers to its greetings. It keeps a later
// deadline, since friends may still be reading their friendships.
func (t *turn) awaitAnswers() {
	if t.resuming() && !t.ready {
		t.extra.settleBy = max(t.extra.settleBy, t.now+resumeSettle)
		t.wakeBy(t.extra.settleBy)
	}
}

// awaitRecovery extends the wait of a resumed view for friends who are online but have not answered,
// and reports whether it has. They may have lost their node too, and users of other nodes still see them.
func (t *turn) awaitRecovery() bool {
	x := t.extra
	if !t.resuming() || !slices.ContainsFunc(x.unanswered, t.mayBeShown) {
		return false
	}
	// For a user with a socket, the checkpoint ends one grace period after the loss of the home.
	// That of a tracking app ends later, and nobody waits for its view.
	lostAt := x.resumed.Until - millis(t.cfg.Grace)
	limit := lostAt + recoveryWait
	if x.resumed.Tracked || t.now >= limit {
		return false
	}
	x.settleBy = limit
	t.wakeBy(limit)
	return true
}

// mayBeShown reports whether the view that clients show during the resumption may contain the greeted friend.
func (t *turn) mayBeShown(g greeting) bool {
	c := t.extra.resumed
	lostInCrash := c.Restored || len(c.Devices) == 0 // such a checkpoint has no view
	return lostInCrash || contains(c.Near, g.id)
}

func (t *turn) onOffer(m *protocol.Offer) {
	answer := t.mobility(m.Device)
	t.out.Reply(m.Ask, answer)
	if answer == protocol.MoveNow && t.conns > 0 {
		t.more().offerEnds = t.second() + offerSeconds
		t.wakeBy(t.extra.offerEndsAt())
	}
}

func (t *turn) offerDue() presence.Millis { return t.extra.offerEndsAt() }

func (t *turn) expireOffer() {
	if x := t.extra; t.now >= x.offerEndsAt() {
		x.offerEnds = 0
	}
}

// closeReplaced closes the older connection of a device whose new one has taken the user away.
// If it were sent to the new home, it would replace the newer connection.
func (t *turn) closeReplaced() {
	if x := t.extra; x != nil && x.offerEnds != 0 {
		for _, conn := range t.Connections() {
			t.disconnect(conn)
		}
	}
}

// mobility says whether the user can follow a new connection of device to another node.
func (t *turn) mobility(id model.DeviceID) protocol.Mobility {
	switch {
	case slices.ContainsFunc(t.devices(), func(d device) bool { return d.Conn != 0 && d.ID != id }):
		return protocol.Stay
	case t.marked(expected), t.located && !t.ready:
		return protocol.MoveLater
	}
	return protocol.MoveNow
}

// resuming reports whether the first view of a resumed session is still incomplete.
func (s *State) resuming() bool { return s.settling() && s.extra.resumed != nil }

// wasNear reports whether f was in the view that is being resumed.
func (s *State) wasNear(f *friend) bool {
	return s.resuming() && contains(s.extra.resumed.Near, f.id())
}

// greetingsCrossed reports whether a friend in range has spoken without knowing where the
// user is, as when both change homes at once. That friend enters the view with its reply.
func (t *turn) greetingsCrossed() bool {
	if !t.cfg.Routed {
		return false
	}
	for i := range t.active {
		f := &t.active[i]
		if f.has(knows) && f.has(toldFollows) && !f.has(follows|hides) && t.to(f) <= float64(model.ExitRadius(t.radius)) {
			return true
		}
	}
	return false
}

func (t *turn) onHandOver(m *protocol.HandOver) {
	if m.Session <= t.session {
		t.out.Reply(m.Ask, (*protocol.Checkpoint)(nil))
		return
	}
	t.saveLastKnown()
	t.endPlaces()
	t.out.Reply(m.Ask, t.checkpoint())
	for i := range t.devices() {
		if d := &t.devices()[i]; m.Device != "" && d.ID == m.Device && d.Conn != 0 {
			t.disconnect(d.Conn)
		}
	}
	t.handOver()
}

func (t *turn) checkpoint() *protocol.Checkpoint {
	c := &protocol.Checkpoint{Heard: t.heard, Still: t.still, Tracked: t.marked(tracked), Lasts: t.lasts(), Until: t.quit, Radius: t.radius, Recalled: t.marked(recalled)}
	c.Restored, c.Devices, c.Horizon = t.marked(restored), t.set.Checkpoint(new(t.context())), t.friendsSince()
	if c.CutOff = t.conns > 0 || t.marked(cutOff); t.conns > 0 {
		c.Until = max(c.Until, t.now+millis(t.cfg.Grace))
	}
	if p := t.position; p != nil && !t.marked(late) { // the new home would show a late position to everybody
		fix := position.FixOf(p)
		if t.hasPrecise() && fix.Coarse() {
			c.Fixes = append(c.Fixes, model.Fix{At: t.lastPrecise(), TS: t.lastPreciseTime()})
		}
		c.Fixes = append(c.Fixes, fix)
	}
	if t.resuming() {
		c.Near = slices.Clone(t.extra.resumed.Near)
	}
	for i := range t.active {
		if f := &t.active[i]; f.has(near) {
			c.Near = append(c.Near, f.id())
		}
	}
	slices.Sort(c.Near)
	c.Trail, c.Carried = t.carriedTrail(), t.carried()
	return c
}

func (t *turn) onRenew(m *protocol.Renew) {
	if t.listed && t.now-t.heard >= m.Idle {
		t.cache(false)
	}
}
