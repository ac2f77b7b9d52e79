package store

import (
	"context"

	"github.com/kith-nearby/kith/presence"
)

// ShortQuery asks for the histories of many users.
type ShortQuery struct {
	Users    []presence.UserID // each once
	From, To presence.Millis   // as in HistoryQuery
	Limit    int               // of all rows together
}

// ShortHistory is one user's part of the answer to a ShortQuery.
type ShortHistory struct {
	Whole bool         // false = it was not read, and needs a Query
	Rows  []HistoryRow // what all pages of a Query would hold
}

// ShortHistories is a store in which a Query costs several round trips, however little it returns.
type ShortHistories interface {
	// QueryShort reads many histories at once. It answers for the first users, in their order, and for at least one.
	QueryShort(ctx context.Context, q ShortQuery) ([]ShortHistory, error)
}
