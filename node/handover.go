package node

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/fxamacker/cbor/v2"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/spread"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/store"
)

const (
	// handOverCall ends a session on a draining node. The reply is an actors.Checkpoint
	// in CBOR, since JSON refuses positions.
	handOverCall peerCall[handOverRequest, []byte] = "hand-over"
	// adoptCall makes the receiver the home of users of a draining or crashed node.
	adoptCall peerCall[adoptRequest, struct{}] = "adopt"

	adoptBatch   = 256 // users per adoptCall
	adopters     = 16  // claims at a time for one call
	adoptTimeout = 10 * time.Second
)

type handOverRequest struct {
	User    presence.UserID
	Session presence.Session // of the new home
}

type adoptRequest struct {
	From  presence.Instance
	Users []presence.UserID
}

func (r *router) handOver(ctx context.Context, q handOverRequest) ([]byte, error) {
	r.noteMoved(q.User, q.Session)
	checkpoint, err := r.n.host.Ask(ctx, actors.User(q.User), func(ask actors.Ask) actors.Message {
		return &actors.HandOver{Ask: ask, Session: q.Session}
	})
	if err != nil {
		return nil, err
	}
	return cbor.Marshal(checkpoint)
}

// checkpoint returns the state of the session that held describes, from its home if that
// still answers. It returns nil if the user was offline.
func (r *router) checkpoint(ctx context.Context, user presence.UserID, held *presence.Entry, next presence.Session) (c *actors.Checkpoint) {
	if old, _ := r.member(held.Node); old != nil {
		within, cancel := context.WithTimeout(ctx, peerTimeout)
		defer cancel()
		data, err := handOverCall.ask(within, r.n.others, old.Node, handOverRequest{user, next})
		if err == nil && cbor.Unmarshal(data, &c) == nil && c != nil {
			return c
		}
	}
	if !r.resumable(held) {
		return nil
	}
	return r.reconstruct(ctx, user, held)
}

func (r *router) adopt(ctx context.Context, q adoptRequest) (struct{}, error) {
	if r.draining.Load() {
		return struct{}{}, errors.New("the node is draining")
	}
	return struct{}{}, spread.Do(len(q.Users), adopters, func(i int) error {
		u, err := r.n.store.UserByID(ctx, q.Users[i])
		if err == nil {
			_, err = r.resolve(ctx, ports.RouteQuery{User: u.ID, Public: u.Public, Claim: true, Forwarded: true}, q.From)
		}
		if errors.Is(err, store.ErrNotFound) || errors.Is(err, errMoving) {
			return nil
		}
		return err
	})
}

// rehome spreads users of the instance from over the serving nodes.
func (r *router) rehome(ctx context.Context, from presence.Instance, users []presence.UserID) error {
	shares := map[presence.Node][]presence.UserID{}
	for _, user := range users {
		node := r.fallback(user)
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

func (r *router) rehomeAt(ctx context.Context, node presence.Node, from presence.Instance, users []presence.UserID) (err error) {
	for batch := range slices.Chunk(users, adoptBatch) {
		within, cancel := context.WithTimeout(ctx, adoptTimeout)
		if node == 0 {
			_, err = r.adopt(within, adoptRequest{from, batch})
		} else {
			_, err = adoptCall.ask(within, r.n.others, node, adoptRequest{from, batch})
		}
		cancel()
		if err != nil {
			return fmt.Errorf("move %d users: %w", len(batch), err)
		}
	}
	return nil
}

// evacuate moves the users who are left at the end of a drain: phones without a socket,
// and clients that have not reconnected yet. Guests have no friends who would miss them.
func (r *router) evacuate(ctx context.Context) {
	if r.fallback(0) == 0 { // the last node
		return
	}
	users, err := r.n.host.Sample(ctx, 1<<28) // all
	if err == nil {
		err = r.rehome(ctx, r.n.Instance(), slices.DeleteFunc(users, presence.UserID.Guest))
	}
	if err != nil {
		r.n.log.Warn("some users were not handed over; other nodes resume them from the location cache", "err", err)
	}
}
