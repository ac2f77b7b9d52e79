package alerts

import (
	"cmp"
	"context"
	"time"

	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/work/job"
	"github.com/kith-nearby/kith/presence"
)

const (
	crossingPoll = time.Second
	// crossingLag lets a session that has resumed a wait end it first. It knows better who is in range.
	crossingLag = presence.Millis(1000)
	// historyRows bounds one search for a user's last fix.
	historyRows = 10_000
)

// ResendTime is how long after an outage phones may cancel a pending crossing with the fixes that
// they could not send.
const ResendTime = time.Minute

// ConfirmCrossings returns the job that announces the pending arrivals and departures of users who
// have gone offline, when their wait is over. It first waits for ResendTime, and after a failure of
// the database for as long as that has lasted, up to the same time.
func (s Service) ConfirmCrossings() func(context.Context) {
	const resend = presence.Millis(ResendTime / time.Millisecond)
	started := s.rules().Now
	return func(ctx context.Context) {
		resumeAt, failedAt := started+resend, presence.Millis(0)
		job.Job{
			Name: "crossings", Failure: "cannot announce pending arrivals; retrying",
			Every: crossingPoll, Due: job.DueIn(s.Store, job.Crossings, s.c.Now),
		}.Run(ctx, s.c.Log, func(ctx context.Context) (time.Duration, error) {
			rules := s.rules()
			due := rules.Now - crossingLag
			if failedAt != 0 || due < resumeAt {
				due = 0 // only tests the database
			}
			n, err := s.Store.ConfirmCrossings(ctx, due, rules)
			switch {
			case err != nil:
				failedAt = cmp.Or(failedAt, rules.Now)
			case failedAt != 0:
				resumeAt, failedAt = max(resumeAt, rules.Now+min(rules.Now-failedAt, resend)), 0
			case n > 0:
				s.c.Stored(ctx)
				return time.Millisecond, nil
			}
			return job.NextTick, err
		})
	}
}

// lastReported returns the user's newest precise fix of the last week, or nil if it cannot be
// found. History is read in ascending order, so short periods are tried first.
func (s Service) lastReported(ctx context.Context, user presence.UserID) *presence.Position {
	for _, period := range []time.Duration{time.Hour, 4 * time.Hour, 24 * time.Hour, 7 * 24 * time.Hour} {
		from := s.rules().Now - presence.Millis(period.Milliseconds())
		page, err := s.Store.Query(ctx, store.HistoryQuery{User: user, From: from, Limit: historyRows})
		if err != nil || page.Next != "" {
			return nil
		}
		for i := len(page.Rows) - 1; i >= 0; i-- {
			if fix := &page.Rows[i].Fix; !fix.Coarse() && !fix.Nowhere() {
				return &presence.Position{At: fix.At, TS: fix.TS, Accuracy: fix.Accuracy}
			}
		}
	}
	return nil
}
