package webhook

import (
	"context"
	"time"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/work/job"
	"github.com/kith-nearby/kith/presence"
)

// Shaken says that users may have ended without a word: a node has died.
func (w *Webhooks) Shaken() { wake(w.shaken) }

// Resync has the present state sent to all endpoints.
func (w *Webhooks) Resync(ctx context.Context) error {
	if err := w.store.Resync(ctx, w.now()); err != nil {
		return err
	}
	wake(w.resync)
	return nil
}

const (
	// reviewEvery is the pause between two comparisons of what was told with the views.
	reviewEvery = 5 * time.Minute
	// atATime is how many users, or pairs, are read from the store together.
	atATime = 256
)

const (
	auditFailure  = "webhooks: the audit of stored views failed; will retry"
	resyncFailure = "webhooks: cannot queue the current state; will retry"
)

// keep compares what was told with the users' views, first once everybody could come back
// after the start, and has the present state sent to who needs it.
func (w *Webhooks) keep(ctx context.Context) {
	report := func(name, failure string, err error) {
		if err != nil && ctx.Err() == nil {
			job.Failures.WithLabelValues(name).Inc()
			w.c.Log.Warn(failure, "job", name, "err", err)
		}
	}
	for wait := w.c.Return; ctx.Err() == nil; {
		select {
		case <-time.After(wait):
			report("webhook-audit", auditFailure, w.review(ctx))
			report("webhook-resync", resyncFailure, w.repeat(ctx))
			wait = max(reviewEvery, w.c.Return)
		case <-w.shaken:
			wait = w.c.Return
		case <-w.resync:
			report("webhook-resync", resyncFailure, w.repeat(ctx))
		case <-ctx.Done():
		}
	}
}

// review has all users near whom somebody is by what was told publish the difference. The
// next review finds what an error keeps this one from.
func (w *Webhooks) review(ctx context.Context) error {
	for after := presence.UserID(0); ; {
		told, err := w.store.Told(ctx, after, atATime)
		if err != nil || len(told) == 0 {
			return err
		}
		for _, near := range told {
			here, err := w.users.Review(ctx, near.User, near.Friends)
			if err != nil {
				return err
			}
			if here {
				continue
			}
			for _, friend := range near.Friends {
				w.Publish(&model.Transition{User: near.User, Friend: friend, At: w.now(), Session: near.Session})
			}
		}
		after = told[len(told)-1].User
	}
}

// repeat makes events of the present state. After an error the next review goes on.
func (w *Webhooks) repeat(ctx context.Context) error {
	for more := true; more; {
		var err error
		if more, err = w.store.Repeat(ctx, atATime, w.now()); err != nil {
			return err
		}
		w.Wake()
	}
	return nil
}
