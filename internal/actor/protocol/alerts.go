package protocol

import (
	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// WatchlistChanged says that the user's places, SOS or alert choices have changed in the store.
type WatchlistChanged struct{ actors.Msg }

// ReadWatchlist is the request of a Call. It is answered by a *model.Watchlist.
type ReadWatchlist struct{ User presence.UserID }

// AskPosition asks where the user is. It is answered by an OwnPosition.
type AskPosition struct {
	actors.Msg
	Ask  actors.Ask
	Sent *model.Fix // came with an SOS; nil = none
}

// OwnPosition is a user's position as friends see it.
type OwnPosition struct {
	Fix, Cell *presence.Position // for `exact` and `area`; nil = none that friends may know
	Shares    model.ShareRev
	Trusted   bool // Fix is current, precise and confirmed
	Loading   bool // a better answer may follow shortly
	Outdated  bool // the session has had no fix, so friends may have seen a later one in an earlier session
}

// Closing says that the node is about to stop its actors, so that pending arrivals and departures are stored.
type Closing struct{ actors.Msg }
