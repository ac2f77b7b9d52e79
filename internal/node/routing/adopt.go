package routing

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/node/peer"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/work/spread"
	"github.com/kith-nearby/kith/internal/work/task"
	"github.com/kith-nearby/kith/presence"
)

// adoptCall makes the receiver the home of users of a draining, crashed or crowded node.
const adoptCall peer.Call[adoptRequest, struct{}] = "adopt"

const (
	adoptBatch   = 64 // users per adoptCall
	adopters     = 16 // claims at a time for one call
	adoptTimeout = 10 * time.Second
)

type adoptRequest struct {
	From  model.Instance
	Users []presence.UserID
}

func (r *Router) adopt(ctx context.Context, q adoptRequest) (struct{}, error) {
	if r.yielding() {
		return struct{}{}, errYielding
	}
	return struct{}{}, spread.Do(len(q.Users), adopters, func(i int) error {
		for r.Host.QueuedLogins() > adopters { // clients that reconnect go first
			if !task.Pause(ctx, drainPoll) {
				return ctx.Err()
			}
		}
		u, err := r.Store.UserByID(ctx, q.Users[i])
		if err == nil {
			_, err = r.resolve(ctx, ports.RouteQuery{User: u.ID, Public: u.Public, Claim: true, Forwarded: true}, q.From)
		}
		if errors.Is(err, store.ErrNotFound) || errors.Is(err, ErrMoving) {
			return nil
		}
		return err
	})
}

// rehome spreads users of the instance from over the serving nodes.
func (r *Router) rehome(ctx context.Context, from model.Instance, users []presence.UserID) error {
	shares := map[mesh.Node][]presence.UserID{}
	for _, user := range users {
		node := r.Fallback(user)
		shares[node] = append(shares[node], user)
	}
	results := make(chan error)
	for node, share := range shares {
		go func() { results <- r.rehomeAt(ctx, node, from, share) }()
	}
	var err error
	for range shares {
		err = errors.Join(err, <-results)
	}
	return err
}

func (r *Router) rehomeAt(ctx context.Context, node mesh.Node, from model.Instance, users []presence.UserID) (err error) {
	for batch := range slices.Chunk(users, adoptBatch) {
		within, cancel := context.WithTimeout(ctx, adoptTimeout)
		if node == 0 {
			_, err = r.adopt(within, adoptRequest{from, batch})
		} else {
			_, err = adoptCall.Ask(within, r.Peers, node, adoptRequest{from, batch})
		}
		cancel()
		if err != nil {
			return fmt.Errorf("move %d users: %w", len(batch), err)
		}
	}
	return nil
}
