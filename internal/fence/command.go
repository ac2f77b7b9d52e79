package fence

import (
	"context"
	"errors"
	"time"
)

// ErrStale refuses a command that its caller may have given up and replaced by another.
var ErrStale = errors.New("the command has waited too long")

type commandKey struct{}

type command struct {
	fence     *Fence
	read      time.Time
	abandoned func() bool
}

// Command returns the context of a client's command that was read just now. abandoned reports
// whether the client has stopped waiting for the result.
func (f *Fence) Command(ctx context.Context, abandoned func() bool) context.Context {
	if f == nil {
		return ctx
	}
	return context.WithValue(ctx, commandKey{}, &command{f, f.now(), abandoned})
}

// Check returns ErrStale if ctx belongs to a command that must not take effect any more. A
// writer calls it while it holds the lock that orders commands: a pause after that check
// delays the later commands too.
func Check(ctx context.Context) error {
	if c, ok := ctx.Value(commandKey{}).(*command); ok && (!c.fence.trusts(c.read) || c.abandoned()) {
		return ErrStale
	}
	return nil
}
