package user

import (
	"cmp"
	"slices"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

const (
	// longestUnsaved bounds how long a report waits for the store, and so what a crash loses.
	longestUnsaved = presence.Millis(5 * 60_000)
	// visibleMove is the distance in metres from the stored position at which a friend would notice its loss.
	visibleMove = 50
	// maxShareChanges is the number of changes after which all friendships are read again.
	// That removes former friends from the audience.
	maxShareChanges = 256
)

// lastKnown decides what the store keeps of the user's position for each friend (U24).
// It exists only with Config.LastKnown.
type lastKnown struct {
	audience model.Audience
	loaded   bool
	areas    bool            // somebody has `area`
	nextEnd  presence.Millis // of a share; 0 = none
	changes  uint16          // since the audience was read

	// What friends were last allowed to see under the present audience, by mode.
	shared [presence.None]shared
	saveAt presence.Millis // 0 = the store has it
	urgent bool            // the next position is saved at once
	stored geo.Point       // the exact position that was saved last

	cell      *presence.Position // the area that was made last…
	cellSince presence.Millis    // …and when
}

type shared struct {
	position            *presence.Position // nil = nothing
	taken, heard, stale presence.Millis
	asOf                uint64 // of the audience while the position was live; later friends get nothing
}

// keepLastKnown ends every turn of a user who has t.last. It reports whether the audience
// has changed.
func (t *turn) keepLastKnown(m actors.Message) (changed bool) {
	k := t.last
	if next := t.nextAudience(m); next != nil {
		changed = t.setAudience(next)
	}
	if !k.loaded {
		return changed
	}
	t.noteShared()
	now := k.urgent || t.now >= k.saveAt
	switch m.(type) {
	case *protocol.Detach:
		now = now || t.conns == 0
	case *protocol.SaveLastKnown:
		now = true
	}
	if now {
		t.saveLastKnown()
	}
	t.wakeBy(k.saveAt)
	t.wakeBy(k.nextEnd)
	return changed
}

// nextAudience returns a copy of the audience with m applied, or nil if that cannot differ.
func (t *turn) nextAudience(m actors.Message) (next *model.Audience) {
	k := t.last
	switch m := m.(type) {
	case *protocol.ShareChanged:
		next = t.changeAudience(m.Friend, m.Share, m.Rev)
	case *protocol.FriendChanged:
		if f := &m.Friendship; m.Friends {
			next = t.changeAudience(f.Friend, f.Mine, f.Rev)
		} else {
			t.excludeFormerFriend(f)
		}
	case *protocol.FriendsLoaded:
		if m.Err == nil && !m.Gone {
			next, k.loaded, k.changes = k.audience.Clone(), true, 0
			next.Set(0, m.All, m.AllRev)
			next.Read(m.Friends, m.AsOf)
		}
	}
	if next == nil && k.nextEnd != 0 && t.now >= k.nextEnd {
		next = k.audience.Clone()
	}
	return next
}

func (t *turn) changeAudience(friend presence.UserID, share model.Share, rev uint64) *model.Audience {
	t.countShareChange()
	next := t.last.audience.Clone()
	next.Set(friend, share, rev)
	return next
}

// excludeFormerFriend saves nothing, since the store shows no position across the end of a friendship.
// A list of friends can end thousands at once.
func (t *turn) excludeFormerFriend(f *model.Friendship) {
	t.countShareChange()
	t.last.audience.Set(f.Friend, model.Share{Mode: presence.None}, f.Rev)
}

func (t *turn) countShareChange() {
	if t.last.changes++; t.last.changes%maxShareChanges == 0 {
		t.sync()
	}
}

// setAudience reports whether next differs in a share or its revision. If so, the previous audience first
// gets its last position, which the friends who are excluded from now on see during the grace period.
func (t *turn) setAudience(next *model.Audience) (changed bool) {
	k := t.last
	k.nextEnd = next.Advance(t.now)
	if changed = next.All != k.audience.All || next.AllRev != k.audience.AllRev || !slices.Equal(next.Except, k.audience.Except); changed {
		t.storeShared(t.graceEnd())
		k.shared, k.urgent = [presence.None]shared{}, true
	}
	k.audience = *next
	k.areas = next.All.Mode == presence.Area ||
		slices.ContainsFunc(next.Except, func(f model.Friendship) bool { return next.Mode(f.Friend) == presence.Area })
	return changed
}

// graceEnd is when the user would go offline if all connections closed now.
func (t *turn) graceEnd() presence.Millis {
	end := t.now + millis(t.cfg.Grace)
	if t.conns == 0 {
		return min(end, t.quitAt())
	}
	return end
}

// noteShared records what friends may see now. That is nothing while the user is stale,
// since the audience may have grown. A late position has its own audience (U28).
func (t *turn) noteShared() {
	k := t.last
	if !t.ready || !t.located || k.audience.All.Mode == presence.None || t.limit(0, 0) == presence.None {
		return
	}
	note := func(mode presence.Mode, s shared) {
		if (t.now < s.stale || t.marked(late)) && s != k.shared[mode] {
			k.shared[mode], k.urgent = s, k.urgent || t.marked(late) || t.savesEarly(mode, s.position)
			if k.saveAt == 0 { // before the user goes stale
				k.saveAt = t.now + min(longestUnsaved, millis(t.cfg.StaleAfter)/2)
			}
		}
	}
	staleAfter := millis(t.cfg.StaleAfter)
	stale := model.StaleAt(t.heard, staleAfter, t.position.Lasts)
	if k.audience.All.Mode == presence.Exact {
		note(presence.Exact, shared{t.position, t.position.TS, t.heard, stale, k.audience.AsOf})
	}
	if k.areas && ((t.now < stale || t.marked(late)) && t.areaShown() || t.area != nil && t.area.shown != nil) {
		if cell := t.positionFor(presence.Area); cell != k.cell {
			k.cell, k.cellSince = cell, t.now
		}
		note(presence.Area, shared{k.cell, t.area.taken, k.cellSince, model.StaleAt(t.areaHeard(t.area.heard), staleAfter, k.cell.Lasts), k.audience.AsOf})
		k.urgent = k.urgent || k.saveAt != 0 && k.cellSince == t.now // at most once per tick
	}
}

// savesEarly reports whether a position is saved before it is due, so that a crash does not move the
// user back. A new cell is always saved at once.
func (t *turn) savesEarly(mode presence.Mode, p *presence.Position) bool {
	if mode != presence.Exact || t.cfg.SpareWrites == nil {
		return false
	}
	return geo.Distance(t.last.stored, p.At) > visibleMove && t.cfg.SpareWrites.Allow()
}

// saveLastKnown stores what the store does not have yet.
func (t *turn) saveLastKnown() {
	if k := t.last; k != nil && k.saveAt != 0 {
		t.storeShared(0)
		// The first position after a restriction is saved at once. Otherwise that would depend on its distance from a withheld one.
		k.urgent = t.marked(limited)
	}
}

func (t *turn) storeShared(lingers presence.Millis) {
	k := t.last
	if k.saveAt = 0; k.shared == [presence.None]shared{} {
		return
	}
	if p := k.shared[presence.Exact].position; p != nil {
		k.stored = p.At
	}
	a, lifted := &k.audience, t.lifted()
	sighting := func(friend presence.UserID, rev uint64) model.Sighting {
		s := model.Sighting{Friend: friend, AllRev: a.AllRev}
		for mode := a.Mode(friend); mode != presence.None; mode++ {
			shared := k.shared[mode]
			if shared.position == nil { // the friend keeps the stored position, which a cell must not replace
				break
			}
			if lifted.limitAt(shared.taken, friend, 0) <= mode {
				s.Position, s.Heard, s.Lingers, s.Rev = shared.position, shared.heard, min(lingers, shared.stale), max(rev, shared.asOf)
				break
			}
		}
		return s
	}
	update := &model.LastKnown{User: t.id, Taken: t.now, Sightings: []model.Sighting{sighting(0, 0)}}
	for _, f := range a.Except {
		update.Sightings = append(update.Sightings, sighting(f.Friend, f.Rev))
	}
	for i := 0; lifted != nil && i < len(lifted.past); i++ { // such a friend may not get the row for everyone
		friend := lifted.past[i].Viewer
		at, listed := slices.BinarySearchFunc(update.Sightings, friend, func(s model.Sighting, id presence.UserID) int { return cmp.Compare(s.Friend, id) })
		if s := sighting(friend, 0); !listed && s.Position != update.Sightings[0].Position {
			update.Sightings = slices.Insert(update.Sightings, at, s)
		}
	}
	t.out.Call(update)
}

// resumeAudience continues with the audience of the previous home, or reads it.
func (t *turn) resumeAudience(a *model.Audience) {
	switch {
	case t.last == nil:
	case a == nil:
		t.sync()
	default:
		t.last.loaded = true
		t.setAudience(a.Clone())
	}
}
