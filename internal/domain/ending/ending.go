// Package ending carries, between a command and the store, what restores and imports do about
// access that has ended. It travels in a context, so the store's public interfaces stay as they are.
package ending

import (
	"context"

	"github.com/kith-nearby/kith/presence"
)

// Report is what a restore has ended although no user has.
type Report struct {
	// Unverified means that no later state of the database showed what users had ended since the
	// backup. All follow links, invites, guests and subscriptions were therefore ended.
	Unverified             bool
	Links, Invites, Guests int // Guests includes the viewers of links
	// Unalerted lists the users who have lost a push subscription or an ntfy topic, in order.
	Unalerted []presence.PublicID
}

type reportKey struct{}

// WithReport makes a restore fill in r.
func WithReport(ctx context.Context, r *Report) context.Context {
	return context.WithValue(ctx, reportKey{}, r)
}

// Publish fills in the report of WithReport, if there is one.
func Publish(ctx context.Context, r Report) {
	if to, ok := ctx.Value(reportKey{}).(*Report); ok {
		*to = r
	}
}

type skippedKey struct{}

// SkipRemoved makes an import skip the friendships that were recently removed, and count them in skipped.
func SkipRemoved(ctx context.Context, skipped *int) context.Context {
	return context.WithValue(ctx, skippedKey{}, skipped)
}

// Skipped returns the counter of SkipRemoved, or nil.
func Skipped(ctx context.Context) *int {
	n, _ := ctx.Value(skippedKey{}).(*int)
	return n
}
