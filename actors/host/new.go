package host

import (
	"context"

	"github.com/kith-nearby/kith/actors"
)

// New starts a host for these kinds of actor, with the defaults of a node. It logs to slog.Default().
// Use Open for Calls, metrics or other settings.
func New(kinds ...Spec) (*Host, error) { return Open(Default(), Ports{}, kinds, nil, nil) }

// Ask sends a request to a running actor, and waits for its answer. It returns the error with which
// the actor has replied, or one of those of Host.Ask.
func Ask[A any](ctx context.Context, h *Host, to actors.Address, q actors.Query[A]) (A, error) {
	return q.Answer(h.Ask(ctx, to, func(actors.Ask) actors.Message { return q }))
}
