package user

import (
	"slices"

	"github.com/kith-nearby/kith/actors/user/internal/position"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// announceAfter is how long a user may be here without a position before the
// store is asked for no more than the public id, so that the location cache knows
// their home. Most report at once, and then the friends come with it.
const announceAfter = presence.Millis(1000)

// entryState is what a user without a position needs for an entry in the location cache.
type entryState struct {
	announceAt presence.Millis   // when to read the user's public id, if it is not known by then
	name       presence.PublicID // the public id, until the first position holds it
	readAsOf   uint64            // of the last read of the friendships, while none was for finding friends
}

func (e *entryState) empty() bool { return e.announceAt == 0 && e.name == "" && e.readAsOf == 0 }

// unseenFriends returns m without the friendships that a read before the first position has seen. The
// store learns of that read only with the first report, and may answer this one before that.
func (e *entryState) unseenFriends(m *protocol.FriendsLoaded) *protocol.FriendsLoaded {
	if e.readAsOf == 0 {
		return m
	}
	unseen := *m
	unseen.Friends = slices.DeleteFunc(slices.Clone(m.Friends), func(f model.Friendship) bool { return f.Rev <= e.readAsOf })
	return &unseen
}

// public is the user's public id, "" while it is not known.
func (s *State) public() presence.PublicID {
	switch {
	case s.position != nil:
		return s.position.User
	case s.extra != nil:
		return s.extra.name
	}
	return ""
}

// announce makes sure that a user who does not say where they are is in the
// location cache too, and is told of an opt-in to strangers.
func (t *turn) announce() {
	if t.located || (!t.cfg.Cached || t.listed) && (t.cfg.Strangers == nil || t.marked(listRead)) {
		return
	}
	x := t.more()
	if x.announceAt == 0 && x.syncing == nil && !x.unread {
		x.announceAt = t.now + announceAfter
		t.wakeBy(x.announceAt)
	}
}

func (t *turn) announceDue() presence.Millis { return t.extra.announceAt }

// announceNow reads the friendships for the public id, if it is time.
func (t *turn) announceNow() {
	if x := t.extra; x.announceAt != 0 && t.now >= x.announceAt {
		x.announceAt = 0
		t.sync()
	}
}

// enlist writes the user's first entry, or writes it before friends are looked
// for: put, then read, so that of two who do so at once one finds the other.
func (t *turn) enlist() {
	if t.cfg.Cached {
		t.listed = true
		t.cache(true)
	}
}

// refresh writes the entry after a report.
func (t *turn) refresh() {
	t.settleAmong()
	if t.listed {
		t.cache(false)
	}
}

func (t *turn) cache(first bool) { protocol.Cache(t.out, t.entry(first)) }

// entry says at which node the user is, and where, no closer than everybody may know:
// it is shown to nobody, but a Redis may keep it on a disk.
func (t *turn) entry(first bool) *model.Entry {
	e := &model.Entry{User: t.public(), Session: t.session, Lasts: t.lasts(), First: first}
	if p := t.position; p != nil && t.cachesPosition() {
		e.At, e.TS, e.Accuracy, e.Located = p.At, p.TS, p.Accuracy, true
		if t.meets() != nil {
			e.At, e.Accuracy = t.cfg.Strangers.Snap(p.At), presence.Unset()
		} else if t.modeToAll() == presence.Area {
			e.At, e.Accuracy = presence.AreaGrid.Snap(p.At), presence.Unset()
		}
		if t.still {
			e.Rested = t.heard
		}
	}
	if t.cfg.Routed {
		if t.radius != t.cfg.Radius {
			e.Radius = t.radius
		}
		if t.marked(tracked) && t.quit > t.now {
			e.Until = t.quit
		}
	}
	return e
}

// cachesPosition reports whether the entry may hold the position. Renewing an entry must
// not keep a stale position in Redis.
func (t *turn) cachesPosition() bool {
	stale := t.cfg.Routed && t.now >= model.StaleAt(t.heard, millis(t.cfg.StaleAfter), t.lasts())
	return t.modeToAll() != presence.None && !t.id.Guest() && !stale && !t.marked(late)
}

// delist takes the entry back.
func (t *turn) delist() {
	if t.listed || t.cfg.Routed && t.public() != "" { // the claim wrote one
		protocol.Uncache(t.out, &model.Entry{User: t.public(), Session: t.session})
	}
}

// onSuperseded hands the user over to a later session elsewhere: that has the
// entry now, and tells friends whatever there is to tell.
func (t *turn) onSuperseded(m *protocol.Superseded) {
	if m.Session <= t.session { // it was meant for one that has ended
		return
	}
	if t.cfg.Routed {
		t.out.Call(protocol.Park{User: t.id, Checkpoint: t.checkpoint()})
		t.forwardPosition(m.Session)
	}
	t.said++
	displaced := &protocol.Displaced{From: t.id, Version: model.Version(t.session) + model.Version(t.said)}
	for i := range t.everyone() {
		t.sendToHomes(&t.active[i], displaced)
	}
	t.closeReplaced()
	t.handOver()
}

// foreignSocket is the connection of a forwarded position. Unlike HTTP, it does not prolong the session.
const foreignSocket = model.FirstWaiter - 1

// forwardPosition gives a later session the position that it may have missed. In a partition,
// both sessions get reports, and the one that survives need not have had the last.
func (t *turn) forwardPosition(later model.Session) {
	leader := t.set.Leader()
	// Any other position has come from the store, or is not where the device is now.
	reported := leader != nil && t.position != nil && !t.marked(restored|late) && !t.set.Recalled() && !t.set.Superseded()
	if began := presence.Millis(later / 1000); reported && t.heard > began {
		b := &model.Batch{User: t.id, Device: leader.ID, Conn: foreignSocket, Fixes: []model.Fix{position.FixOf(t.position)}, Received: presence.Micros(t.now) * 1000}
		t.out.Call(protocol.Forward{User: t.id, Report: NewReport(b)})
	}
}

// onCacheLost writes the entry again. A lookup since the loss may have missed friends.
func (t *turn) onCacheLost(m *protocol.CacheLost) {
	if !t.listed {
		return
	}
	t.cache(true)
	switch x := t.extra; {
	case !t.located && !t.ready:
	case x != nil && x.syncing != nil && x.syncing.sought == nil:
		x.syncing.doubted = true
	case x != nil && x.unread: // it may have been waiting for the cache, with ever longer pauses
		x.retryAt, x.partials = t.now, 0
		t.retryStore()
	case t.lookedAt() >= m.Since:
		t.sync()
	}
}

// second is the time for State.looked, rounded up.
func (t *turn) second() uint32 { return uint32(t.now/1000) + 1 }

func (s *State) lookedAt() presence.Millis { return presence.Millis(s.looked) * 1000 }

// handOver ends the session without a word to friends, and sends clients to
// wherever the user's home is now.
func (t *turn) handOver() {
	t.leaveCell(true)
	for _, conn := range t.Connections() {
		protocol.Close(t.out, conn, model.Moved)
	}
	t.out.Stop()
}

// locate asks who of friends is online.
func (t *turn) locate(friends []model.Friendship) {
	ids := make([]presence.UserID, len(friends))
	for i := range friends {
		ids[i] = friends[i].Friend
	}
	if !t.cfg.Cached {
		protocol.Locate(t.out, ids)
		return
	}
	names := make([]presence.PublicID, len(friends))
	for i := range friends {
		names[i] = friends[i].Public
	}
	protocol.LocateNamed(t.out, ids, names)
}
