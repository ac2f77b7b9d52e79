package alerts

import (
	"context"
	"errors"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// outageStore fails from down to up, and notes when crossings were next confirmed.
type outageStore struct {
	Database
	down, up, resumed time.Time
}

func (s *outageStore) ConfirmCrossings(_ context.Context, due presence.Millis, _ store.AlertRules) (int, error) {
	switch now := time.Now(); {
	case now.Before(s.down):
	case now.Before(s.up):
		return 0, errors.New("the database is down")
	case due != 0 && s.resumed.IsZero():
		s.resumed = now
	}
	return 0, nil
}

func TestCrossingsWaitAfterAnOutageOfTheDatabase(t *testing.T) {
	for outage, wait := range map[time.Duration]time.Duration{20 * time.Second: 20 * time.Second, 10 * time.Minute: ResendTime} {
		synctest.Test(t, func(t *testing.T) {
			db := &outageStore{down: time.Now().Add(5 * time.Minute)}
			db.up = db.down.Add(outage)
			s := Service{Recorder: &Recorder{c: Config{Now: time.Now, Log: slog.New(slog.DiscardHandler)}}, Store: db}
			ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
			defer cancel()
			s.ConfirmCrossings()(ctx)
			require.WithinDuration(t, db.up.Add(wait), db.resumed, 3*time.Second, "after an outage of %v", outage)
		})
	}
}
