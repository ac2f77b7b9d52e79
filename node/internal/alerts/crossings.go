package alerts

import (
	"context"
	"time"

	"github.com/kith-nearby/kith/internal/task"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/store"
)

const (
	crossingPoll = time.Second
	// crossingLag lets a session that has resumed a wait end it first. It knows better who is in range.
	crossingLag = presence.Millis(1000)
	// historyRows bounds one search for a user's last fix.
	historyRows = 10_000
)

// ConfirmCrossings is the job that announces the pending arrivals and departures of users who
// have gone offline, when their wait is over.
func (s Service) ConfirmCrossings(ctx context.Context) {
	for pause, failing := crossingPoll, false; task.Pause(ctx, pause); {
		rules := s.rules()
		n, err := s.Store.ConfirmCrossings(ctx, rules.Now-crossingLag, rules)
		if err != nil && !failing && ctx.Err() == nil {
			s.c.Log.Warn("cannot announce pending arrivals; retrying", "err", err)
		}
		if pause, failing = task.UntilTick(crossingPoll), err != nil; n > 0 && !failing {
			s.c.Stored(ctx)
			pause = time.Millisecond
		}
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
