package app

import (
	"context"
	"time"

	"github.com/kith-nearby/kith/internal/gateway/httpapi"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/presence"
)

// RoomSettings is node.RoomSettings.
type RoomSettings struct {
	Owner    presence.PublicID
	Name     *string
	Open     *bool
	Capacity int
	Until    time.Time
	Keep     bool
	Kind     string
}

// PutRoom implements node.Node.PutRoom.
func PutRoom(ctx context.Context, rooms ports.RoomKeeper, id presence.RoomID, s RoomSettings) (created bool, err error) {
	body := httpapi.RoomPutBody{Owner: ifSet(string(s.Owner)), Name: s.Name, Open: s.Open, Capacity: ifSet(s.Capacity), Keep: ifSet(s.Keep), Kind: ifSet(s.Kind)}
	if !s.Until.IsZero() {
		body.Until = new(presence.Millis(s.Until.UnixMilli()))
	}
	return httpapi.PutRoom(ctx, rooms, string(id), &body)
}

func ifSet[T comparable](v T) *T {
	if v == *new(T) {
		return nil
	}
	return &v
}
