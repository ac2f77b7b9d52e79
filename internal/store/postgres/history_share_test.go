package postgres

import (
	"context"
	"fmt"
	"net/http"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/pgtest"
	"github.com/kith-nearby/kith/internal/testkit/s3test"
)

// newDueArchive returns walkers with eight objects to write, and a function that opens their store as another process would.
func newDueArchive(t *testing.T) (*walkers, *s3test.Prefix, func() *DB) {
	address, bucket := pgtest.URL(t), s3test.New(t)
	another := func() *DB { return withArchive(open(t, address, patient), bucket, time.Minute) }
	w := newWalkers(t, another(), 4)
	w.add(300)
	require.NoError(t, w.db.PackHistory(t.Context(), true, silent))
	require.NoError(t, w.db.RenewArchive(t.Context()))
	require.Equal(t, 8, w.count("history_bucket"))
	return w, bucket, another
}

func TestProcessesShareTheArchivesWork(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	w, bucket, another := newDueArchive(t)
	processes := []*DB{another(), another()}
	// share runs both processes. No upload ends before two have begun.
	share := func() (uploads int32) {
		var begun atomic.Int32
		both := make(chan struct{})
		bucket.Inject(func(out http.ResponseWriter, r *http.Request, store http.Handler) {
			if isUpload(r) {
				if begun.Add(1) == 2 {
					close(both)
				}
				select {
				case <-both:
				case <-time.After(30 * time.Second):
				}
			}
			store.ServeHTTP(out, r)
		})
		defer bucket.Inject(nil)
		var all sync.WaitGroup
		for _, db := range processes {
			all.Go(func() {
				var fixes int
				assert.NoError(t, db.AssistArchive(ctx, func(_ string, n int) { fixes = n }))
				assert.Positive(t, fixes)
			})
		}
		all.Wait()
		require.NoError(t, w.db.ArchiveHistory(ctx, func(string, int) { t.Error("an object was left") }))
		w.requireAll()
		w.requireArchived(bucket)
		return begun.Load()
	}
	require.EqualValues(t, 8, share(), "each object is written once")

	must(w.db.Erase(ctx, w.users[0]))
	require.NoError(t, w.db.EraseHistory(ctx, w.users[0]))
	w.users = w.users[1:]
	require.EqualValues(t, 4, share())
}

func TestTheObjectOfAStalledAssistantIsWrittenLast(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	w, bucket, another := newDueArchive(t)
	assistant := another()
	var uploads atomic.Int32
	var all sync.WaitGroup
	defer all.Wait()
	stall, resume := context.WithCancel(ctx)
	defer resume()
	bucket.Inject(func(out http.ResponseWriter, r *http.Request, store http.Handler) {
		if isUpload(r) && uploads.Add(1) == 1 {
			<-stall.Done()
		}
		store.ServeHTTP(out, r)
	})
	all.Go(func() { assert.NoError(t, assistant.AssistArchive(ctx, silent)) })
	eventually(t, func() bool { return uploads.Load() == 1 })
	var listed []int
	require.NoError(t, w.db.ArchiveHistory(ctx, func(string, int) { listed = append(listed, w.count("history_upload")) }))
	require.Equal(t, []int{1, 1, 1, 1, 1, 1, 1, 0}, listed)
	resume()
	all.Wait()
	require.NoError(t, w.db.ArchiveHistory(ctx, silent))
	w.requireAll()
	w.requireArchived(bucket)
}

func TestAnAssistantStopsAtAFailure(t *testing.T) {
	t.Parallel()
	w, bucket, another := newDueArchive(t)
	bucket.Inject(func(out http.ResponseWriter, r *http.Request, store http.Handler) {
		if isUpload(r) {
			out.WriteHeader(http.StatusForbidden)
			return
		}
		store.ServeHTTP(out, r)
	})
	require.Error(t, another().AssistArchive(t.Context(), silent))
	require.Equal(t, 1, w.count("history_bucket WHERE failed IS NOT NULL"))
	bucket.Inject(nil)
	require.NoError(t, w.db.ArchiveHistory(t.Context(), silent))
	w.requireAll()
	w.requireArchived(bucket)
}

func TestG10_AnAssistantChecksTheOwner(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	w, bucket, _ := newDueArchive(t)
	heir := withArchive(open(t, pgtest.URL(t), Options{}), bucket, time.Minute)
	heir.history.takeover = 0
	must(heir.AdoptArchive(ctx))
	require.ErrorIs(t, w.db.AssistArchive(ctx, silent), ErrNotOwner)
	require.Empty(t, bucket.Keys())
}

func TestTombstonesAreRemovedInBatches(t *testing.T) {
	t.Parallel()
	address := pgtest.URL(t)
	w := &walkers{t: t, db: withArchive(open(t, address, Options{}), s3test.New(t), time.Minute)}
	pgtest.Exec(t, address, fmt.Sprintf(`INSERT INTO history_deletion SELECT i, i, 0, 0, 0, 0 FROM generate_series(0, %d) i;
		CREATE FUNCTION limit_rows() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
			ASSERT (SELECT count(*) FROM deleted) <= %d, 'too many rows'; RETURN NULL; END $$;
		CREATE TRIGGER limit_rows AFTER DELETE ON history_deletion REFERENCING OLD TABLE AS deleted EXECUTE FUNCTION limit_rows()`, deleteStep, deleteStep))
	require.NoError(t, w.db.ArchiveHistory(t.Context(), silent))
	require.Zero(t, w.count("history_deletion"))
}
