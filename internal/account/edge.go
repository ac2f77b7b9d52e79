package account

import (
	"context"
	"errors"
	"fmt"

	"github.com/kith-nearby/kith/internal/fence"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/store"
)

// edgeErrors maps errors of the store to those of the gateway.
var edgeErrors = []struct{ store, gateway error }{
	{store.ErrNotFound, ports.ErrNotFound},
	{store.ErrSuspended, ports.ErrSuspended},
	{store.ErrErased, ports.ErrErased},
	{store.ErrSelf, ports.ErrSelf},
	{store.ErrBlocked, ports.ErrConflict},
	{store.ErrRemoved, ports.ErrRemoved},
	{store.ErrTooMany, ports.ErrTooMany},
	{store.ErrUnavailable, ports.ErrUnavailable},
	{store.ErrCursor, ports.ErrBadCursor},
	{context.DeadlineExceeded, ports.ErrUnavailable},
}

// GatewayError wraps an error of the store in the matching error of the gateway.
func GatewayError(err error) error {
	if err == nil {
		return nil
	}
	for _, e := range edgeErrors {
		if errors.Is(err, e.store) {
			return fmt.Errorf("%w: %w", e.gateway, err)
		}
	}
	return err
}

// chosen is GatewayError for a user's choice. A repeat succeeds once the first attempt has reached the actors.
func (a *Accounts) chosen(ctx context.Context, err error) error {
	if errors.Is(err, fence.ErrRepeated) {
		return a.publish(ctx, &store.Change{})
	}
	if errors.Is(err, fence.ErrReplaced) || errors.Is(err, fence.ErrReveals) {
		// A late hide still covers the backlog that follows this answer. Without the log, the client must repeat it.
		if err := a.publish(ctx, &store.Change{}); err != nil {
			return err
		}
	}
	return GatewayError(err)
}

// refusal reports whether err means that nothing was written.
func refusal(err error) bool {
	return errors.Is(err, store.ErrNotFound) || errors.Is(err, store.ErrSelf) || errors.Is(err, store.ErrBlocked) || errors.Is(err, store.ErrRemoved) || errors.Is(err, store.ErrTooMany)
}
