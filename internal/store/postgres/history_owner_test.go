package postgres

import (
	"context"
	"encoding/json"
	"net/http"
	"net/url"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/pgtest"
	"github.com/kith-nearby/kith/internal/testkit/s3test"
	"github.com/kith-nearby/kith/internal/testkit/servers"
)

// requireChangesNothing gives a database objects to delete and to write, and checks that it only reads the bucket.
func requireChangesNothing(t *testing.T, db *DB, bucket *s3test.Prefix, reason string) {
	t.Helper()
	bucket.Inject(func(out http.ResponseWriter, r *http.Request, store http.Handler) {
		assert.Equal(t, http.MethodGet, r.Method, r.URL.Path)
		store.ServeHTTP(out, r)
	})
	defer bucket.Inject(nil)
	require.NoError(t, db.Append(t.Context(), fixes(bucketSize, 0, 1)))
	must(db.Prune(t.Context(), walk(100).TS, 1))
	err := compact(t.Context(), db)
	require.ErrorContains(t, err, reason)
	require.ErrorContains(t, err, "kith history adopt")
}

// downgrade returns history to the first version of its tables, which has no owner.
func downgrade(t *testing.T, address string, bucket *s3test.Prefix) {
	pgtest.Exec(t, address, `DELETE FROM history_version WHERE version_id > 1;
		ALTER TABLE history_state DROP IF EXISTS origin, DROP IF EXISTS dumped, DROP IF EXISTS renewed, DROP IF EXISTS dropped_day;
		ALTER TABLE history_bucket DROP IF EXISTS checksums, DROP IF EXISTS checksums_key, DROP IF EXISTS failed;
		ALTER TABLE history_garbage DROP IF EXISTS failed`)
	bucket.Delete("_owner")
}

func TestG10_LogicalCopyChangesNoObject(t *testing.T) {
	t.Parallel()
	ctx, address, restored, bucket := t.Context(), pgtest.Database(t, "template0"), pgtest.Database(t, "template0"), s3test.New(t)
	at := func(t *testing.T, address string) *DB {
		return withArchive(open(t, address, patient), bucket, time.Minute)
	}
	w := newWalkers(t, at(t, address), 2)
	for _, upgraded := range []bool{true, false} {
		w.add(100)
		require.NoError(t, compact(ctx, w.db))
		require.NoError(t, w.db.Close())
		reason := "belongs to another database"
		if !upgraded {
			downgrade(t, address, bucket)
			reason = "is a copy"
		}
		t.Run(reason, func(t *testing.T) {
			template := pgtest.Database(t, strings.TrimPrefix(must(url.Parse(address)).Path, "/"))
			requireChangesNothing(t, at(t, template), bucket, reason)
			restore(t, restored, must(dump(t, address)), "--single-transaction")
			requireChangesNothing(t, at(t, restored), bucket, reason)
		})
		w.db = at(t, address)
	}
	w.add(100)
	require.NoError(t, compact(ctx, w.db), "the original needs no command after the upgrade")
	w.requireAll()

	heir := at(t, restored)
	heir.history.takeover = 0
	require.Contains(t, must(heir.AdoptArchive(ctx)), must(url.Parse(address)).Path)
	requireChangesNothing(t, w.db, bucket, "belongs to another database")
	require.NoError(t, heir.RenewArchive(ctx))
}

func TestG10_NewDatabaseLeavesAnOwnerlessArchive(t *testing.T) {
	t.Parallel()
	bucket := s3test.New(t)
	bucket.Put("day=2025-10-06/bucket=0/A.parquet", []byte("PAR1"))
	requireChangesNothing(t, withArchive(open(t, pgtest.URL(t), Options{}), bucket, time.Minute), bucket, "did not write")
}

func TestRunningNodeKeepsTheArchiveInAFailover(t *testing.T) {
	t.Parallel()
	ctx, address, bucket := t.Context(), pgtest.URL(t), s3test.New(t)
	running, started := withArchive(open(t, address, Options{}), bucket, time.Minute), withArchive(open(t, address, Options{}), bucket, time.Minute)
	started.history.takeover = time.Hour
	require.NoError(t, running.RenewArchive(ctx))
	var record owner
	require.NoError(t, json.Unmarshal(bucket.Get("_owner"), &record))
	record.Started, record.Server = "earlier", "the failed primary"
	bucket.Put("_owner", must(json.Marshal(record)))
	require.ErrorIs(t, started.RenewArchive(ctx), ErrNotOwner)
	require.NoError(t, running.RenewArchive(ctx))
	require.NoError(t, started.RenewArchive(ctx))
}

