package actors

import (
	"log/slog"
	"time"
)

// Row connects a [Persistent] with its row in the database. Embed it by value.
type Row struct {
	// Key is the key of the actor's Name. It is set before each Step.
	Key string `json:"-"`
	// Wake is the actor's deadline; zero = none. It is saved with the state, and cleared before
	// the Step for Due. A load rounds it up to a millisecond.
	Wake time.Time `json:"-"`

	skipSave bool
	intact   bool // set before each Step, so that a reset of the whole state shows
}

// SkipSave spares the current Step the encoding of the state and the commit. Its answer may then
// come from a stale copy of the actor. Its changes are saved by a later Step or when the actor
// stops, and are lost in a crash.
//
// It has no effect in a Step that changes Wake, adds one of the Users, handles Due or UserErased,
// or stops the actor.
func (r *Row) SkipSave() { r.skipSave = true }

// LogValue implements slog.LogValuer. It hides the key, and the whole struct that embeds the Row,
// because either may hold a position.
func (Row) LogValue() slog.Value { return slog.StringValue("(hidden)") }

//lint:ignore U1000 the Cores of applications implement Persistent with it, by embedding a Row
func (r *Row) row() *Row { return r }
