// Package dbclock tells the time by the clock of a database that several nodes share. Claims are
// measured by it, because a node whose own clock is ahead would take the work of the others early,
// and keep it from them for too long.
package dbclock

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/kith-nearby/kith/presence"
)

const readEvery = 10 * time.Second

// Source is a store with a clock of its own.
type Source interface {
	Clock(context.Context) (presence.Millis, error)
}

// Clock advances its last reading by the monotonic clock, which setting the time does not affect.
// It is safe for concurrent use.
type Clock struct {
	source  Source // nil = the store is a file on this machine
	local   func() time.Time
	reading atomic.Pointer[reading]
}

type reading struct {
	shown presence.Millis
	at    time.Time
}

// New returns the clock of a store. If that is no Source, it is the local clock.
func New(store any, local func() time.Time) *Clock {
	source, _ := store.(Source)
	return &Clock{source: source, local: local}
}

// Shared reports whether the store has a clock of its own.
func (c *Clock) Shared() bool { return c.source != nil }

// Sync renews the reading if it is old. It fails only if there has never been one.
func (c *Clock) Sync(ctx context.Context) error {
	last := c.reading.Load()
	fresh := last != nil && time.Since(last.at) < readEvery
	if !c.Shared() || fresh {
		return nil
	}
	shown, err := c.source.Clock(ctx)
	if err == nil {
		c.reading.Store(&reading{shown, time.Now()})
	} else if last == nil {
		return err
	}
	return nil
}

// Now returns the store's time, or the local time until Sync has succeeded.
func (c *Clock) Now() presence.Millis {
	if last := c.reading.Load(); last != nil {
		return last.shown + presence.Millis(time.Since(last.at).Milliseconds())
	}
	return presence.Millis(c.local().UnixMilli())
}
