package fence

import (
	"context"
	"errors"
)

// ErrOutdated refuses a command that rests on a state which has changed since its caller read it.
var ErrOutdated = errors.New("the state has changed since it was read")

type preconditionKey[T any] struct{}

// Require returns the context of a command that may replace only a state of which holds is true.
func Require[T any](ctx context.Context, holds func(state T) bool) context.Context {
	return context.WithValue(ctx, preconditionKey[T]{}, holds)
}

// Verify returns ErrOutdated if the command of ctx requires another state. Like Check, it is
// called under the lock that orders commands.
func Verify[T any](ctx context.Context, state T) error {
	if holds, ok := ctx.Value(preconditionKey[T]{}).(func(T) bool); ok && !holds(state) {
		return ErrOutdated
	}
	return nil
}
