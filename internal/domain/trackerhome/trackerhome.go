// Package trackerhome describes how a store records the node that serves each phone without a socket.
package trackerhome

import (
	"context"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// Slots is the number of parts into which the trackers of each home are divided.
const Slots = 1024

// Slot returns the part that has a user's tracker. The factor spreads consecutive
// ids over all slots. The index tracker_home has the same expression.
func Slot(user presence.UserID) int { return int(user % Slots * 633 % Slots) }

// Move says that a session of a user runs at Home.
type Move struct {
	User    presence.UserID
	Home    store.Home
	Session model.Session
}

// Range selects the trackers of one home in consecutive slots.
type Range struct {
	Home     store.Home
	From, To int             // slots; To is excluded
	After    presence.UserID // in the slot From, only users above this one
}

// Store lets the nodes of a cluster find the trackers of a node that has gone, without
// reading the others. Neither MoveTrackers nor SaveTrackers replaces the home of a later session,
// so the order of the nodes' writes does not matter.
type Store interface {
	// MoveTrackers stores the homes of those users who have a tracker. A user may occur only once.
	MoveTrackers(ctx context.Context, moves []Move) error
	// HomesOfTrackers returns the homes that have a tracker, in order.
	HomesOfTrackers(ctx context.Context) ([]store.Home, error)
	// TrackersIn returns at most limit trackers, in order of slot and user. Heard is 0 if
	// the user is suspended, or was signed out after the report.
	TrackersIn(ctx context.Context, r Range, limit int) ([]store.Tracker, error)
}
