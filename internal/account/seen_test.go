package account

import (
	"context"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors/user"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/work/task"
	"github.com/kith-nearby/kith/presence"
)

// lateStore refuses writes of last-seen times before a time, and hangs in Ending if it is told to.
type lateStore struct {
	store.Database
	from  time.Time
	hangs bool
	seen  []store.Sighting
}

func (s *lateStore) Ending(ctx context.Context, _ presence.Millis, _ int) ([]store.Ending, error) {
	if s.hangs && task.Pause(ctx, time.Until(s.from)) {
		s.hangs = false
	}
	return nil, ctx.Err()
}

func (s *lateStore) Seen(_ context.Context, all []store.Sighting) error {
	if time.Now().Before(s.from) {
		return store.ErrUnavailable
	}
	s.seen = append(s.seen, all...)
	return nil
}

func TestO14_LastSeenOutlastsAnOutageAndTheActor(t *testing.T) {
	for _, hangs := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			db := &lateStore{from: began.Add(time.Minute), hangs: hangs}
			a := &Accounts{Store: db, Now: time.Now}
			a.Inspect = func(context.Context, presence.UserID, bool) (user.Snapshot, bool, error) {
				if time.Since(began) < 3*time.Second {
					return user.Snapshot{}, false, context.DeadlineExceeded
				}
				return user.Snapshot{Heard: 42}, time.Since(began) < 5*time.Second, nil
			}
			a.Leaves(7, time.Second)
			stop := task.Start(t.Context(), func(ctx context.Context) { a.Keep(ctx, slog.New(slog.DiscardHandler)) })
			time.Sleep(2 * time.Minute)
			stop()
			require.Equal(t, []store.Sighting{{User: 7, At: 42}}, db.seen)
		})
	}
}
