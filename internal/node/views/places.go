package views

import (
	"context"
	"fmt"
	"slices"

	"github.com/kith-nearby/kith/internal/domain/visibility"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// Places is what the store knows of the places in which one user sees another, apart from the nearby view.
type Places interface {
	ActiveSOS(ctx context.Context, viewer presence.UserID, now presence.Millis) ([]model.Alert, error)
	LastKnown(ctx context.Context, viewer presence.UserID, since, now presence.Millis) ([]model.Sighting, error)
	ListRooms(ctx context.Context, by presence.UserID, after presence.RoomID, limit int, now presence.Millis) ([]store.RoomLook, error)
	SomeRoomMembers(ctx context.Context, key model.RoomKey, members, viewers []presence.UserID, now presence.Millis) ([]model.RoomMember, error)
	Curbs(ctx context.Context, key model.RoomKey, user presence.UserID) ([]model.Curb, error)
	FindGuest(ctx context.Context, public presence.PublicID) (model.Stay, error)
	Meeting(ctx context.Context, id presence.UserID) (model.Meeting, error)
}

// elsewhere lists the other places in which the viewer sees the user, each with its preposition.
// live says that the user's present position may reach the viewer as a friend.
func (e Explainer) elsewhere(ctx context.Context, v, u *party, live bool, now presence.Millis) (places []string, err error) {
	if v.User.ID == 0 || u.User.ID == 0 || v.User.Access.Suspended {
		return nil, nil
	}
	far, err := e.amongFarFriends(ctx, v, u, live, now)
	if err != nil {
		return nil, err
	}
	if far != "" {
		places = append(places, far)
	}
	alerts, err := e.Places.ActiveSOS(ctx, v.User.ID, now)
	if err != nil {
		return nil, err
	}
	if slices.ContainsFunc(alerts, func(a model.Alert) bool { return a.User == u.User.Public && a.Located }) {
		places = append(places, "in an SOS")
	}
	if v.Lists {
		places = append(places, "in the list of strangers")
	}
	rooms, err := e.Places.ListRooms(ctx, v.User.ID, "", 2*model.MaxRooms, now) // those that the viewer owns, and is in
	for i := 0; i < len(rooms) && err == nil; i++ {
		var lack string
		if lack, err = e.inRoom(ctx, rooms[i].Key, v, u, now); lack == "" && err == nil {
			places = append(places, fmt.Sprintf("in room %s", rooms[i].ID))
		}
	}
	return places, err
}

// amongFarFriends returns "" if the list of friends beyond the radius lacks the user.
func (e Explainer) amongFarFriends(ctx context.Context, v, u *party, live bool, now presence.Millis) (string, error) {
	switch {
	case !e.Presence.Far, v.Sees, v.Session == 0:
		return "", nil
	case live:
		return "among the far friends", nil
	case e.Presence.LastKnown == 0:
		return "", nil
	}
	last, err := e.Places.LastKnown(ctx, v.User.ID, now-presence.Millis(e.Presence.LastKnown.Milliseconds()), now)
	if slices.ContainsFunc(last, func(s model.Sighting) bool { return s.Friend == u.User.ID }) {
		return "at a last known position", err
	}
	return "", err
}

// inRoom says why a room shows neither the user's present nor stored position to the viewer, or returns "".
func (e Explainer) inRoom(ctx context.Context, key model.RoomKey, v, u *party, now presence.Millis) (lack string, err error) {
	members, err := e.Places.SomeRoomMembers(ctx, key, []presence.UserID{u.User.ID}, []presence.UserID{v.User.ID}, now)
	if err != nil {
		return "", err
	}
	find := func(p *party) int {
		return slices.IndexFunc(members, func(m model.RoomMember) bool { return m.User == p.User.ID })
	}
	if find(v) < 0 || find(u) < 0 {
		return either(find(v) < 0, v, u).name + " is not in that room", nil
	}
	m := &members[find(u)]
	stored := m.Area != nil && m.Curbs[v.User.ID] != presence.None
	switch {
	case m.Hidden:
		return u.name + " hides in that room", nil
	case stored:
		return "", nil
	case !m.Here || !members[find(v)].Here:
		return either(m.Here, v, u).name + " is offline", nil
	case !u.current():
		return u.name + " has sent no current position", nil
	}
	curbs, err := e.Places.Curbs(ctx, key, u.User.ID)
	pair := visibility.Pair{User: visibility.Shares{All: u.User.All}}
	for _, c := range curbs {
		if c.From == u.User.ID && c.To == v.User.ID {
			pair.Limits = append(pair.Limits, c.Share)
		}
	}
	if pair.ModeOf(u.Heard, now) == presence.None {
		lack = u.name + " does not share the latest position with " + v.name
	}
	return lack, err
}
