// Package credential carries a user's credential from the gateway to the store, which checks it again
// in each change. A request that began before a revocation therefore cannot take effect after it.
package credential

import (
	"context"
	"errors"

	"github.com/kith-nearby/kith/presence"
)

// ErrEnded is the store's result for a change whose credential is no longer valid.
var ErrEnded = errors.New("the caller's credential is no longer valid")

// Credential describes the key or token with which a request or socket was admitted.
type Credential struct {
	User     presence.UserID
	Key      *[32]byte // the SHA-256 of an app or browser key; nil = a token
	Token    [32]byte  // the SHA-256 of the token
	Lockouts uint64    // of the user, when the token was accepted

	// Ended is called before the store returns ErrEnded. It must not block.
	Ended func(suspended bool)
}

type contextKey struct{}

// With makes the changes under ctx depend on c.
func With(ctx context.Context, c *Credential) context.Context {
	return context.WithValue(ctx, contextKey{}, c)
}

// Of returns the credential of ctx. It is nil for operators, guests and background work.
func Of(ctx context.Context) *Credential {
	c, _ := ctx.Value(contextKey{}).(*Credential)
	return c
}
