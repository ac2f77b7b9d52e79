// These tests need the server that KITH_TEST_POSTGRES names.
package postgres

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/store/internal/sqlstore"
	"github.com/kith-nearby/kith/internal/store/internal/sqltest"
	"github.com/kith-nearby/kith/internal/store/storetest"
	"github.com/kith-nearby/kith/internal/testkit/dnstest"
	"github.com/kith-nearby/kith/internal/testkit/leak"
	"github.com/kith-nearby/kith/internal/testkit/pgtest"
	"github.com/kith-nearby/kith/presence"
)

func TestMain(m *testing.M) {
	if address := os.Getenv(compactVariable); address != "" {
		compactForever(address)
	}
	if err := flag.Set("rapid.checks", "5"); err != nil {
		panic(err)
	}
	dnstest.Install()
	os.Exit(leak.Check(m.Run, nil))
}

func open(t *testing.T, address string, o Options) (db *DB) {
	t.Helper()
	o.Timeout = cmp.Or(o.Timeout, time.Minute)
	var err error
	eventually(t, func() bool { // a busy machine can miss a timeout that the test has shortened
		db, err = Open(t.Context(), address, o)
		return !errors.Is(err, store.ErrUnavailable)
	})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, db.Close()) })
	return db
}

// openChecked opens a new store in which a write with too few owners fails.
func openChecked(t *testing.T, address string) *DB {
	db := open(t, address, Options{})
	pgtest.CheckOwners(t, address)
	return db
}

// reopener migrates the schemas of a store, and returns a function that opens it as if it
// were new. The store must be closed before the next call.
func reopener(t *testing.T, address string, o Options, schemas ...string) func(*testing.T) *DB {
	migrating := o
	migrating.tracer = nil // the statements of a migration may not fit the final schema
	require.NoError(t, open(t, address, migrating).Close())
	var restores []func(testing.TB)
	for _, schema := range schemas {
		restores = append(restores, pgtest.Snapshot(t, schema))
	}
	return func(t *testing.T) *DB {
		for _, restore := range restores {
			restore(t)
		}
		return open(t, address, o)
	}
}

func (db *DB) SkipRevisions(t *testing.T, n uint64) (rev uint64) {
	require.NoError(t, backend{db}.Write(t.Context(), sqlstore.Write{Lock: sqlstore.Accounts}, func(ctx context.Context, tx sqlstore.Tx) error {
		return tx.QueryRowContext(ctx, "UPDATE counter SET value = value + ? WHERE name = 'rev' RETURNING value", n).Scan(&rev)
	}))
	return rev
}

func TestContract(t *testing.T) {
	t.Parallel()
	var workload sqltest.Workload
	recorded := Options{tracer: pgtest.Recorder(workload.Record)}
	address := pgtest.URL(t)
	reopen := reopener(t, address, recorded, address)
	pgtest.CheckOwners(t, address)
	storetest.Run(t, func(t *testing.T) store.Database { return &tiered{DB: reopen(t), t: t} })
	t.Run("database", func(t *testing.T) { storetest.RunDatabase(t, reopen(t)) })
	t.Run("sync", func(t *testing.T) { storetest.RunFriendSync(t, reopen(t)) })
	t.Run("plans", func(t *testing.T) {
		address := pgtest.URL(t)
		require.NoError(t, open(t, address, Options{}).Close())
		empty := pgtest.Snapshot(t, address)
		sqltest.CallMethods(t, func(t *testing.T) sqltest.Store {
			t.Cleanup(func() { empty(t) })
			db := open(t, address, recorded)
			// The samples have an empty range of time, for which this method reads no history.
			must(db.QueryShort(t.Context(), store.ShortQuery{Users: []presence.UserID{1}}))
			pack := func() error { return db.PackHistory(t.Context(), true, func(string, int) {}) }
			return sqltest.Store{DB: db, Direct: sqltest.Connect(t, "pgx", address), Pack: pack}
		})
		workload.CheckPostgres(t, address)
	})
}
