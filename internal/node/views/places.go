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
		var shown bool
		if shown, err = e.inRoom(ctx, rooms[i].Key, v, u, now); shown {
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

// inRoom reports whether a room shows the user's present or stored position to the viewer.
func (e Explainer) inRoom(ctx context.Context, key model.RoomKey, v, u *party, now presence.Millis) (bool, error) {
	members, err := e.Places.SomeRoomMembers(ctx, key, []presence.UserID{u.User.ID}, []presence.UserID{v.User.ID}, now)
	find := func(p *party) int {
		return slices.IndexFunc(members, func(m model.RoomMember) bool { return m.User == p.User.ID })
	}
	if err != nil || find(v) < 0 || find(u) < 0 {
		return false, err
	}
	m := &members[find(u)]
	stored := m.Area != nil && m.Curbs[v.User.ID] != presence.None
	present := m.Here && members[find(v)].Here && u.current()
	switch {
	case m.Hidden:
		return false, nil
	case stored, !present:
		return stored, nil
	}
	curbs, err := e.Places.Curbs(ctx, key, u.User.ID)
	pair := visibility.Pair{User: visibility.Shares{All: u.User.All}}
	for _, c := range curbs {
		if c.From == u.User.ID && c.To == v.User.ID {
			pair.Limits = append(pair.Limits, c.Share)
		}
	}
	return err == nil && pair.ModeOf(u.Heard, now) != presence.None, err
}
