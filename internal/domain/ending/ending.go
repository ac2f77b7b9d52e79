// Package ending carries, between the operator and the store, what restores, imports and lists do about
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

type restoreKey struct{}

// Restore lets the operator's changes under ctx restore friendships that users have ended.
func Restore(ctx context.Context) context.Context {
	return context.WithValue(ctx, restoreKey{}, true)
}

// Restores reports whether ctx derives from Restore.
func Restores(ctx context.Context) bool { return ctx.Value(restoreKey{}) != nil }
