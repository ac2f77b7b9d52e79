package actoradmin

import (
	"context"
	"errors"
	"fmt"

	"github.com/kith-nearby/kith/internal/actor/durable"
	"github.com/kith-nearby/kith/internal/domain/storedactor"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/node/peer"
)

// Remover deletes the rows of durable actors, and fences their copies.
type Remover interface {
	RemoveDurable(ctx context.Context, kind, key string) (storedactor.Removal, error)
	RemoveDurableKind(ctx context.Context, kind, after string) (storedactor.Removal, error)
}

// stopCall goes to all nodes, because one that does not own an actor may still run a copy.
const stopCall peer.Call[stop, struct{}] = "stop-removed-actors"

// stop has the fields of durable.Removed. It names the kind, whose number the caller may not know.
type stop struct {
	Kind   string
	Number uint64
	All    bool
	Tenure uint64
}

// Join makes removals reach the other nodes, and theirs this one.
func (s *Service) Join(peers *peer.Net) {
	s.peers = peers
	stopCall.Handle(peers, func(_ context.Context, m stop) (struct{}, error) {
		s.stopHere(m)
		return struct{}{}, nil
	})
}

// Remove deletes the actor that Find returns. Without a row, it still ends the copies of that key,
// so it can be repeated after a failure.
func (s *Service) Remove(ctx context.Context, kind, key string) (r storedactor.Removal, err error) {
	if actor, err := s.Find(ctx, kind, key); err == nil {
		key = actor.Key
	} else if !errors.Is(err, ports.ErrNotFound) {
		return r, err
	}
	if r, err = s.Store.RemoveDurable(ctx, kind, key); err != nil {
		return r, portError(err)
	}
	number := durable.Number(key)
	s.Log.Info("an operator has removed a durable actor", "actor", fmt.Sprintf("%s:%d", kind, number), "stored", r.Count > 0)
	r.Silent = s.stopEverywhere(ctx, stop{Kind: kind, Number: number, Tenure: r.Tenure})
	return r, nil
}

// RemoveKind deletes the next actors of a kind, and stops all of its copies.
func (s *Service) RemoveKind(ctx context.Context, kind string, after storedactor.Cursor) (r storedactor.Removal, err error) {
	if r, err = s.Store.RemoveDurableKind(ctx, kind, after.Key); err != nil {
		return r, portError(err)
	}
	if after.Key == "" {
		s.Log.Info("an operator is removing all durable actors of a kind", "kind", kind)
	}
	r.Silent = s.stopEverywhere(ctx, stop{Kind: kind, All: true, Tenure: r.Tenure})
	return r, nil
}

// stopEverywhere returns the names of the members that have not answered.
func (s *Service) stopEverywhere(ctx context.Context, m stop) (silent []string) {
	s.stopHere(m)
	if s.peers != nil {
		// The rows are gone, even if the caller is too. Without a deadline, peer.Timeout applies.
		_, silent = stopCall.AskAll(context.WithoutCancel(ctx), s.peers, m)
	}
	return silent
}

// stopHere queues the message before any later request. It goes to the whole kind, because the
// host would forward a message for one address to its owner, or log that the actor is not running.
func (s *Service) stopHere(m stop) {
	if kind, registered := s.Kinds[m.Kind]; registered {
		s.Host.SendAll(kind, &durable.Removed{Number: m.Number, All: m.All, Tenure: m.Tenure})
	}
}
