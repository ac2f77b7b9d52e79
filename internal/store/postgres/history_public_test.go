package postgres

import (
	"math"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/pgtest"
	"github.com/kith-nearby/kith/internal/testkit/s3test"
)

// answerUnsigned handles the requests that have no credentials.
func answerUnsigned(bucket *s3test.Prefix, answer func(http.ResponseWriter)) {
	bucket.Inject(func(out http.ResponseWriter, r *http.Request, store http.Handler) {
		if r.Header.Get("Authorization") == "" && r.URL.RawQuery == "" && strings.HasSuffix(r.URL.Path, "/_owner") {
			answer(out)
			return
		}
		store.ServeHTTP(out, r)
	})
}

func makePublic(bucket *s3test.Prefix) {
	answerUnsigned(bucket, func(out http.ResponseWriter) { _, _ = out.Write(bucket.Get("_owner")) })
}

func TestG21_PublicBucketGetsNoFixes(t *testing.T) {
	t.Parallel()
	ctx, address, bucket := t.Context(), pgtest.URL(t), s3test.New(t)
	w := newWalkers(t, withArchive(open(t, address, Options{}), bucket, time.Minute), 1)
	w.add(150)
	makePublic(bucket)
	require.ErrorContains(t, compact(ctx, w.db), "without credentials")
	require.NoError(t, withArchive(open(t, address, Options{}), bucket, time.Minute).AssistArchive(ctx, silent))
	require.Empty(t, bucket.Keys())
	require.True(t, must(w.db.HistoryStatus(ctx)).Public)
	w.requireAll()

	answerUnsigned(bucket, func(out http.ResponseWriter) { s3test.Refuse(out, http.StatusServiceUnavailable, "SlowDown") })
	require.ErrorContains(t, compact(ctx, w.db), "without credentials", "a failure proves nothing")

	bucket.Inject(nil)
	require.NoError(t, compact(ctx, w.db))
	require.Len(t, bucket.Keys(), 2)
	require.False(t, must(w.db.HistoryStatus(ctx)).Public)
}

func TestG21_DeletionsReachAPublicBucket(t *testing.T) {
	t.Parallel()
	w, bucket, keys := archivedWalker(t)
	makePublic(bucket)
	w.add(1)
	require.NoError(t, w.db.DeleteHistory(t.Context(), w.users[0], math.MinInt64, walk(349).TS))
	require.ErrorContains(t, compact(t.Context(), w.db), "without credentials")
	require.Equal(t, keys[3:], bucket.Keys(), "a replacement of the last object would have a new fix")
	w.requireFixes(w.users[0], 349)
}

func TestG21_OtherAnswersDoNotStopArchiving(t *testing.T) {
	t.Parallel()
	for name, answer := range map[string]func(http.ResponseWriter){
		"a sign-in page": func(out http.ResponseWriter) { _, _ = out.Write([]byte("<html>")) },
		"no answer":      func(http.ResponseWriter) { panic(http.ErrAbortHandler) },
	} {
		bucket := s3test.New(t)
		w := newWalkers(t, withArchive(open(t, pgtest.URL(t), Options{}), bucket, time.Minute), 1)
		w.add(1)
		answerUnsigned(bucket, answer)
		require.NoError(t, compact(t.Context(), w.db), name)
		require.Len(t, bucket.Keys(), 1, name)
	}
}
