package postgres

import (
	"encoding/json"
	"fmt"
	"net/http"
	"path"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/pgtest"
	"github.com/kith-nearby/kith/internal/testkit/s3test"
	"github.com/kith-nearby/kith/presence"
)

func TestO12_PrefixWithoutTheObjectsIsNotClaimed(t *testing.T) {
	t.Parallel()
	w, _, _ := archivedWalker(t)
	empty := s3test.New(t)
	requireChangesNothing(t, withArchive(w.db, empty, time.Minute), empty, "has none of the objects in the catalog")
}

func TestO15_RenewalsLeaveTheOwnerObject(t *testing.T) {
	t.Parallel()
	ctx, address, bucket := t.Context(), pgtest.URL(t), s3test.New(t)
	db := withArchive(open(t, address, Options{}), bucket, time.Minute)
	db.history.renewal = 0
	var versions atomic.Int32
	bucket.Inject(func(out http.ResponseWriter, r *http.Request, store http.Handler) {
		if r.Method == http.MethodPut && path.Base(r.URL.Path) == "_owner" {
			versions.Add(1)
		}
		store.ServeHTTP(out, r)
	})
	for range 10 {
		require.NoError(t, db.RenewArchive(ctx))
	}
	require.LessOrEqual(t, versions.Load(), int32(2), "once, and again if midnight has passed")

	// A physical copy lacks the last renewal, even if it has everything that _owner says.
	var record owner
	require.NoError(t, json.Unmarshal(bucket.Get("_owner"), &record))
	record.Renewed = (dayOf(presence.Millis(record.Renewed)) + 2) * dayMillis // far from the next midnight
	renewAs05 := func() {
		pgtest.Exec(t, address, fmt.Sprint("UPDATE history_state SET renewed = ", record.Renewed))
		bucket.Put("_owner", must(json.Marshal(record)))
	}
	renewAs05()
	require.NoError(t, db.RenewArchive(ctx))
	require.JSONEq(t, string(must(json.Marshal(record))), string(bucket.Get("_owner")))
	renewAs05()
	require.ErrorContains(t, db.RenewArchive(ctx), "later state")

	// The first renewal of another day moves to a new object.
	day := record.day()
	record.Renewed += dayMillis - 2
	renewAs05()
	require.NoError(t, db.RenewArchive(ctx), "a node of 0.5 has renewed _owner")
	require.NotNil(t, bucket.Get("_owner-"+day))
	require.NoError(t, db.RenewArchive(ctx))
	require.NoError(t, json.Unmarshal(bucket.Get("_owner"), &record))
	require.Greater(t, record.day(), day)
	left, _, err := db.history.archive.ReadOwner(ctx, day)
	require.NoError(t, err)
	require.Nil(t, left)
}

// Under a policy that allows listing only a prefix, some stores answer 403 for a missing key.
func TestO16_MissingKeyAnswers403(t *testing.T) {
	t.Parallel()
	ctx, bucket := t.Context(), s3test.New(t)
	bucket.Inject(func(out http.ResponseWriter, r *http.Request, store http.Handler) {
		replaceAnswer(out, r, store, http.StatusNotFound, http.StatusForbidden, "AccessDenied")
	})
	w := newWalkers(t, withArchive(open(t, pgtest.URL(t), Options{}), bucket, time.Minute), 1)
	w.db.history.renewal = 0
	w.add(10)
	require.NoError(t, compact(ctx, w.db))
	w.requireAll()

	record := bucket.Get("_owner")
	bucket.Inject(func(out http.ResponseWriter, r *http.Request, store http.Handler) {
		if r.Method == http.MethodGet && strings.HasSuffix(r.URL.Path, "/_owner") {
			s3test.Refuse(out, http.StatusForbidden, "AccessDenied")
			return
		}
		store.ServeHTTP(out, r)
	})
	require.ErrorContains(t, w.db.RenewArchive(ctx), "AccessDenied", "a record that is listed is not missing")
	require.Equal(t, record, bucket.Get("_owner"))
}
