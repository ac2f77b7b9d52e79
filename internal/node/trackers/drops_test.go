package trackers

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

type countedDrops struct {
	store.DroppedPoints
	failure        error
	writes, points int64
}

func (c *countedDrops) AddDrops(_ context.Context, drops map[presence.UserID][]model.Drop) error {
	c.writes++
	if c.failure == nil {
		for _, d := range drops[1] {
			c.points += d.Count
		}
	}
	return c.failure
}

func TestDropLog_AFloodIsWrittenOncePerFlush(t *testing.T) {
	db := &countedDrops{}
	log := newDropLog(db)
	for _, db.failure = range []error{nil, context.DeadlineExceeded, nil} {
		for range 1000 {
			log.AddDrop(t.Context(), 1, model.Drop{Device: "pixel", Count: 1})
		}
		log.flush(t.Context())
	}
	require.EqualValues(t, directDrops+3, db.writes)
	require.EqualValues(t, 3000, db.points, "a failed write is repeated")
	log.flush(t.Context())
	require.Empty(t, log.users)
}
