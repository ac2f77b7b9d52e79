package user

import (
	"slices"

	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/domain/revision"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// current reports whether the friend table is complete, and no read is pending that could change it.
func (s *State) current() bool {
	x := s.extra
	return s.ready && (x == nil || !x.readPending() && x.listReads == 0)
}

// carried returns what spares the next home all reads, or nil.
func (t *turn) carried() *protocol.Carried {
	// A home of release 0.12 cannot continue from coarse fixes alone.
	if !t.current() || t.onlyCoarse() {
		return nil
	}
	c := &protocol.Carried{
		All: t.shareOf(0, t.all), AllRev: t.fullRev(t.allRev), AsOf: uint32(t.asOf), Latest: t.asOf,
		Looked: t.lookedAt(), Settled: !t.settling(), Lifts: t.carriedLifts(),
		Friends: make([]protocol.CarriedFriend, 0, t.online()),
	}
	if k := t.last; k != nil && k.loaded {
		c.Audience = k.audience.Clone()
	}
	if a := t.watching(); a != nil {
		c.Watchlist = a.Clone()
		c.Watchlist.AsOf = t.asOf
	}
	if d := t.meets(); d != nil {
		c.Meeting = &protocol.CarriedMeeting{Meeting: d.Meeting, Last: d.last, From: d.from, LastAt: d.lastAt, Since: d.since, Placed: d.placed}
	}
	if a := t.area; a != nil {
		c.Area = &protocol.CarriedArea{
			Places: slices.Clone(a.where.Places), Dwell: a.where.Dwell(), Shown: a.shown, Coarse: a.coarse, Heard: a.heard,
			Stray: a.stray, Next: a.next, Unsaved: a.unsaved | a.saving, On: a.on,
		}
	}
	for i := range t.everyone() {
		c.Friends = append(c.Friends, t.carriedFriend(&t.active[i]))
	}
	return c
}

// resumeWaits completes the pending crossings of a list from the store, which has no Fence.Wait.
func (t *turn) resumeWaits(w *model.Watchlist) {
	for i := range w.Fences {
		f := &w.Fences[i]
		switch {
		case f.Pending == 0 || f.Side == model.UnknownSide:
			f.Pending, f.Due, f.Wait = 0, 0, 0
		case f.Wait == 0:
			if f.Side == model.Outside && f.SavedDue == 0 {
				f.Due = f.Pending + t.usualWait(f)
			} else if f.Due == 0 {
				f.Due = f.Pending + strayFactor*t.usualWait(f)
			}
			f.Wait, f.Due = f.Due-f.Pending, max(f.Due, t.resumeAt())
		}
	}
}

func (t *turn) carriedFriend(f *friend) protocol.CarriedFriend {
	c := protocol.CarriedFriend{User: f.id(), Node: f.node, Share: t.shareOf(f.id(), f.mode()), Rev: f.rev, GraceEnds: t.graceEndFor(f.id())}
	if f.has(spoke) {
		c.Version = model.Version(f.versionHigh)<<32 | model.Version(f.versionLow)
	}
	if f.has(near) {
		shown := f.slot.shown.Copy()
		shown.Born = 0
		c.Near = &protocol.CarriedNear{
			At: f.at, Shown: shown, Heard: f.slot.heard, Exit: f.exit,
			Follows: f.has(follows), Hides: f.has(hides), Fades: f.has(fades), Jumped: f.has(jumped), Unseen: f.has(unseen),
		}
	}
	return c
}

// shareOf is the share with a friend (0 = everyone) whose present mode is given, with its end.
func (s *State) shareOf(id presence.UserID, mode presence.Mode) model.Share {
	if s.extra != nil {
		if i := slices.IndexFunc(s.extra.ends, func(e shareEnd) bool { return e.friend == id }); i >= 0 {
			return s.extra.ends[i].share
		}
	}
	return model.Share{Mode: mode}
}

// takeOver continues with the friend table of the previous home, and greets everybody in it.
// The user is located and has no friends yet.
func (t *turn) takeOver(c *protocol.Carried) {
	x := t.extra
	x.syncing = nil
	asOf := c.Latest
	t.learn(asOf)
	t.allRev, t.looked = t.keepRev(c.AllRev), uint32(c.Looked/1000)
	t.all = c.All.At(t.now)
	t.setEnd(0, c.All)
	if a := c.Area; a != nil {
		t.area = &area{where: model.ResumeWhereabouts(slices.Clone(a.Places), a.Dwell), shown: a.Shown, coarse: a.Coarse, heard: a.Heard, stray: a.Stray, next: a.Next, unsaved: a.Unsaved, on: a.On}
	}
	if a := t.area; a != nil && a.shown != nil {
		a.taken = a.shown.TS
	}
	t.loadLifts(&protocol.FriendsLoaded{All: c.All, Lifts: c.Lifts})
	if m := c.Meeting; m != nil && m.Until > t.now && t.cfg.Strangers != nil {
		t.goMeeting(m.Meeting)
		d := t.meets()
		d.last, d.from, d.lastAt, d.since, d.placed = m.Last, m.From, m.LastAt, m.Since, m.Placed
	}
	t.active = make([]friend, 0, len(c.Friends))
	for i := range c.Friends {
		t.takeFriend(&c.Friends[i], asOf)
	}
	t.read = t.keepRev(revision.Full(commonRev(c.Friends), asOf))
	t.enlist()
	t.ready = true
	t.lookAtAll()
	if c.Settled {
		x.settleBy, x.resumed = 0, nil
	}
	t.lookAgain(false)
	for i := range t.active {
		t.greet(&t.active[i])
	}
	t.mingle()
	t.resumeAudience(c.Audience)
	t.watch(c.Watchlist)
	t.marks |= listRead
	t.repack = true
	t.rearm()
	t.settle()
}

// commonRev returns the Rev that most friends have, if there is one: State.read of the
// previous home. Any of their Revs is safe in its place. (Boyer and Moore's majority vote.)
func commonRev(friends []protocol.CarriedFriend) (rev uint32) {
	lead := 0
	for i := range friends {
		if lead == 0 {
			rev = friends[i].Rev
		}
		if friends[i].Rev == rev {
			lead++
		} else {
			lead--
		}
	}
	return rev
}

func (t *turn) takeFriend(c *protocol.CarriedFriend, asOf uint64) {
	f, _ := t.add(c.User)
	f.node = c.Node
	t.setShare(f, c.Share, revision.Full(c.Rev, asOf))
	if c.Version != 0 {
		f.supersedes(c.Version)
	}
	if c.GraceEnds != 0 {
		t.endGraceAt(c.User, c.GraceEnds)
	}
	n := c.Near
	if n == nil || n.Shown == nil {
		return
	}
	f.at, f.exit, f.slot = n.At, n.Exit, slot{shown: n.Shown, heard: n.Heard}
	f.put(knows|ranged|near, true)
	f.put(follows, n.Follows)
	f.put(hides, n.Hides)
	f.put(fades, n.Fades)
	f.put(jumped, n.Jumped)
	f.put(unseen, n.Unseen)
	f.put(blurred, n.Shown.At != n.At)
}
