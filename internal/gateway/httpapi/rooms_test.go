package httpapi

import (
	"context"

	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// fakeRooms has one room, of which only what the HTTP API does is tested here.
type fakeRooms struct {
	*bench
	ports.Rooms
}

func (f fakeRooms) PutRoom(_ context.Context, _ presence.UserID, id presence.RoomID, p ports.RoomPut) (ports.RoomInfo, bool, error) {
	return ports.RoomInfo{Room: model.Room{ID: id, Name: *p.Name}}, true, f.failure
}

func (f fakeRooms) Room(_ context.Context, _ presence.UserID, id presence.RoomID) (ports.RoomInfo, error) {
	return ports.RoomInfo{Room: model.Room{ID: id}}, f.failure
}

func (f fakeRooms) ListRooms(context.Context, presence.UserID, string) ([]ports.RoomInfo, string, error) {
	return make([]ports.RoomInfo, 1), "", f.failure
}

func (f fakeRooms) CloseRoom(context.Context, presence.UserID, presence.RoomID) error {
	return f.failure
}

func (f fakeRooms) InviteTo(context.Context, presence.UserID, presence.RoomID, ports.RoomInvite) (ports.RoomDone, error) {
	return ports.RoomDone{Invite: "i"}, f.failure
}

func (f fakeRooms) Invitees(context.Context, presence.UserID, presence.RoomID, presence.PublicID) ([]model.Stay, error) {
	return []model.Stay{{Public: "bob"}}, f.failure
}
