package model

import (
	"cmp"
	"slices"

	"github.com/kith-nearby/kith/presence"
)

// Sighting is the last position that a user has shared with a friend.
type Sighting struct {
	Friend   presence.UserID    // the other of the two
	Position *presence.Position // nil = none
	Heard    presence.Millis    // the last report that the friend could know of; expiry counts from it
	Lingers  presence.Millis    // the end of the grace of a user who may have begun to hide; else 0
	Hides    bool               // set by a read: the user hides from the viewer, who loses the position at Lingers

	// The revisions up to which the friendship and the share with everyone were known.
	Rev, AllRev uint64
}

// LastKnown is what a user has last shared with each friend. See docs/design/presence.md#friends-at-any-distance.
type LastKnown struct {
	User  presence.UserID
	Taken presence.Millis
	// Sightings are in order of Friend. The first has Friend 0, and applies to all friends
	// who have none of their own.
	Sightings []Sighting
}

// For returns the Sighting that applies to a friend.
func (l *LastKnown) For(friend presence.UserID) (s Sighting) {
	i, found := slices.BinarySearchFunc(l.Sightings, friend, func(s Sighting, id presence.UserID) int { return cmp.Compare(s.Friend, id) })
	if found {
		s = l.Sightings[i]
	} else if len(l.Sightings) > 0 && l.Sightings[0].Friend == 0 {
		s = l.Sightings[0]
	}
	s.Friend = friend
	return s
}

// Merge applies an update, unless it is older. A friend for which the update has no
// position keeps the previous one.
func (l *LastKnown) Merge(update *LastKnown) {
	if update.Taken < l.Taken {
		return
	}
	listed := update.Sightings
	if update.For(0).Position == nil {
		listed = slices.Concat(listed, l.Sightings)
	}
	merged := make([]Sighting, len(listed))
	for i := range listed {
		if merged[i] = update.For(listed[i].Friend); merged[i].Position == nil {
			merged[i] = l.For(listed[i].Friend)
		}
	}
	slices.SortFunc(merged, func(a, b Sighting) int { return cmp.Compare(a.Friend, b.Friend) })
	l.Taken, l.Sightings = update.Taken, slices.Compact(merged)
}

// Audience is how a user shares with all friends, online or not.
type Audience struct {
	All    Share
	AllRev uint64
	AsOf   uint64 // of the last complete reading; 0 = there has been none
	// Except lists the friends whose share is not the default or has changed since AsOf, in
	// order of Friend. Only Friend, Mine and Rev are set.
	Except []Friendship
}

func (a *Audience) find(friend presence.UserID) (int, bool) {
	return slices.BinarySearchFunc(a.Except, friend, func(f Friendship, id presence.UserID) int { return cmp.Compare(f.Friend, id) })
}

// Mode is how the user shares with a friend, as of the last call of Advance.
func (a *Audience) Mode(friend presence.UserID) presence.Mode {
	if i, found := a.find(friend); found {
		return Tighter(a.All.Mode, a.Except[i].Mine.Mode)
	}
	return a.All.Mode
}

// Set records the share with a friend, or with everyone (0), unless a later one is known.
func (a *Audience) Set(friend presence.UserID, share Share, rev uint64) {
	switch i, found := a.find(friend); {
	case friend == 0:
		if rev >= a.AllRev {
			a.All, a.AllRev = share, rev
		}
	case rev <= a.AsOf:
	case !found:
		a.Except = slices.Insert(a.Except, i, Friendship{Friend: friend, Mine: share, Rev: rev})
	case rev > a.Except[i].Rev:
		a.Except[i].Mine, a.Except[i].Rev = share, rev
	}
}

// Read takes in all friendships, in order of Friend. Later changes that are known stay.
func (a *Audience) Read(friends []Friendship, asOf uint64) {
	if asOf < a.AsOf {
		return
	}
	before := a.Except
	a.Except, a.AsOf = nil, asOf
	for _, f := range friends {
		if f.Mine != (Share{}) {
			a.Except = append(a.Except, Friendship{Friend: f.Friend, Mine: f.Mine, Rev: f.Rev})
		}
	}
	for _, f := range before {
		a.Set(f.Friend, f.Mine, f.Rev)
	}
}

// Advance applies the ends of shares up to now, and returns the next end, or 0.
func (a *Audience) Advance(now presence.Millis) (next presence.Millis) {
	advance := func(s *Share) {
		if *s = s.From(now); s.Until != 0 && (next == 0 || s.Until < next) {
			next = s.Until
		}
	}
	advance(&a.All)
	for i := range a.Except {
		advance(&a.Except[i].Mine)
	}
	return next
}

// Clone returns a copy that shares no memory with a.
func (a *Audience) Clone() *Audience {
	c := *a
	c.Except = slices.Clone(a.Except)
	return &c
}
