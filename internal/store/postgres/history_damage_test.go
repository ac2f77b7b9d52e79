package postgres

import (
	"maps"
	"math"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/testkit/pgtest"
	"github.com/kith-nearby/kith/internal/testkit/s3test"
)

// replaceAnswer passes a request on, and turns one status into an error.
func replaceAnswer(out http.ResponseWriter, r *http.Request, store http.Handler, from, to int, code string) {
	answer := httptest.NewRecorder()
	if store.ServeHTTP(answer, r); answer.Code == from {
		s3test.Refuse(out, to, code)
		return
	}
	maps.Copy(out.Header(), answer.Header())
	out.WriteHeader(answer.Code)
	_, _ = out.Write(answer.Body.Bytes())
}

// archivedWalker returns one user with an object for each of four days.
func archivedWalker(t *testing.T) (*walkers, *s3test.Prefix, []string) {
	bucket := s3test.New(t)
	w := newWalkers(t, withArchive(open(t, pgtest.URL(t), Options{}), bucket, time.Minute), 1)
	w.add(350)
	require.NoError(t, compact(t.Context(), w.db))
	keys := bucket.Keys()
	require.Len(t, keys, 4)
	return w, bucket, keys
}

func TestDeletingAMissingKeyAnswers404(t *testing.T) {
	t.Parallel()
	w, bucket, _ := archivedWalker(t)
	w.add(10)
	bucket.Inject(func(out http.ResponseWriter, r *http.Request, store http.Handler) {
		if isUpload(r) {
			s3test.Refuse(out, http.StatusBadRequest, "BadDigest")
			return
		}
		replaceAnswer(out, r, store, http.StatusNoContent, http.StatusNotFound, "NoSuchKey")
	})
	require.ErrorContains(t, compact(t.Context(), w.db), "BadDigest")
	bucket.Inject(func(out http.ResponseWriter, r *http.Request, store http.Handler) {
		replaceAnswer(out, r, store, http.StatusNoContent, http.StatusNotFound, "NoSuchKey")
	})
	require.NoError(t, compact(t.Context(), w.db))
	w.requireAll()
	require.Len(t, bucket.Keys(), 4)
}

func TestBadObjectsBlockOnlyThemselves(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	w, bucket, keys := archivedWalker(t)
	bucket.Inject(func(out http.ResponseWriter, r *http.Request, store http.Handler) {
		switch is := func(method, key string) bool { return r.Method == method && strings.HasSuffix(r.URL.Path, key) }; {
		case is(http.MethodGet, keys[0]):
			s3test.Refuse(out, http.StatusForbidden, "InvalidObjectState")
		case is(http.MethodGet, keys[1]):
			s3test.Midway(out, r, store)
		case is(http.MethodDelete, keys[2]):
			s3test.Refuse(out, http.StatusForbidden, "AccessDenied")
		default:
			store.ServeHTTP(out, r)
		}
	})
	require.NoError(t, errOf(w.db.Erase(ctx, w.users[0])))
	require.NoError(t, w.db.EraseHistory(ctx, w.users[0]))
	for range 2 {
		err := compact(ctx, w.db)
		require.Equal(t, keys[:3], bucket.Keys())
		require.ErrorContains(t, err, "objects that cannot be written or deleted: 3")
		require.Positive(t, must(w.db.HistoryStatus(ctx)).Deleting)
	}
	report := must(w.db.VerifyArchive(ctx, func(int, int) {}))
	require.Equal(t, map[string]ProblemKind{keys[0]: Unreadable, keys[1]: Unreadable}, kinds(report))
	require.Empty(t, must(w.db.ForgetProblems(ctx, report.Problems)))
	require.Equal(t, keys[:3], bucket.Keys(), "an unreadable object may be intact")

	bucket.Inject(nil)
	require.NoError(t, compact(ctx, w.db))
	require.Empty(t, bucket.Keys())
	require.Zero(t, must(w.db.HistoryStatus(ctx)).Deleting)
}

func kinds(r ArchiveReport) map[string]ProblemKind {
	found := map[string]ProblemKind{}
	for _, p := range r.Problems {
		found[p.Key] = p.Kind
	}
	return found
}

func TestDamageIsFoundAndGivenUp(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	w, bucket, keys := archivedWalker(t)
	bucket.Delete(keys[0])
	bucket.Put(keys[1], bucket.Get(keys[1])[:100])
	content := bucket.Get(keys[2])
	content[strings.LastIndex(string(content[:len(content)-8]), "parquet-go")] ^= 1 // in the footer
	bucket.Put(keys[2], content)
	const stray, nested = "day=2020-01-01/bucket=0/STRAY.parquet", "staging/day=2020-01-01/bucket=0/A.parquet"
	bucket.Put(stray, content)
	bucket.Put(nested, content)
	for _, n := range []int{200, 100, 0} {
		_, err := w.db.Query(ctx, store.HistoryQuery{User: w.users[0], From: walk(n).TS, To: walk(n + 1).TS})
		require.ErrorContains(t, err, "kith history verify", "fix %d", n)
	}

	report := must(w.db.VerifyArchive(ctx, func(int, int) {}))
	require.Equal(t, map[string]ProblemKind{keys[0]: Missing, keys[1]: Damaged, keys[2]: Damaged, stray: Unknown}, kinds(report))
	kept := must(w.db.ForgetProblems(ctx, report.Problems))
	require.Equal(t, []string{stray, keys[1], keys[2]}, kept)
	require.Equal(t, []string{stray, keys[1], keys[2], keys[3], nested}, bucket.Keys())
	for _, key := range kept {
		bucket.Delete(key)
	}
	require.NoError(t, compact(ctx, w.db))
	require.Empty(t, must(w.db.VerifyArchive(ctx, func(int, int) {})).Problems)
	first := 0
	for dayOf(walk(first).TS) < dayOf(walk(349).TS) {
		first++
	}
	w.requireFixes(w.users[0], first)
}

// A node of an earlier release replaces an object and leaves its checksums in the catalog.
func TestChecksumsOfAReplacedObjectAreIgnored(t *testing.T) {
	t.Parallel()
	w, bucket, keys := archivedWalker(t)
	require.NoError(t, w.db.DeleteHistory(t.Context(), w.users[0], math.MinInt64, walk(5).TS))
	var checksums []byte
	require.NoError(t, w.db.pool.QueryRow("SELECT checksums FROM history_bucket WHERE key = $1", keys[0]).Scan(&checksums))
	require.NoError(t, compact(t.Context(), w.db))
	require.False(t, slices.Contains(bucket.Keys(), keys[0]))
	must(w.db.pool.Exec("UPDATE history_bucket SET checksums = $1, checksums_key = $2 WHERE key <> ALL ($3)", checksums, keys[0], keys))
	w.requireFixes(w.users[0], 5)
}
