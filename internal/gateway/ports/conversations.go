package ports

import (
	"context"

	"github.com/kith-nearby/kith/internal/domain/greeting"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// GreetingPage is a page of a user's greetings, with the settings that apply to them.
type GreetingPage struct {
	Greetings  []greeting.Greeting
	Next       string // the cursor of the next page; "" = this is the last
	MatchShare string // strangers.match_share
	Replies    bool   // strangers.replies
}

// Conversations are the greetings on users' lists. Its refusals are the errors of package greeting.
type Conversations interface {
	// List returns a page, newest first. Errors: ErrBadCursor.
	List(ctx context.Context, user presence.UserID, cursor string) (GreetingPage, error)
	// Reply adds a message, unless one with the same key is there.
	Reply(ctx context.Context, user presence.UserID, id, text, key string) error
	// Close withdraws or declines a greeting, and takes it off the user's list.
	Close(ctx context.Context, user presence.UserID, id string) error
}

// Reports are the stored reports of strangers.
type Reports interface {
	// List returns a page, newest first, and the cursor of the next. Errors: ErrBadCursor.
	List(ctx context.Context, cursor string) (page []greeting.Report, next string, err error)
	// Close deletes a report. Errors: ErrNotFound.
	Close(ctx context.Context, id string) error
	// CloseBy deletes the reports that a user has filed, and returns their number. Errors: ErrNotFound.
	CloseBy(ctx context.Context, reporter presence.PublicID) (int, error)
}

// Pools admits the browsers of invited users to pools of strangers.
type Pools interface {
	// SetPools replaces a user's pools.
	SetPools(ctx context.Context, user presence.PublicID, pools model.Pools) error
}
