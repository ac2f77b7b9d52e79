package postgres

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/store/internal/sqlstore"
	"github.com/kith-nearby/kith/internal/testkit/pgtest"
)

// curbCost returns the buffers for the curbs of a user who hides from one friend, in a room that has
// filled since the statistics were collected.
func curbCost(t *testing.T, peers int) int {
	ctx, address := t.Context(), pgtest.URL(t)
	db := open(t, address, Options{})
	ann := newUser(t, db, "ann")
	room, _, err := db.CreateRoom(ctx, store.NewRoom{ID: "r", Owner: ann, Capacity: 1000, Until: now + 1}, now)
	require.NoError(t, err)
	pgtest.Exec(t, address, fmt.Sprintf(`ALTER TABLE stay SET (autovacuum_enabled = off);
		INSERT INTO "user" (public, created) SELECT 'u' || n, 1 FROM generate_series(1, 1000) n;
		INSERT INTO friendship ("user", friend, rev, mode, their_mode) VALUES (1, 2, 1, 2, 0), (2, 1, 1, 0, 2);
		INSERT INTO stay (room, "user", role, here, visit, since) SELECT 1000 + id, id, 1, 1, 1, 1 FROM "user" WHERE id > 1;
		ANALYZE stay, friendship;
		INSERT INTO stay (room, "user", role, here, visit, since) SELECT %d, n, 1, 1, 1, 1 FROM generate_series(2, %d) n`, room.Key, peers))
	meter := &bufferMeter{backend: backend{db}}
	count := func() int {
		meter.buffers = 0
		require.Len(t, must(sqlstore.New(meter, dialect).Curbs(ctx, room.Key, ann)), 1)
		return meter.buffers
	}
	return min(count(), count()) // a first call also plans the statement
}

func TestCurbsCostNoMoreInALargeRoom(t *testing.T) {
	t.Parallel()
	require.LessOrEqual(t, curbCost(t, 1000), 2*curbCost(t, 100))
}
