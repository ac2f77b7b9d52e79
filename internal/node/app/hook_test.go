package app

import (
	"bytes"
	"context"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

func TestA5_SlowOrPanickingHook(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log bytes.Buffer
		var heard []string
		release := make(chan struct{})
		h := NewHook(func(ctx context.Context, p *model.FeedPosition) {
			switch heard = append(heard, p.Name); p.Name {
			case "panics":
				panic("at 47.141")
			case "stalls":
				select {
				case <-release:
				case <-ctx.Done():
				}
			}
		}, prometheus.NewRegistry(), slog.New(slog.NewTextHandler(&log, nil)))
		stop := h.Start()
		defer func() { require.NoError(t, stop(context.Background())) }()
		publish := func(user presence.UserID, name string) {
			h.Publish(&model.FeedPosition{User: user, Name: name})
			synctest.Wait()
		}

		publish(1, "panics")
		publish(1, "stalls")
		publish(2, "expires")
		time.Sleep(maxWait + time.Second)
		publish(3, "old")
		publish(3, "new")
		publish(4, "hides")
		h.Withdraw(&model.FeedWithdrawal{User: 4})
		h.Publish(&model.FeedPosition{User: 5, Name: "stranger", Cell: 1}) // A4
		release <- struct{}{}
		synctest.Wait()
		require.Equal(t, []string{"panics", "stalls", "new"}, heard)
		require.Contains(t, log.String(), "position hook")
		require.NotContains(t, log.String(), "47.141")

		publish(1, "stalls") // until stop
		for user := range presence.UserID(maxQueued + 1) {
			h.Publish(&model.FeedPosition{User: user})
		}
		for _, c := range []prometheus.Counter{h.panicked, h.expired, h.replaced, h.withdrawn, h.full} {
			require.EqualValues(t, 1, testutil.ToFloat64(c))
		}
	})
}
