package user

import (
	"slices"

	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// shareState is the shares that have an end time (U12).
type shareState struct {
	ends []shareEnd
}

func (s *shareState) empty() bool { return len(s.ends) == 0 }

// shareEnd is a share with an end, with one friend (or 0, everyone).
type shareEnd struct {
	friend presence.UserID
	share  model.Share
}

// onShareChanged changes how the user shares, with everyone or one friend.
func (t *turn) onShareChanged(m *protocol.ShareChanged) {
	t.mindShare(m.Share)
	if m.Friend == 0 {
		if m.Rev > t.fullRev(t.allRev) {
			t.allRev = t.keepRev(m.Rev)
			if x := t.extra; x != nil && x.syncing != nil {
				x.syncing.allRev = max(x.syncing.allRev, m.Rev)
			}
			t.replaceEnd(0, m.Share)
			t.setEnd(0, m.Share)
			t.shareWithAll(m.Share.At(t.now))
			t.verifyOld(m.Rev)
		}
		return
	}
	t.replaceEnd(m.Friend, m.Share)
	t.learn(m.Rev)
	t.changedMeanwhile(m.Friend)
	if w := t.waitingFor(m.Friend); w != nil && (w.share == nil || m.Rev > w.share.Rev) {
		w.share = m
	}
	f := t.find(m.Friend)
	if f == nil || !t.newer(m.Rev, f) {
		return
	}
	before := t.modeTo(f)
	t.spare(m.Friend, 0, f.mode(), m.Share.At(t.now))
	t.setShare(f, m.Share, m.Rev)
	t.shared(f, before)
	t.verifyOld(m.Rev)
}

func (t *turn) shareWithAll(mode presence.Mode) {
	before := make([]presence.Mode, t.online())
	for i := range t.everyone() {
		before[i] = t.modeTo(&t.active[i])
	}
	t.spare(0, 0, t.all, mode)
	t.setAll(mode)
	for i := range t.everyone() {
		t.shared(&t.active[i], before[i])
	}
	t.mingle()
	if t.listed {
		e := t.entry(false)
		e.Urgent = true
		protocol.Cache(t.out, e)
	}
}

// shared does what a change of our share with f brings.
func (t *turn) shared(f *friend, before presence.Mode) {
	after := t.modeTo(f)
	if after == before {
		if after == presence.None && t.marked(limited) {
			t.owe(f, met) // only the share may have changed
		}
		return
	}
	t.lookAtAll()
	why := asked
	if before == presence.None {
		why |= asking // they may have stopped telling us
	}
	t.owe(f, why)
	t.look(f, false)
}

// setShare notes how we share with f.
func (t *turn) setShare(f *friend, share model.Share, rev uint64) {
	f.rev = t.keepRev(rev)
	f.setMode(share.At(t.now))
	t.setEnd(f.id(), share)
}

// setEnd notes when a share ends, instead of what was noted before.
func (t *turn) setEnd(id presence.UserID, share model.Share) {
	t.endShare(id)
	if share.Until > t.now {
		x := t.more()
		x.ends = append(x.ends, shareEnd{friend: id, share: share})
		t.wakeBy(share.Until)
	}
}

// endShare forgets the end of a share.
func (t *turn) endShare(id presence.UserID) {
	if x := t.extra; x != nil {
		x.ends = slices.DeleteFunc(x.ends, func(e shareEnd) bool { return e.friend == id })
	}
}

func (t *turn) sharesDue() (next presence.Millis) {
	for _, end := range t.extra.ends {
		next = sooner(next, end.share.Until)
	}
	return next
}

// endShares does what the shares that end now bring (U12).
func (t *turn) endShares() {
	for _, end := range slices.Clone(t.extra.ends) {
		if t.now < end.share.Until {
			continue
		}
		t.endShare(end.friend)
		if end.friend == 0 {
			t.shareWithAll(end.share.Then)
		} else if f := t.find(end.friend); f != nil {
			before := t.modeTo(f)
			t.spare(end.friend, 0, f.mode(), end.share.Then)
			f.setMode(end.share.Then)
			t.shared(f, before)
		}
	}
	t.slim()
}

// onFriendChanged adds or drops a friend.
func (t *turn) onFriendChanged(m *protocol.FriendChanged) {
	t.onEstranged(&protocol.Estranged{})
	id := m.Friendship.Friend
	if m.Friends {
		t.addNewcomer(&m.Friendship)
		t.leadChanged = true // a save that overtook this message has counted the friendship as old
		t.replaceEnd(id, m.Friendship.Mine)
		t.mindShare(m.Friendship.Mine)
	}
	t.learn(m.Friendship.Rev)
	t.changedMeanwhile(id)
	if w := t.waitingFor(id); w != nil && (w.change == nil || m.Friendship.Rev > w.change.Friendship.Rev) {
		w.change = m
	}
	f := t.find(id)
	switch {
	case f == nil && m.Friends && (t.located || t.ready || t.waitingFor(id) != nil):
		if w := t.await(id); w != nil && w.change == nil {
			w.change = m
		}
	case f == nil || !t.newer(m.Friendship.Rev, f):
	case !m.Friends:
		t.drop(f, m.Reason)
		t.verifyOld(m.Friendship.Rev)
	default:
		before := t.modeTo(f)
		t.setShare(f, m.Friendship.Mine, m.Friendship.Rev)
		t.shared(f, before)
		t.verifyOld(m.Friendship.Rev)
	}
}

// onNoticed passes a notice on to every connection.
func (t *turn) onNoticed(m *protocol.Noticed) {
	if m.Notice.Kind == model.Changed { // perhaps a share, or a block
		t.reviewRooms()
	}
	notice := m.Notice
	if notice.Alert != nil {
		notice.Alert = t.withNewerDot(notice.Alert)
	}
	t.notifyAll(notice)
}

func (t *turn) notifyAll(n model.Notice) {
	for i := range t.devices() {
		if conn := t.devices()[i].Conn; conn != 0 {
			protocol.Notify(t.out, conn, n)
		}
	}
}
