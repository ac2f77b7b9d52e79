package node

import (
	"context"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/node/actoradmin"
	"github.com/kith-nearby/kith/internal/work/task"
)

// Keys returns up to limit keys of the stored actors of a durable kind, in the order of their bytes.
// All are greater than after, which is "" or the last key of the previous page. It starts no actor.
func (n *Node) Keys(ctx context.Context, kind actors.Kind, after string, limit int) ([]string, error) {
	return n.stored.Keys(ctx, kind, after, limit)
}

func (n *Node) openStoredActors(context.Context) (closer, error) {
	n.stored = &actoradmin.Service{Store: n.store, Kinds: n.app.DurableKinds(), Host: n.host, Now: n.now, Log: n.log}
	return stopping(task.Start(context.Background(), n.stored.WatchOverdue(n.metrics))), nil
}
