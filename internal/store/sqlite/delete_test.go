package sqlite

import (
	"bytes"
	"context"
	"math"
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// aheadBatch has the rows from to to of testBatch, every third from a clock that is ahead.
func aheadBatch(user presence.UserID, from, to int) []*model.Batch {
	b := &model.Batch{User: user, Device: "the-device-to-look-for"}
	for n := from; n < to; n++ {
		f := testBatch(user, n).Fixes[0]
		if n%3 == 0 {
			f.Sent = f.TS + 3_600_000
		}
		b.Fixes = append(b.Fixes, f)
	}
	return []*model.Batch{b}
}

func timeOfRow(n int) presence.Millis { return testBatch(0, n).Fixes[0].TS }

// keepUntil does the work of a stopped keeper until done, or until there is none.
func keepUntil(t *testing.T, db *DB, done func() bool) {
	t.Helper()
	for worked := true; worked && !done(); {
		var err error
		worked, err = db.step(t.Context())
		require.NoError(t, err)
	}
}

// midMerge returns a store without background work that has rows 0 to 199 in two runs, of
// which a merge has copied about half, and rows 200 to 209 in the log.
func midMerge(t *testing.T, path string) (*DB, presence.UserID) {
	db := openAt(t, path, tiny)
	db.cancel()
	db.keeper.done.Wait()
	u, _, err := db.Ensure(t.Context(), "ann", 1)
	require.NoError(t, err)
	for _, from := range []int{0, 100} {
		require.NoError(t, db.Append(t.Context(), aheadBatch(u.ID, from, from+100)))
		keepUntil(t, db, func() bool { return db.history.freezing == nil })
	}
	keepUntil(t, db, func() bool {
		m := db.keeper.merges
		return len(m) > 0 && m[0].after != nil && m[0].after.ts >= timeOfRow(100)
	})
	require.Len(t, db.keeper.merges, 1)
	require.NoError(t, db.Append(t.Context(), aheadBatch(u.ID, 200, 210)))
	return db, u.ID
}

func TestDeleteHistory_AMergeContinuesWithoutTheRows(t *testing.T) {
	db, user := midMerge(t, emptyFile(t, "kith.db"))
	merge := db.keeper.merges[0]
	require.NoError(t, db.DeleteHistory(t.Context(), user, timeOfRow(10), timeOfRow(205)))
	require.Equal(t, []*build{merge}, db.keeper.merges)
	keepUntil(t, db, func() bool { return false })
	require.Equal(t, 15, countRows(t, db, user))
}

func TestDeleteHistory_Q7_InterruptedAfterAnyStep(t *testing.T) {
	for steps, more := 1, true; more; steps++ {
		path := emptyFile(t, "kith.db")
		db, user := midMerge(t, path)
		d := deletion{db: db, deletedRange: deletedRange{user: user, from: timeOfRow(10), to: timeOfRow(205)}}
		phases := []func(context.Context) (bool, error){d.stepLog, d.stepRuns}
		for range steps {
			again, err := phases[0](t.Context())
			require.NoError(t, err)
			if !again {
				phases = phases[1:]
			}
		}
		more = len(phases) > 0
		left := countRows(t, db, user)
		keepUntil(t, db, func() bool { return false })
		require.NoError(t, db.Close())

		db = openAt(t, path, tiny)
		require.Equal(t, left, countRows(t, db, user), "after %d steps", steps)
		require.NoError(t, db.Append(t.Context(), aheadBatch(user, 0, 210)))
		require.Equal(t, 210, countRows(t, db, user), "after %d steps", steps)
	}
}

func TestDeleteHistory_NothingIsLeftInTheFiles(t *testing.T) {
	path := emptyFile(t, "kith.db")
	db := openAt(t, path, tiny)
	u, _, err := db.Ensure(t.Context(), "ann", 1)
	require.NoError(t, err)
	for n := 0; n < 210; n += 10 {
		require.NoError(t, db.Append(t.Context(), aheadBatch(u.ID, n, n+10)))
	}
	found := func() bool {
		var text []byte
		for _, file := range []string{path + "-wal", path} { // in the direction of a checkpoint
			part, err := os.ReadFile(file)
			require.NoError(t, err)
			text = append(text, part...)
		}
		return bytes.Contains(text, []byte("the-device-to-look-for"))
	}
	require.True(t, found())
	require.NoError(t, db.DeleteHistory(t.Context(), u.ID, 0, math.MaxInt64))
	require.Eventually(t, func() bool { return db.eraser.traces.Load() == 0 }, patience, 5*time.Millisecond)
	require.False(t, found())
}
