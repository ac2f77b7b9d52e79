package account

import (
	"context"
	"slices"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

const (
	silenceBatch = 500
	// silenceCheck bounds how far the stored time lags behind the last report. A node that
	// crashes has not stored its users' last reports.
	silenceCheck = presence.Millis(10 * 60_000)
	// silenceReturn is how long tracking apps get to report after the server was down.
	silenceReturn = presence.Millis(20 * 60_000)
	// silenceRetry is the delay of a notification while a node does not answer.
	silenceRetry = presence.Millis(60_000)
)

// CheckSilences notifies users of friends who have been silent for model.SilentAfter, and
// reports whether more checks are due. It uses only the time that Me shows as last seen, which
// is the same for a friend who hides and one whose phone is dead.
func (a *Accounts) CheckSilences(ctx context.Context, db store.AlertChoices) (more bool, err error) {
	now := a.millis()
	all, err := db.DueSilences(ctx, now, silenceBatch)
	if err != nil || len(all) == 0 {
		return false, err
	}
	friends := make([]store.UserRef, len(all))
	for i := range all {
		friends[i].ID = noUser
		if s := &all[i]; a.visible(&s.Viewer, &s.Friend, now) {
			friends[i] = store.UserRef{ID: s.Friend.Friend, Public: s.Friend.Public}
		}
	}
	states, unanswered, err := a.inspectFriends(ctx, friends)
	if err != nil {
		return false, err
	}
	for i := range all {
		s, live := &all[i], states
		if friends[i].ID == noUser { // the friend may have been inspected for another viewer
			live = nil
		}
		seen := presence.Area.TimeFor(a.myFriend(&s.Viewer, &s.Friend, live, now).LastSeen)
		if a.hidesFrom(&s.Viewer, &s.Friend, now) {
			s.Seen = 0
		}
		judgeSilence(s, seen, now, len(unanswered) > 0)
	}
	return len(all) == silenceBatch, db.SettleSilences(ctx, postponeNotifications(all), now)
}

// postponeNotifications leaves a few notifications of a full batch due, until the last batch of
// the pass. Unlike the other checks, they wait for locks, which would slow down every batch.
func postponeNotifications(all []store.Silence) []store.Silence {
	quiet := slices.DeleteFunc(slices.Clone(all), func(s store.Silence) bool { return s.Notify })
	if len(all) == silenceBatch && len(quiet) > silenceBatch*9/10 {
		return quiet
	}
	return all
}

// judgeSilence updates a check with the time at which the friend was last seen; 0 = unknown.
func judgeSilence(s *store.Silence, seen, now presence.Millis, partial bool) {
	first, overdue := s.Seen == 0, now-s.Due > silenceCheck
	s.Seen, s.Due = max(s.Seen, seen), now+silenceCheck
	switch end := s.Seen + model.SilentAfter; {
	case s.Seen <= s.Alerted:
	case now < end:
		s.Due = min(s.Due, end)
	case first: // the silence began before the user asked
		s.Alerted = s.Seen
	case overdue:
		s.Due = now + silenceReturn
	case partial && now < end+silenceCheck:
		s.Due = now + silenceRetry
	default:
		s.Alerted, s.Notify = s.Seen, true
	}
}
