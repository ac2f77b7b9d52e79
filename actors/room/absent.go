package room

import (
	"cmp"
	"maps"
	"slices"

	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/domain/roompos"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// maxListed is store.MaxListed: a reading of this many members may lack others.
const maxListed = 2 * model.MaxCapacity

// absentees are the people who belong to the room but are not peers (R10). The store decides
// what is shown of them. Readings are numbered, because one that began before a change may miss it.
type absentees struct {
	away              []*model.RoomMember
	readings, applied uint64                      // the latest that began, and that was applied
	changed           map[presence.UserID]uint64  // the value of readings at a member's last change
	fresh             map[presence.UserID]bool    // members whose position may not be stored yet
	owed              map[presence.UserID]viewers // the viewers still waiting for a member's doubtful position
	reread            bool                        // another reading is needed
	rereadAt          presence.Millis             // when one will be; 0 = never
	expiresAt         presence.Millis             // expireAbsent has nothing to do before; 0 = never
}

type viewers map[presence.UserID]bool

func put[V any](m *map[presence.UserID]V, user presence.UserID, value V) {
	if *m == nil {
		*m = map[presence.UserID]V{}
	}
	(*m)[user] = value
}

func (a *absentees) find(user presence.UserID) int {
	return slices.IndexFunc(a.away, func(m *model.RoomMember) bool { return m.User == user })
}

func (a *absentees) noteChange(user presence.UserID) { put(&a.changed, user, a.readings) }

// expireBy has expireAbsent run at this time, unless it is 0.
func (a *absentees) expireBy(at presence.Millis) {
	if at != 0 {
		a.expiresAt = min(cmp.Or(a.expiresAt, at), at)
	}
}

// release drops what is known of a member whose stored position is no longer shown.
func (a *absentees) release(user presence.UserID) {
	delete(a.fresh, user)
	delete(a.owed, user)
}

// stored returns the entries of the absent, and those that peers are still shown by.
func (s *State) stored() []*model.RoomMember {
	all := slices.Clone(s.away)
	for _, p := range s.peers {
		if p.kept != nil {
			all = append(all, p.kept)
		}
	}
	return all
}

func storedPair(m *model.RoomMember) roompos.Pair {
	return roompos.Pair{Exact: m.Exact, Area: m.Area}
}

// withoutPosition returns m as it is listed when its position cannot be confirmed.
func withoutPosition(m *model.RoomMember) *model.RoomMember {
	return &model.RoomMember{Stay: m.Stay}
}

// doubtful reports whether the position of m must be read again before it is shown to anybody else.
func (t *turn) doubtful(m *model.RoomMember) bool {
	_, changed := t.changed[m.User]
	return changed || m.Until != 0 && t.now >= m.Until
}

// readMembers starts a reading of those who have changed or are entering, now or after the current one.
func (t *turn) readMembers() {
	if t.reread = true; !t.suspended {
		t.read(protocol.ReadMembers)
	}
}

// beginReading returns the request for a reading. Each covers the members who have changed, and
// what entering peers may see.
func (t *turn) beginReading(what protocol.Wish) *protocol.RoomWish {
	t.readings++
	w := &protocol.RoomWish{What: what, Members: slices.Sorted(maps.Keys(t.changed))}
	if t.reread = false; t.room == nil || !t.room.Keep {
		return w
	}
	for _, p := range t.peers {
		switch {
		case p.entering && t.applied <= p.arrived:
			w.Viewers = append(w.Viewers, p.stay.User)
		case !p.entering && p.kept == nil && what == protocol.ReadRoster:
			put(&w.Visits, p.stay.User, p.stay.Visit)
		}
	}
	return w
}

func (t *turn) onWithdrawn(m *protocol.Withdrawn) {
	t.noteChange(m.User)
	delete(t.fresh, m.User)
	if p := t.by[m.User]; p == nil || p.entering || p.kept != nil {
		t.readMembers()
	}
}

// expireAbsent reads a position again after a share has ended, and sends the delayed states.
func (t *turn) expireAbsent() {
	if t.expiresAt == 0 || t.now < t.expiresAt {
		return
	}
	t.expiresAt = 0
	due := t.rereadAt != 0 && t.now >= t.rereadAt
	if due {
		t.rereadAt = 0
	}
	t.expireBy(t.rereadAt)
	for _, m := range t.stored() {
		if m.Until > t.now {
			t.expireBy(m.Until)
		} else if m.Until != 0 {
			t.noteChange(m.User)
			due = true
		}
	}
	if due {
		t.readMembers()
	}
	for _, p := range t.peers {
		t.sendRefresh(p)
	}
}

// onMembers applies the reading with this number.
func (t *turn) onMembers(answer *protocol.Consulted, reading uint64) {
	maps.DeleteFunc(t.changed, func(_ presence.UserID, at uint64) bool { return at < reading })
	unread := make(map[presence.UserID]int, len(t.away))
	for i, m := range t.away {
		unread[m.User] = i
	}
	read := make(map[presence.UserID]bool, len(answer.Members))
	for _, m := range answer.Members {
		read[m.User] = true
		_, outdated := t.changed[m.User]
		i, listed := unread[m.User]
		switch p := t.by[m.User]; {
		case outdated:
		case listed:
			t.confirmStored(t.away[i], &m)
		case p != nil && !p.entering:
			if p.kept != nil {
				t.confirmStored(p.kept, &m)
			}
		case p != nil || !m.Here || t.applied == 0: // otherwise they are about to enter
			t.away = append(t.away, &m)
			t.expireBy(m.Until)
			t.tellAbsent(nil, &m)
		}
	}
	for _, m := range t.stored() {
		if _, outdated := t.changed[m.User]; !outdated && !read[m.User] {
			t.onUnread(m, answer)
		}
	}
	t.applied = reading
	for _, p := range slices.Clone(t.peers) {
		if p.admitted && !p.reading && !p.again {
			t.tryEnter(p)
		}
	}
}

// onUnread handles an entry that a reading lacks.
func (t *turn) onUnread(m *model.RoomMember, answer *protocol.Consulted) {
	named := slices.Contains(answer.Wish.Members, m.User)
	if !named && answer.Wish.What == protocol.ReadMembers {
		return
	}
	switch i := t.find(m.User); {
	case i < 0:
		t.replaceStored(m, withoutPosition(m))
	case named || len(answer.Members) < maxListed:
		t.dropAbsent(i, presence.WhyLeft)
	default: // still a member, but beyond the list: a later withdrawal would reach nobody
		t.replaceStored(m, withoutPosition(m))
		t.away = slices.Delete(t.away, i, i+1)
	}
}

// confirmStored takes in what the store has of a member. The last position of a peer who has just
// gone may still be in another node's queue, so an older one is read once more before it counts.
func (t *turn) confirmStored(was, is *model.RoomMember) {
	loses := func(p *peer) bool { return withdraws(p.seesAbsent(was), p.seesAbsent(is)) }
	unsaved := t.fresh[was.User] && storedPair(was).NewerThan(storedPair(is)) && !slices.ContainsFunc(t.peers, loses)
	if delete(t.fresh, was.User); !unsaved {
		t.replaceStored(was, is)
		return
	}
	t.noteChange(was.User)
	t.rereadAt = t.now + millis(t.cfg.Retry)
	t.expireBy(t.rereadAt)
}

// replaceStored overwrites an entry of stored, and tells the peers who see a difference.
func (t *turn) replaceStored(entry, is *model.RoomMember) {
	t.expireBy(is.Until)
	if p := t.by[entry.User]; p != nil && p.kept == entry {
		t.retell(p, func() { *entry = *is })
		return
	}
	was := *entry
	*entry = *is
	t.tellAbsent(&was, entry)
}

// membersFailed stops showing the positions that the store should have confirmed.
func (t *turn) membersFailed() {
	if !t.room.Keep {
		return
	}
	if t.reread = true; t.suspended {
		return
	}
	for _, m := range t.stored() {
		if t.doubtful(m) {
			t.noteChange(m.User)
			t.replaceStored(m, withoutPosition(m))
		}
	}
}

// dropAbsent tells everybody that t.away[i] has left for good, unless i is negative.
func (t *turn) dropAbsent(i int, why presence.Why) {
	if i >= 0 {
		t.v++
		t.tellAll(&model.RoomNews{Event: model.PeerLeft, V: t.v, User: t.away[i].Public, Why: why})
		t.appLeft(&t.away[i].Stay, why, true)
		t.release(t.away[i].User)
		t.away = slices.Delete(t.away, i, i+1)
	}
}