// Without s3:ListBucket a missing key answers 403. Some stores have no conditional writes.
func TestOwnerOnALimitedStore(t *testing.T) {
	t.Parallel()
	ctx, address, bucket := t.Context(), pgtest.Role(t), s3test.New(t)
	w := newWalkers(t, withArchive(open(t, address, Options{}), bucket, time.Minute), 1)
	w.add(10)
	require.NoError(t, compact(ctx, w.db))
	downgrade(t, address, bucket)
	bucket.Inject(func(out http.ResponseWriter, r *http.Request, store http.Handler) {
		switch {
		case r.URL.Query().Has("list-type"):
			s3test.Refuse(out, http.StatusForbidden, "AccessDenied")
		case r.Header.Get("If-Match")+r.Header.Get("If-None-Match") != "":
			s3test.Refuse(out, http.StatusNotImplemented, "NotImplemented")
		default:
			replaceAnswer(out, r, store, http.StatusNotFound, http.StatusForbidden, "AccessDenied")
		}
	})
	w.db = withArchive(open(t, address, Options{}), bucket, time.Minute)
	w.db.history.renewal = 0
	w.add(10)
	require.NoError(t, compact(ctx, w.db))
	w.requireAll()
}

func TestG10_PhysicalCopiesAndFailover(t *testing.T) {
	t.Parallel()
	servers.Shared(t, servers.PostgresVariable)
	ctx, bucket, dir := t.Context(), s3test.New(t), servers.Dir(t)
	started := func(p *servers.Process, address string, err error) (*servers.Process, string) {
		require.NoError(t, err)
		t.Cleanup(p.KillAll)
		return p, address
	}
	at := func(address string) *DB { return withArchive(open(t, address, patient), bucket, time.Minute) }
	primary, address := started(servers.Postgres(ctx, filepath.Join(dir, "primary"), servers.Options{}))
	w := newWalkers(t, at(address), 2)
	w.add(100)
	require.NoError(t, compact(ctx, w.db))

	require.NoError(t, w.db.Close())
	primary.Stop()
	_, copied := started(servers.Postgres(ctx, filepath.Join(dir, "copy"), servers.Options{Template: filepath.Join(dir, "primary", "data")}))
	requireChangesNothing(t, at(copied), bucket, "at another address")
	owner := bucket.Get("_owner")
	bucket.Delete("_owner")
	requireChangesNothing(t, at(copied), bucket, "may be a copy")
	bucket.Put("_owner", owner)

	t.Cleanup(must(primary.Restart(ctx)).KillAll)
	eventually(t, func() bool { return errOf(Inspect(ctx, address)) == nil })
	w.db = at(address)
	w.add(100)
	require.NoError(t, compact(ctx, w.db), "a restart keeps the ownership")

	_, standby := started(servers.Standby(ctx, filepath.Join(dir, "standby"), address, servers.Options{}))
	requireDumpSurvivesOn(w, address, standby)

	both := hostList(standby, address)
	old := at(both)
	old.history.renewal = 0
	require.NoError(t, old.RenewArchive(ctx))
	require.NoError(t, servers.Promote(ctx, standby))
	w.db = at(both)
	w.db.history.takeover = time.Hour
	require.ErrorContains(t, w.db.RenewArchive(ctx), "may still be in use")
	w.db.history.takeover = 0
	w.add(100)
	require.NoError(t, compact(ctx, w.db), "a failover keeps the ownership")
	w.requireAll()
	old.history.takeover = 0
	require.ErrorContains(t, old.RenewArchive(ctx), "later state")
}

// requireDumpSurvivesOn packs while a transaction on the standby holds the locks of a dump.
func requireDumpSurvivesOn(w *walkers, primary, standby string) {
	t, ctx := w.t, w.t.Context()
	for _, setting := range []string{"hot_standby_feedback = on", "max_standby_streaming_delay = 0", "wal_receiver_status_interval = 1"} {
		pgtest.Exec(t, standby, "ALTER SYSTEM SET "+setting)
	}
	pgtest.Exec(t, standby, "SELECT pg_reload_conf()")
	w.add(70) // into a day that has had no partition
	require.NoError(t, w.db.PackHistory(ctx, true, silent))
	w.add(10)
	replayed := func() {
		var position string
		require.NoError(t, w.db.pool.QueryRow("SELECT pg_current_wal_flush_lsn()::text").Scan(&position))
		eventually(t, func() bool {
			return number(t, standby, "SELECT (pg_last_wal_replay_lsn() >= '"+position+"')::integer") == 1
		})
	}
	replayed()
	eventually(t, func() bool { return number(t, primary, "SELECT count(xmin) FROM pg_replication_slots") == 1 })
	dumper := connect(t, standby, snapshot+"; LOCK history_fresh, history_pack IN ACCESS SHARE MODE; SELECT 1")
	require.NoError(t, w.db.PackHistory(ctx, true, silent))
	short, cancel := context.WithTimeout(ctx, 200*time.Millisecond)
	defer cancel()
	assert.Error(t, w.db.history.dropDays(short, dayOf(walk(w.next).TS)+1, false))
	replayed()
	var rows int
	require.NoError(t, dumper.QueryRow(ctx, "SELECT count(*) FROM history_fresh").Scan(&rows))
	require.Positive(t, rows)
	require.NoError(t, dumper.Close(ctx))
}
