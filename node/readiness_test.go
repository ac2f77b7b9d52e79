package node

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/store"
	"github.com/kith-nearby/kith/store/sqlite"
)

func TestReadiness(t *testing.T) {
	now := time.UnixMilli(0).Add(time.Hour)
	var down error
	r := &readiness{ping: func(context.Context) error { return down }, now: func() time.Time { return now }}
	require.Equal(t, "starting", r.NotReady())
	r.set(serving)
	require.Empty(t, r.NotReady())
	r.wait()
	down = store.ErrUnavailable
	require.Empty(t, r.NotReady(), "the last answer holds for a while")
	r.wait()
	require.Empty(t, r.NotReady())
	now = now.Add(pingEvery)
	r.NotReady()
	r.wait()
	require.Equal(t, "store_down", r.NotReady())
	down = fmt.Errorf("%w: %w", store.ErrUnavailable, sqlite.ErrNoWrites)
	now = now.Add(pingEvery)
	r.NotReady()
	r.wait()
	require.Equal(t, ports.StoreFull, r.NotReady(), "who comes is let in")
	down = nil
	now = now.Add(pingEvery)
	r.NotReady()
	r.wait()
	require.Empty(t, r.NotReady())
	r.set(draining)
	require.Equal(t, "draining", r.NotReady())
}
