package postgres

import (
	"math"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// forget does what kith history verify --forget does.
func forget(t *testing.T, db *DB) (kept []string) {
	t.Helper()
	return must(db.ForgetProblems(t.Context(), must(db.VerifyArchive(t.Context(), func(int, int) {})).Problems))
}

// renamed returns another key of the same day and bucket.
func renamed(key string) string { return strings.TrimSuffix(key, ".parquet") + "2.parquet" }

// After a restore, the catalog names an object that has been replaced, and lacks a day that was archived later.
func TestG20_ForgetKeepsTheOnlyCopy(t *testing.T) {
	t.Parallel()
	w, bucket, keys := archivedWalker(t)
	bucket.Put(renamed(keys[0]), bucket.Get(keys[0]))
	bucket.Delete(keys[0])
	must(w.db.pool.Exec("DELETE FROM history_bucket WHERE key = $1", keys[3]))
	bucket.Put(renamed(keys[1]), bucket.Get(keys[1])) // a mere duplicate
	for range 2 {
		require.Equal(t, []string{renamed(keys[0]), keys[3]}, forget(t, w.db))
		require.NoError(t, compact(t.Context(), w.db))
		require.Equal(t, []string{renamed(keys[0]), keys[1], keys[2], keys[3]}, bucket.Keys())
	}
}

func TestG20_ForgetDeletesWhatNobodyMayHave(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	w, bucket, keys := archivedWalker(t)
	for _, key := range keys[:2] {
		bucket.Put(renamed(key), bucket.Get(key))
	}
	must(w.db.Prune(ctx, dayStart(dayOf(walk(0).TS)+1), 1))
	require.NoError(t, w.db.DeleteHistory(ctx, w.users[0], math.MinInt64, math.MaxInt64))
	require.NoError(t, compact(ctx, w.db))
	forget(t, w.db)
	require.Equal(t, []string{renamed(keys[1])}, bucket.Keys(), "the first day has expired")

	require.NoError(t, errOf(w.db.Erase(ctx, w.users[0])))
	require.NoError(t, w.db.EraseHistory(ctx, w.users[0]))
	forget(t, w.db)
	require.Empty(t, bucket.Keys())
}

// The backup was made during an upload, which the original then finished.
func TestG20_RestoredUploadIsNotDeleted(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	w, bucket, keys := archivedWalker(t)
	must(w.db.pool.Exec("INSERT INTO history_upload SELECT $1, bucket, day, now() - interval '1 day' FROM history_bucket WHERE key = $2", renamed(keys[0]), keys[0]))
	bucket.Put(renamed(keys[0]), bucket.Get(keys[0]))
	bucket.Delete(keys[0])
	bucket.Put("_owner", []byte(`{"identity":"the original","renewed":1}`))

	must(w.db.AdoptArchive(ctx))
	require.NoError(t, compact(ctx, w.db))
	require.Contains(t, bucket.Keys(), renamed(keys[0]))
	require.Equal(t, []string{renamed(keys[0])}, forget(t, w.db))
}
