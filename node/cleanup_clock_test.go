package node

import (
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/node/backing"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/node/nodetest"
	"github.com/kith-nearby/kith/presence"
)

func TestCleanupFollowsTheClockOfTheNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cfg := nodetest.Config(t)
		now := func() time.Time { return time.Now().Add(-72 * time.Hour) }
		common, err := backing.Open(t.Context(), &cfg, slog.New(slog.DiscardHandler), now, nil, nil)
		require.NoError(t, err)
		defer common.Close()
		u, _, err := common.Store.Ensure(t.Context(), "ann", 1)
		require.NoError(t, err)
		optIn := func(lasts presence.Millis, pool *string) string {
			at := presence.Millis(now().UnixMilli())
			m, err := common.Store.OptIn(t.Context(), u.ID, store.OptIn{
				MeetingChange: model.MeetingChange{Until: min(lasts, 1) * (at + lasts), Pool: pool},
				Now:           at, Tick: at, Check: func(model.Meeting) error { return nil },
			})
			require.NoError(t, err)
			return m.Pool
		}
		optIn(3600_000, new("fair"))
		optIn(0, nil)
		time.Sleep(3 * time.Minute)
		require.Equal(t, "fair", optIn(3600_000, nil), "the last pool is kept for a day")
	})
}
