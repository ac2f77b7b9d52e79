package postgres

import (
	"math"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/testkit/pgtest"
	"github.com/kith-nearby/kith/internal/testkit/s3test"
)

// twoDevices stores more fixes of the phone, and imported ones at the same times.
func (w *walkers) twoDevices(fixes int) {
	b := &model.Batch{User: w.users[0], Device: "import"}
	for n := range fixes {
		b.Fixes = append(b.Fixes, walk(w.next+n))
	}
	w.add(fixes)
	require.NoError(w.t, w.db.Append(w.t.Context(), []*model.Batch{b}))
}

func TestDeleteDeviceHistory(t *testing.T) {
	t.Parallel()
	ctx, db := t.Context(), withArchive(open(t, pgtest.URL(t), Options{}), s3test.New(t), time.Minute)
	w, h := newWalkers(t, db, 1), db.history
	user := w.users[0]
	deleteImport := func() { require.NoError(t, db.DeleteDeviceHistory(ctx, user, "import", math.MinInt64, math.MaxInt64)) }
	readStep := func() *deviceStep {
		step := &deviceStep{h: h, device: "import"}
		require.NoError(t, step.read(ctx, span{user, math.MinInt64, math.MaxInt64}))
		return step
	}

	// All tiers, in several steps.
	w.twoDevices(120)
	require.NoError(t, compact(ctx, db))
	w.twoDevices(20)
	require.NoError(t, db.PackHistory(ctx, true, silent))
	w.twoDevices(20)
	h.step = 50
	deleteImport()
	h.step = deleteStep
	w.requireFixes(user, 0)
	require.NoError(t, compact(ctx, db))
	w.requireFixes(user, 0)
	require.Zero(t, w.count("history_deletion"))
	require.Len(t, readStep().objectRows, w.next, "the objects hold only the phone's fixes")

	// An object that was written before the deletion enters the catalog after it.
	w.twoDevices(10)
	require.NoError(t, db.PackHistory(ctx, true, silent))
	r := &rewrite{h: h, day: dayOf(walk(w.next - 1).TS), bucket: int64(user) / bucketSize, key: "late.parquet"}
	objects := readStep().archived
	r.previous = objects[len(objects)-1:]
	require.NoError(t, h.move(ctx, func(t *tx) error {
		t.exec("INSERT INTO history_upload (key, bucket, day) VALUES ($1, $2, $3)", r.key, r.bucket, r.day)
		t.nextRevision(&r.revision)
		return nil
	}))
	require.NoError(t, r.upload(ctx))
	deleteImport()
	require.NoError(t, h.move(ctx, r.publish))
	require.NoError(t, compact(ctx, db))
	w.requireFixes(user, 0)

	// A step does not bring back rows that were deleted after it had read them.
	w.twoDevices(10)
	require.NoError(t, compact(ctx, db))
	step := readStep()
	require.NoError(t, db.DeleteHistory(ctx, user, math.MinInt64, walk(w.next-5).TS))
	require.ErrorIs(t, h.move(ctx, step.commit), errOutdated)
	deleteImport()
	w.requireFixes(user, w.next-5)
}
