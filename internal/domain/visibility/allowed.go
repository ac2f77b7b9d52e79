package visibility

import (
	"slices"

	"github.com/kith-nearby/kith/internal/domain/followlink"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// Audience is who may get a user's position by the user's own rules, from one time until Next (Y5).
type Audience struct {
	model.Allowed
	Next presence.Millis // the next end of any rule; 0 = there is none

	friends  map[presence.UserID]presence.Mode // those of model.Rules
	rooms    map[model.RoomKey]presence.Mode   // with those of links
	anyRoom  bool                              // a room or a link may get a position
	someArea bool                              // a friend may get only the area
}

// AudienceOf applies a user's rules at a time.
func AudienceOf(rules *model.Rules, now presence.Millis) *Audience {
	a := &Audience{
		friends: make(map[presence.UserID]presence.Mode, len(rules.Friends)),
		rooms:   make(map[model.RoomKey]presence.Mode, len(rules.Rooms)),
	}
	a.Friends = Shares{All: rules.All}.outlook(now)
	a.someArea = a.Friends.Mode == presence.Area
	a.noteEnd(rules.All.Until, now)
	for _, f := range rules.Friends {
		a.addFriend(f, Shares{All: rules.All, One: f.Share}.outlook(now))
		a.noteEnd(f.Share.Until, now)
	}
	for _, r := range rules.Rooms {
		if r.Until > now {
			a.addRoom(r, Shares{All: rules.All, One: roomShare(r)}.outlook(now))
			a.noteEnd(r.Until, now)
		}
	}
	return a
}

// outlook returns the mode at now, with its next change.
func (s Shares) outlook(now presence.Millis) model.Share {
	pair := Pair{User: s}
	mode := pair.Mode(now)
	for _, end := range [...]presence.Millis{min(s.All.Until, s.One.Until), max(s.All.Until, s.One.Until)} {
		if then := pair.Mode(end); end > now && then != mode {
			return model.Share{Mode: mode, Until: end, Then: then}
		}
	}
	return model.Share{Mode: mode}
}

// roomShare treats a membership as a share that ends with the room.
func roomShare(r model.RoomRule) model.Share {
	if r.Hidden {
		return model.Share{Mode: presence.None}
	}
	return model.Share{Mode: presence.Exact, Until: r.Until, Then: presence.None}
}

func (a *Audience) noteEnd(end, now presence.Millis) {
	if end > now && (a.Next == 0 || end < a.Next) {
		a.Next = end
	}
}

func (a *Audience) addFriend(f model.FriendRule, share model.Share) {
	a.friends[f.Friend] = share.Mode
	a.someArea = a.someArea || share.Mode == presence.Area
	sharedMatch := f.Match && share != model.Share{Mode: presence.None}
	if share != a.Friends || sharedMatch {
		a.Exceptions = append(a.Exceptions, model.Grant{To: string(f.Public), Share: share, Match: f.Match})
	}
}

func (a *Audience) addRoom(r model.RoomRule, share model.Share) {
	a.rooms[r.Key] = share.Mode
	a.anyRoom = a.anyRoom || share.Mode != presence.None
	if followlink.Is(r.ID) {
		a.Links = append(a.Links, model.Grant{To: followlink.ID(r.ID), Share: share})
	} else {
		a.Rooms = append(a.Rooms, model.Grant{To: string(r.ID), Share: share})
	}
}

// Equal reports whether a client would be told the same of both.
func (a *Audience) Equal(b *Audience) bool {
	if a == b {
		return true
	}
	return a.Friends == b.Friends && slices.Equal(a.Exceptions, b.Exceptions) && slices.Equal(a.Rooms, b.Rooms) && slices.Equal(a.Links, b.Links)
}

// Status says whether the audience gets a position. held is set while the user's reports do not reach their actor.
func (a *Audience) Status(p *model.PositionFacts, held bool, now presence.Millis) model.PositionStatus {
	status := model.PositionStatus{State: model.CurrentPosition, Device: p.Device, Here: p.Here}
	switch {
	case p.StaleAt == 0:
		status.State = model.NoPosition
	case now >= p.StaleAt:
		status.State = model.StalePosition
	case a.lacks(p, held, now):
		status.State = model.WithheldPosition
	}
	return status
}

// lacks reports whether somebody gets less of a fresh position than they are allowed.
func (a *Audience) lacks(p *model.PositionFacts, held bool, now presence.Millis) bool {
	// No friend gets more than those without an exception.
	anyFriend := a.Friends.Mode != presence.None
	areaStale := p.AreaStaleAt != 0 && now >= p.AreaStaleAt
	switch {
	case !anyFriend && !a.anyRoom:
		return false
	// Who gets a late position depends on when others accepted their friendships, so it always counts.
	case held, p.Late:
		return true
	case areaStale && a.someArea:
		return true
	}
	return slices.ContainsFunc(p.Limits, a.limitedBy)
}

// limitedBy reports whether a limit leaves its audience less than the rules allow.
func (a *Audience) limitedBy(limit model.Lift) bool {
	allowed, listed := a.Friends.Mode, true
	switch {
	case limit.Viewer != 0:
		allowed, listed = a.friends[limit.Viewer]
	case limit.Room != 0:
		allowed, listed = a.rooms[limit.Room]
	}
	return listed && model.Tighter(allowed, limit.Mode) != allowed
}
