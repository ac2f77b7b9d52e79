package lastknown

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store/sqlite"
)

func TestSpareWrites_AreBoundedAndWaitForTheStore(t *testing.T) {
	now := time.Unix(1e9, 0)
	positions := New(new(sqlite.DB), time.Hour, func() time.Time { return now }, nil)
	spare := positions.newSpareWrites()
	allowedAfter := func(d time.Duration) (n int) {
		now = now.Add(d)
		for range 10_000 {
			if spare.Allow() {
				n++
			}
		}
		return n
	}
	require.Equal(t, 50, allowedAfter(time.Hour))
	require.Equal(t, 5, allowedAfter(time.Second))
	for range positionBatch {
		positions.Queue.Add(new(model.LastKnown))
	}
	require.Zero(t, allowedAfter(time.Hour))
}
