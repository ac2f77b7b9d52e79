// Package actoradmin lets an operator list, inspect and remove the stored actors of an application,
// and reports those that are overdue; see docs/actor-operations.md. It needs only the database, so
// it also serves kinds that this node has not registered.
package actoradmin

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/durable"
	"github.com/kith-nearby/kith/internal/actor/hosting"
	"github.com/kith-nearby/kith/internal/domain/storedactor"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/node/peer"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/work/dbclock"
	"github.com/kith-nearby/kith/presence"
)

// Store is what the Service needs of the database. Package sqlstore documents the methods.
type Store interface {
	Reader
	Remover
}

// Reader finds stored actors.
type Reader interface {
	ListDurable(ctx context.Context, kind string, after storedactor.Cursor, limit int) ([]storedactor.Actor, *storedactor.Cursor, error)
	ListOverdueActors(ctx context.Context, kind string, after storedactor.Cursor, now presence.Millis, limit int) ([]storedactor.Actor, *storedactor.Cursor, error)
	DurableKeys(ctx context.Context, kind, after string, limit int) ([]string, error)
	ReadDurable(ctx context.Context, kind, key string) (storedactor.Actor, error)
	OverdueKinds(ctx context.Context, now presence.Millis) (map[string]presence.Millis, error)
}

const (
	listPage = 1000   // actors; a page of the longest keys is below the 4 MiB that the command line reads
	keysPage = 10_000 // keys that are hashed at a time, in the search for a number
)

// Service implements ports.StoredActors.
type Service struct {
	Store Store
	Kinds map[string]actors.Kind // the durable kinds of this node, by name
	Host  *hosting.Host
	Now   func() time.Time
	Log   *slog.Logger

	peers *peer.Net // nil = there are no other nodes
}

// List returns a page of actors.
func (s *Service) List(ctx context.Context, f storedactor.Filter, after storedactor.Cursor) (page []storedactor.Actor, next *storedactor.Cursor, err error) {
	if f.Overdue {
		page, next, err = s.Store.ListOverdueActors(ctx, f.Kind, after, s.millis(ctx), listPage)
	} else {
		page, next, err = s.Store.ListDurable(ctx, f.Kind, after, listPage)
	}
	return page, next, portError(err)
}

// Find returns the actor with a key. If there is none, the key may be a number from the log.
func (s *Service) Find(ctx context.Context, kind, key string) (storedactor.Actor, error) {
	actor, err := s.Store.ReadDurable(ctx, kind, key)
	// The log has the form KIND:NUMBER.
	number, notNumber := strconv.ParseUint(strings.TrimPrefix(key, kind+":"), 10, 64)
	if !errors.Is(err, store.ErrNotFound) || notNumber != nil {
		return actor, portError(err)
	}
	if key, err = s.keyOf(ctx, kind, number); err == nil {
		actor, err = s.Store.ReadDurable(ctx, kind, key)
	}
	return actor, portError(err)
}

// keyOf hashes the keys of a kind until one has the number, which is not stored.
func (s *Service) keyOf(ctx context.Context, kind string, number uint64) (string, error) {
	for after := ""; ; {
		keys, err := s.Store.DurableKeys(ctx, kind, after, keysPage)
		if err != nil {
			return "", err
		}
		for _, key := range keys {
			if durable.Number(key) == number {
				return key, nil
			}
		}
		if len(keys) < keysPage {
			return "", store.ErrNotFound
		}
		after = keys[keysPage-1]
	}
}

// Keys implements node.Node.Keys.
func (s *Service) Keys(ctx context.Context, kind actors.Kind, after string, limit int) ([]string, error) {
	if limit < 1 {
		return nil, fmt.Errorf("the limit is %d; ask for at least one key", limit)
	}
	if !utf8.ValidString(after) || strings.Contains(after, "\x00") {
		return nil, errors.New(`after must be UTF-8 without NUL; pass "" or the last key of the previous page`)
	}
	for name, registered := range s.Kinds {
		if registered == kind {
			return s.Store.DurableKeys(ctx, name, after, limit)
		}
	}
	return nil, fmt.Errorf("kind %d is not in node.Options.Kinds with the scope Durable", kind)
}

// millis uses the clock by which deadlines are claimed.
func (s *Service) millis(ctx context.Context) presence.Millis {
	clock := dbclock.New(s.Store, s.Now)
	_ = clock.Sync(ctx) // the query that follows reports an outage
	return clock.Now()
}

func portError(err error) error {
	switch {
	case errors.Is(err, store.ErrNotFound):
		return ports.ErrNotFound
	case errors.Is(err, store.ErrUnavailable):
		return fmt.Errorf("%w: %w", ports.ErrUnavailable, err)
	}
	return err
}
