package user

import (
	"errors"
	"fmt"
	"time"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// Config is how users behave on this node. It is shared by all of them and
// never changes while they run.
type Config struct {
	Radius     float32       // metres within which a friend is shown, unless the user sets another
	MaxRadius  float32       // metres; the most that a user can set
	StaleAfter time.Duration // a friend disappears after no fix or still for this long
	Grace      time.Duration // how long friends still see a user whose last connection closed
	Mutual     bool          // a user sees only friends with whom they share themselves
	Far        bool          // friends may watch a user from any distance
	LastKnown  time.Duration // with Far: how long after their last report friends stay in the far list

	// Crowded reports until when the servers have kept clients from connecting (U29). It may be nil.
	Crowded interface {
		UntilFor(presence.UserID) presence.Millis
	}

	// SpareWrites reports whether the store can take a last known position before it is due, and
	// counts that write. It must not block. It may be nil.
	SpareWrites interface{ Allow() bool }

	// Cached: each report is written to the location cache too, which knows of every
	// user who is online where they are and on which node; friends are found there.
	// false = there is one node, and whoever has an actor is online.
	Cached bool
	// Routed: the entry in the cache also makes this node the user's home, and another node
	// may resume the session from it.
	Routed bool

	// Published: each transition of a view is published to other services.
	Published bool
	// Notifies: users may be sent push notifications of friends who come near.
	Notifies bool
	// Feed: positions are published to the location feed.
	Feed bool
	// Strangers are the rules by which users meet strangers; nil = they do not.
	Strangers *model.Strangers

	// RoomsShared: a room may be served by another node, which the ledger names.
	RoomsShared bool
	// RoomCheck is how often Enter is repeated for each room, normally protocol.RoomCheck.
	// 0 = never, and rooms are known only from Join.
	RoomCheck time.Duration

	// Settle is how long a first view waits for friends to answer before it is
	// sent with those who have.
	Settle time.Duration
	// MaxSpeed in m/s: a fix that would need more is held for JumpHold, in case
	// the next one says that it was a mistake. 0 = believe every fix at once.
	MaxSpeed float64
	JumpHold time.Duration
	// Dwell is how long a user must be inside a place to arrive. The other waits of places derive
	// from it. 0 = the first fix decides.
	Dwell time.Duration
	// ResumeAt is when phones have had time to resend what the node has missed before it started.
	// No stored wait of a place ends earlier.
	ResumeAt time.Time
	// Retry is the first pause after the store failed; it doubles up to 32 times that.
	Retry time.Duration

	noShortPath bool // set by the test that compares both paths, see steady
}

// MinRadius is the least radius that a user can set, in metres.
const MinRadius = 100

// Default returns what docs/configuration.md says.
func Default() Config {
	return Config{
		Radius:     8047,
		MaxRadius:  50_000,
		StaleAfter: 10 * time.Minute,
		Grace:      30 * time.Second,
		Mutual:     true,
		Settle:     250 * time.Millisecond,
		MaxSpeed:   100,
		JumpHold:   time.Second,
		Dwell:      3 * time.Minute,
		Retry:      time.Second,
	}
}

// farthest is the greatest exit radius that a friend's entry can hold, in metres.
const farthest = exitStep * (1<<16 - 1)

// Validate returns all that is wrong with c, joined.
func (c Config) Validate() error {
	var faults []error
	fault := func(bad bool, format string, args ...any) {
		if bad {
			faults = append(faults, fmt.Errorf(format, args...))
		}
	}
	fault(!(c.Radius >= MinRadius), "radius is %v m; the least is %d", c.Radius, MinRadius)
	fault(!(c.MaxRadius >= c.Radius), "max radius is %v m, below the radius", c.MaxRadius)
	fault(model.ExitRadius(c.MaxRadius) > farthest, "max radius is %v m; its exit radius may be %d at most", c.MaxRadius, farthest)
	fault(c.StaleAfter < time.Millisecond, "stale after is %v; the least is 1ms", c.StaleAfter)
	fault(c.Grace < 0, "grace is negative")
	fault(c.LastKnown < 0, "last known is negative")
	fault(c.RoomCheck < 0, "room check is negative")
	fault(c.Settle < 0, "settle is negative")
	fault(!(c.MaxSpeed >= 0), "max speed is %v m/s; 0 switches it off", c.MaxSpeed)
	fault(c.JumpHold < 0, "jump hold is negative")
	fault(c.Dwell < 0, "dwell is negative")
	fault(c.Retry < time.Millisecond, "retry is %v; the least is 1ms", c.Retry)
	return errors.Join(faults...)
}

func millis(d time.Duration) presence.Millis { return presence.Millis(d.Milliseconds()) }
