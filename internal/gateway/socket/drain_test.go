package socket

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/work/task"
	"github.com/kith-nearby/kith/presence"
)

func TestGW12_ClientsThatAreLeftAtTheDeadlineReturnOverSomeTime(t *testing.T) {
	s := newStage(t, nil)
	clients := make([]*client, minReturns/2)
	for i := range clients {
		clients[i] = s.connected(presence.PublicID(fmt.Sprint("u", i)))
	}
	defer task.Start(t.Context(), func(ctx context.Context) {
		s.hub.DrainBy(ctx, func(int) bool { return false }, "maintenance")
	})()
	var latest time.Duration
	for _, c := range clients {
		latest = max(latest, time.Duration(c.readType("drain")["retry_after_ms"].(float64))*time.Millisecond)
	}
	require.Greater(t, latest, clusterRetry)
	require.LessOrEqual(t, latest, time.Second/2)
}
