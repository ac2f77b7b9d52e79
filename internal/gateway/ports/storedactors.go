package ports

import (
	"context"

	"github.com/kith-nearby/kith/internal/domain/storedactor"
)

// StoredActors is what an operator can do with the actors of an application.
type StoredActors interface {
	// List returns a page, which may be empty. next is nil after the last.
	List(ctx context.Context, f storedactor.Filter, after storedactor.Cursor) (page []storedactor.Actor, next *storedactor.Cursor, err error)
	// Find returns a durable actor with its state. A number from the log can replace the key. ErrNotFound.
	Find(ctx context.Context, kind, key string) (storedactor.Actor, error)
	// Remove deletes the actor that Find returns, if any, and ends its copies.
	Remove(ctx context.Context, kind, key string) (storedactor.Removal, error)
	// RemoveKind is Remove for the next page of a kind.
	RemoveKind(ctx context.Context, kind string, after storedactor.Cursor) (storedactor.Removal, error)
}
