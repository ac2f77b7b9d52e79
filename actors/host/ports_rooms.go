package host

import (
	"context"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/model"
)

// Teller tells clients the news of rooms. Like Clients, it never blocks, and may be called
// for connections that are gone.
type Teller interface {
	Tell(conn model.ConnID, n *model.RoomNews)
}

// Counsel does what rooms wish of the store. It is called as a Loader is.
type Counsel interface {
	Consult(ctx context.Context, room model.RoomKey, w *actors.RoomWish) *actors.Consulted
}
