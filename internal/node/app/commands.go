package app

import (
	"context"
	"errors"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/account"
	"github.com/kith-nearby/kith/internal/actor/roomactor"
	"github.com/kith-nearby/kith/internal/fence"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/store"
)

// Command names the service that carries out the actors' kicks and closes. Rooms repeat those
// that come earlier.
func (r *Rooms) Command(service *account.Rooms) { r.service.Store(service) }

func (r *Rooms) carryOut(ctx context.Context, c roomactor.Command) (any, error) {
	service, _ := r.service.Load().(*account.Rooms)
	if service == nil {
		return nil, ports.ErrUnavailable
	}
	call := ports.RoomCall{Op: "kick"}
	if call.Room, call.Peer = c.ID, c.Kick; c.Kick == "" {
		call.Op = "close"
	}
	ctx = fence.WithTenure(ctx, fence.Tenure{Room: uint64(c.Room), Number: c.Tenure})
	switch _, err := service.Call(ctx, store.Operator, 0, &call); {
	case errors.Is(err, fence.ErrOutdated), errors.Is(err, store.ErrNotFound) && c.Kick == "":
		return nil, roomactor.ErrTenure
	case errors.Is(err, store.ErrNotFound):
		return nil, actors.ErrNoPeer
	case errors.Is(err, store.ErrSelf):
		return nil, roomactor.ErrKickOwner
	default:
		return nil, err
	}
}
