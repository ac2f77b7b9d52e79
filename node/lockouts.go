package node

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/peer"
	"github.com/kith-nearby/kith/store"
)

// lockoutCall is the fast path of a lockout. It also reaches a node that has lost the database.
const lockoutCall peer.Call[store.Lockout, struct{}] = "lockout"

const (
	lockoutTimeout = 250 * time.Millisecond // of lockoutCall, which the change log backs up
	lockoutBatch   = 5000                   // users per query
)

// lockOut ends a user's sockets, calls and session on this node.
func (n *Node) lockOut(l store.Lockout) {
	n.hub.Lockouts().Apply(l.User, l.Access, n.now(), func() { n.host.Send(actors.User(l.User), &actors.LockedOut{}) })
}

func (n *Node) answerLockout(_ context.Context, l store.Lockout) (struct{}, error) {
	n.lockOut(l)
	return struct{}{}, nil
}

func (n *Node) broadcastLockout(ctx context.Context, l store.Lockout) {
	n.lockOut(l)
	ctx, cancel := context.WithTimeout(ctx, lockoutTimeout)
	defer cancel()
	lockoutCall.AskAll(ctx, n.others.peers, l)
}

// recheckLockouts looks up all connected users, for a node that has missed entries of the change log.
func (n *Node) recheckLockouts(ctx context.Context) error {
	known := n.hub.Lockouts().Reset()
	for users := range slices.Chunk(slices.Collect(maps.Keys(known)), lockoutBatch) {
		all, err := n.store.(store.Administration).Lockouts(ctx, users)
		if err != nil {
			return err
		}
		for _, l := range all {
			if l.Access.Lockouts > known[l.User] {
				n.lockOut(l)
			}
		}
	}
	return nil
}
