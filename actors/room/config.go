package room

import (
	"errors"
	"fmt"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/roomactor"
)

// Config is how rooms behave on this node. It is shared by all of them and never changes
// while they run.
type Config struct {
	// Pace is the least time between two updates of positions, per peer of the room. A room
	// of up to 300 counts as three times its peers, and at most as 300.
	// 0 = each movement is told at once.
	Pace time.Duration
	// Linger is how long a room without peers stays in memory; LingerWritten, one in which
	// somebody has written, whose last messages would be lost.
	Linger, LingerWritten time.Duration
	// Listed: the ledger is told who is in the room.
	Listed bool
	// Shared: other nodes could serve the room too, so it serves only while it has a Grant
	// from the ledger. Requires Listed.
	Shared bool
	// Silence is how long a peer may go without repeating Enter before it is offline.
	// 0 = peers do not repeat it, and the room does not compare itself with the store.
	Silence time.Duration
	// Absence is how long a seat is kept for somebody who was present in an earlier tenure.
	Absence time.Duration
	// Retry is how soon the store is asked again after it failed.
	Retry time.Duration
	// PerS is the sustained rate of messages per peer, and Burst the burst. A message counts
	// once per 4 KiB. Signals have a separate allowance, derived from these.
	PerS  float64
	Burst int
	// Kinds returns the number of an application's kind of room actor. nil = there are none.
	Kinds interface {
		Kind(name string) (actors.Kind, bool)
	}
}

// Default returns what suits people on their phones.
func Default() Config {
	return Config{
		Pace: 500 * time.Microsecond, Linger: time.Minute, LingerWritten: time.Hour,
		Retry: time.Second, PerS: 5, Burst: 50,
	}
}

// moveInterval is the least time between two updates of positions. An update costs a socket
// write per peer, so in proportion to its size a small room waits longer than a large one:
// otherwise its updates would rarely carry more than one position.
func (c *Config) moveInterval(peers int) time.Duration {
	return c.Pace * time.Duration(max(peers, min(3*peers, 300)))
}

// Bounds of what a room keeps in memory.
const (
	MaxMessages = roomactor.MaxMessages
	MaxBytes    = roomactor.MaxBytes // of messages
	maxWaiting  = 4096               // messages to a room that the store has not described yet
)

// Validate returns all that is wrong with c, joined.
func (c Config) Validate() error {
	var faults []error
	fault := func(bad bool, format string, args ...any) {
		if bad {
			faults = append(faults, fmt.Errorf(format, args...))
		}
	}
	fault(c.Shared && !c.Listed, "a shared room must be listed")
	fault(c.Silence < 0, "silence is negative")
	fault(c.Absence < 0, "absence is negative")
	fault(c.Pace < 0, "pace is negative")
	fault(c.Linger < time.Second, "linger is %v; the least is 1s", c.Linger) // who is on the way has to find the room
	fault(c.LingerWritten < c.Linger, "linger written is %v, below linger", c.LingerWritten)
	fault(c.Retry < time.Millisecond, "retry is %v; the least is 1ms", c.Retry)
	fault(!(c.PerS > 0), "per s is %v; it must be above 0", c.PerS)
	fault(c.Burst < 1, "burst is %d; the least is 1", c.Burst)
	return errors.Join(faults...)
}
