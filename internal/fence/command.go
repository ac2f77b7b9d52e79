package fence

import (
	"context"
	"errors"
	"net"
	"time"
)

// ErrStale refuses a command that its caller may have given up and replaced by another.
var ErrStale = errors.New("the command has waited too long")

type commandKey struct{}

type command struct {
	fence     *Fence
	opened    time.Time // its connection
	read      time.Time
	made      time.Time     // see Times
	waited    time.Duration // at another node, before read
	abandoned func() bool
}

type openedKey struct{}

// ConnContext is an http.Server's ConnContext, for ConnAge.
func ConnContext(ctx context.Context, _ net.Conn) context.Context {
	return context.WithValue(ctx, openedKey{}, time.Now())
}

// ConnAge returns the age of the connection of a request, or 0 if its server lacks ConnContext.
func ConnAge(ctx context.Context) time.Duration {
	if opened, ok := ctx.Value(openedKey{}).(time.Time); ok {
		return time.Since(opened)
	}
	return 0
}

// Command returns the context of a client's command that was read just now, from a connection of
// this age. abandoned reports whether the client has stopped waiting for the result.
func (f *Fence) Command(ctx context.Context, age time.Duration, abandoned func() bool) context.Context {
	if f == nil {
		return ctx
	}
	now := f.now()
	c := &command{fence: f, opened: now.Add(-age), read: now, made: now, abandoned: abandoned}
	if s := f.load(); s != nil && (s.pause != 0 || between(s.tick, now) > f.limit || s.doubts(now, c.opened)) {
		c.made = f.began(s, now)
	}
	return context.WithValue(ctx, commandKey{}, c)
}

// Times are those of a command, by this node's clock.
type Times struct {
	Made      time.Time // the earliest at which it may have arrived: Read, or the start of a pause or stall
	Read, Now time.Time // Read is the latest at which it may have reached the first node
}

// TimesOf returns the times of the command of ctx, if there is one.
func TimesOf(ctx context.Context) (t Times, ok bool) {
	c, ok := ctx.Value(commandKey{}).(*command)
	if !ok {
		return t, false
	}
	return Times{c.made, c.read.Add(-c.waited), c.fence.now()}, true
}

// Backdate notes that the command of ctx may by now be age old, and has certainly spent the time
// waited at the node that forwarded it.
func Backdate(ctx context.Context, age, waited time.Duration) context.Context {
	c, ok := ctx.Value(commandKey{}).(*command)
	if !ok {
		return ctx
	}
	older := *c
	older.waited = waited
	if made := c.fence.now().Add(-max(age, waited)); made.Before(c.made) {
		older.made = made
	}
	return context.WithValue(ctx, commandKey{}, &older)
}

// Exempt returns ctx without its command, for a writer that deals with a late one itself.
func Exempt(ctx context.Context) context.Context { return context.WithValue(ctx, commandKey{}, nil) }

// Paused reports whether the command of ctx may have waited through a pause.
func Paused(ctx context.Context) bool {
	c, ok := ctx.Value(commandKey{}).(*command)
	return ok && !c.fence.trusts(c.read, c.opened)
}

// Check returns ErrStale if ctx belongs to a command that must not take effect any more. A
// writer calls it while it holds the lock that orders commands: a pause after that check
// delays the later commands too.
func Check(ctx context.Context) error {
	if c, ok := ctx.Value(commandKey{}).(*command); ok && (Paused(ctx) || c.abandoned()) {
		return ErrStale
	}
	return nil
}
