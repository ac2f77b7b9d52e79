package protocol

import (
	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/scratch"
	"github.com/kith-nearby/kith/internal/model"
)

// Counter is something that Cores count, for metrics.
type Counter uint8

// The counters. GoneBy is followed by one for each model.Reason.
const (
	Entered         Counter = iota // friends who entered a view
	GoneBy                         // friends who left a view, by reason
	_                              // stale
	_                              // offline
	_                              // hidden
	_                              // unfriended
	Owed                           // messages to a friend that were owed, and sent
	Avoided                        // messages to a friend that a quiet zone saved
	FixLive                        // fixes that moved their user
	FixLate                        // fixes older than the user's current one: history only
	FixDuplicate                   // fixes seen before
	FixHeld                        // fixes too far from the last, or too rough, to be shown at once
	FixCoarse                      // fixes less accurate than presence.CoarseAccuracy
	FixFuture                      // fixes ahead of the server's clock, taken at its time
	ToldLate                       // things told that were older than what is known
	ToldUnknown                    // things told by somebody who is not a friend
	PendingFull                    // introductions dropped because too many wait for the store
	RoomWaitingFull                // messages refused because too many wait for the store to say what a room is
	Unhandled                      // messages that a Core does not know
	Counters                       // how many there are
)

// GoneFor is the counter of friends who left a view for reason r.
func GoneFor(r model.Reason) Counter { return GoneBy + Counter(r) }

// Count adds n to a counter.
func Count(out *actors.Outbox, c Counter, n int) { out.Counts[c] += uint64(n) }

var _ = scratch.Counts{Counters - 1: 0} // does not compile if they do not fit
