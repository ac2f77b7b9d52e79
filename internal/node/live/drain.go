package live

import (
	"context"
	"time"

	"github.com/kith-nearby/kith/internal/work/task"
)

// DrainReason is what clients are told when their node drains.
const DrainReason = "The server is restarting."

// mostDrain is the longest time over which the node spreads the closing of its clients.
const mostDrain = 20 * time.Second

// Drainer closes a node's sockets over a window of time.
type Drainer interface {
	Drain(ctx context.Context, window time.Duration, reason string)
}

// DrainClients tells the clients to connect again later, and closes them over a third
// of node.drain_within. It returns when all are gone, or when three quarters of the time
// of ctx are over: some clients never close, and other parts need time to end.
func DrainClients(ctx context.Context, hub Drainer, within time.Duration) {
	if end, ok := ctx.Deadline(); ok {
		var cancel context.CancelFunc
		ctx, cancel = context.WithDeadline(ctx, end.Add(-time.Until(end)/task.EndShare))
		defer cancel()
	}
	hub.Drain(ctx, min(within/3, mostDrain), DrainReason)
}
