// Package ending carries, between the operator and the store, what restores, imports and lists do about
// access that has ended. It travels in a context, so the store's public interfaces stay as they are.
package ending

import (
	"context"
	"time"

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
	// Calling lists the users whose SOS was on, in order.
	Calling []presence.PublicID
	// Keyless lists the users who have lost the key of an app or a browser, in order.
	Keyless []presence.PublicID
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

type issuedKey struct{}

// SkipErased keeps the calls under ctx from creating a user whose id has been erased.
func SkipErased(ctx context.Context) context.Context { return OnBehalfOfToken(ctx, time.Time{}) }

// OnBehalfOfToken is SkipErased for the erasures that a token predates. A token without a time predates all.
func OnBehalfOfToken(ctx context.Context, issued time.Time) context.Context {
	return context.WithValue(ctx, issuedKey{}, presence.Millis(issued.UnixMilli()))
}

// MayCreate reports whether ctx may create a user whose id was erased before a time.
func MayCreate(ctx context.Context, erasedBefore presence.Millis) bool {
	issued, limited := ctx.Value(issuedKey{}).(presence.Millis)
	return !limited || issued >= erasedBefore
}

// NotBefore returns the earliest iat that is certain to follow a time. iat counts whole seconds.
func NotBefore(t time.Time) presence.Millis {
	return presence.Millis(t.Truncate(time.Second).Add(time.Second).UnixMilli())
}
