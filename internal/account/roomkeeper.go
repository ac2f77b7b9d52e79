package account

import (
	"context"
	"crypto/rand"
	"errors"
	"net/url"
	"strings"

	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// roomsAPage is how many rooms one answer lists.
const roomsAPage = 100

// PutRoom implements ports.RoomKeeper.
func (r *Rooms) PutRoom(ctx context.Context, by presence.UserID, id presence.RoomID, p ports.RoomPut) (info ports.RoomInfo, created bool, err error) {
	now := r.millis()
	if p.Until != nil {
		if err := mayLast(*p.Until, now); err != nil {
			return info, false, err
		}
	}
	owner := by
	if p.Owner != "" {
		u, err := r.Store.User(ctx, p.Owner)
		if err != nil {
			return info, false, GatewayError(err)
		}
		owner = u.ID
	}
	was, err := r.Store.LookAtRoom(ctx, id, by, now)
	switch {
	case errors.Is(err, store.ErrNotFound):
		created, err = true, r.createFor(ctx, owner, id, p, now)
	case err == nil && p.Owner != "" && was.Owner != p.Owner:
		err = store.ErrTaken
	case err == nil && (p.Keep != nil && *p.Keep != was.Keep || p.Kind != nil && *p.Kind != was.Kind):
		err = ports.ErrRoomFixed
	case err == nil:
		err = r.change(ctx, by, id, p, now)
	}
	if err != nil {
		return info, false, roomError(err)
	}
	info, err = r.Room(ctx, by, id)
	return info, created, err
}

func (r *Rooms) createFor(ctx context.Context, owner presence.UserID, id presence.RoomID, p ports.RoomPut, now presence.Millis) error {
	if owner == store.Operator {
		return ports.ErrNoOwner
	}
	n := store.NewRoom{ID: id, Owner: owner}
	replace(&n.Name, p.Name)
	replace(&n.Open, p.Open)
	replace(&n.Capacity, p.Capacity)
	replace(&n.Until, p.Until)
	replace(&n.Keep, p.Keep)
	replace(&n.Kind, p.Kind)
	if err := r.complete(&n, now); err != nil {
		return err
	}
	ctx, cancel := writing(ctx)
	defer cancel()
	_, _, err := r.Store.CreateRoom(ctx, n, now)
	if err == nil {
		_ = r.publish(ctx, &store.Change{Enrolled: owner}) // the room exists either way
	}
	return err
}

func replace[T any](v *T, with *T) {
	if with != nil {
		*v = *with
	}
}

func (r *Rooms) change(ctx context.Context, by presence.UserID, id presence.RoomID, p ports.RoomPut, now presence.Millis) error {
	ctx, cancel := writing(ctx)
	defer cancel()
	room, err := r.Store.ChangeRoom(ctx, id, by, store.RoomChange{Name: p.Name, Open: p.Open, Capacity: p.Capacity, Until: p.Until}, now)
	if err == nil {
		r.changed(ctx, &room)
	}
	return err
}

// Room implements ports.RoomKeeper.
func (r *Rooms) Room(ctx context.Context, by presence.UserID, id presence.RoomID) (ports.RoomInfo, error) {
	l, err := r.Store.LookAtRoom(ctx, id, by, r.millis())
	return roomInfo(&l), roomError(err)
}

func roomInfo(l *store.RoomLook) ports.RoomInfo {
	return ports.RoomInfo{Room: l.Room, Owner: l.Owner, Role: l.Role, Peers: l.Peers, Left: l.Left}
}

// ListRooms implements ports.RoomKeeper. The cursor is the id of the last room.
func (r *Rooms) ListRooms(ctx context.Context, by presence.UserID, cursor string) ([]ports.RoomInfo, string, error) {
	if cursor != "" {
		if _, err := presence.ParseRoomID(cursor); err != nil {
			return nil, "", ports.ErrBadCursor
		}
	}
	looks, err := r.Store.ListRooms(ctx, by, presence.RoomID(cursor), roomsAPage+1, r.millis())
	next := ""
	if len(looks) > roomsAPage {
		looks = looks[:roomsAPage]
		next = string(looks[roomsAPage-1].ID)
	}
	all := make([]ports.RoomInfo, len(looks))
	for i := range looks {
		all[i] = roomInfo(&looks[i])
	}
	return all, next, roomError(err)
}

// CloseRoom implements ports.RoomKeeper.
func (r *Rooms) CloseRoom(ctx context.Context, by presence.UserID, id presence.RoomID) error {
	if r.Actors != nil {
		r.Actors.BeforeClose(ctx, id, by)
	}
	ctx, cancel := writing(ctx)
	defer cancel()
	key, err := r.Store.CloseRoom(ctx, id, by, r.millis())
	if err == nil {
		err = r.publish(ctx, &store.Change{RoomClosed: key})
	}
	return roomError(err)
}

// Invitees implements ports.RoomKeeper.
func (r *Rooms) Invitees(ctx context.Context, by presence.UserID, id presence.RoomID, who presence.PublicID) ([]model.Stay, error) {
	all, err := r.Store.Invitees(ctx, id, by, who, r.millis())
	return all, roomError(err)
}

// InviteTo implements ports.RoomKeeper.
func (r *Rooms) InviteTo(ctx context.Context, by presence.UserID, id presence.RoomID, i ports.RoomInvite) (ports.RoomDone, error) {
	now := r.millis()
	if i.Until != 0 && i.Until <= now {
		return ports.RoomDone{}, ports.ErrPast
	}
	ctx, cancel := writing(ctx)
	defer cancel()
	secret := rand.Text() // 130 bits
	err := r.Store.Invite(ctx, id, by, store.Invite{Secret: *hashed(secret), Role: i.Role, Until: i.Until, Uses: i.Uses}, now)
	if err != nil {
		return ports.RoomDone{}, roomError(err)
	}
	// The id of an open room admits everybody, so it would outlast the invite's limits.
	link, limited := r.Page()+"/#", i.Until != 0 || i.Uses != 0
	if !limited {
		link += "room=" + url.QueryEscape(string(id)) + "&"
	}
	// The page shows the name before the person joins. The link works without it.
	if room, err := r.Store.LookAtRoom(ctx, id, by, now); err == nil && room.Name != "" && (!limited || !strings.EqualFold(room.Name, string(id))) {
		link += "name=" + url.QueryEscape(room.Name) + "&"
	}
	return ports.RoomDone{Invite: secret, URL: link + "invite=" + secret}, nil
}
