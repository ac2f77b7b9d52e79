package sqlite

import (
	"flag"
	"os"
	"path/filepath"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/store/internal/sqltest"
	"github.com/kith-nearby/kith/internal/store/storetest"
	"github.com/kith-nearby/kith/internal/testkit/leak"
	"github.com/kith-nearby/kith/internal/testkit/revtest"
	"github.com/kith-nearby/kith/internal/testkit/sqlmeter"
)

func TestMain(m *testing.M) {
	// rapid's own 100 take a minute; `make soak` runs those.
	if err := flag.Set("rapid.checks", "12"); err != nil {
		panic(err)
	}
	os.Exit(leak.Check(m.Run, nil))
}

// tiny makes every threshold so low that a few rows pass all of them: runs are
// written and merged all the time. A kill of the process loses nothing with
// NORMAL either, only a loss of power could.
var tiny = Options{Synchronous: "NORMAL", RecentRows: 16, packRows: 4, stepRows: 8, fanIn: 2, markParts: 1, Readers: 2, CacheBytes: 1 << 20}

func openAt(t *testing.T, path string, o Options) *DB {
	t.Helper()
	db, err := Open(t.Context(), path, o)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, db.Close()) })
	return db
}

var migrated struct {
	sync.Once
	file []byte
}

// emptyFile returns the path of an empty database. It is a copy, since the migrations take
// longer than most tests.
func emptyFile(t *testing.T, name string) string {
	t.Helper()
	migrated.Do(func() {
		path := filepath.Join(t.TempDir(), "kith.db")
		require.NoError(t, openAt(t, path, tiny).Close())
		migrated.file, _ = os.ReadFile(path)
	})
	require.NotEmpty(t, migrated.file)
	path := filepath.Join(t.TempDir(), name)
	require.NoError(t, os.WriteFile(path, migrated.file, private))
	return path
}

func openNew(t *testing.T, o Options) *DB {
	t.Helper()
	return openAt(t, emptyFile(t, "kith.db"), o)
}

func (db *DB) SkipRevisions(t *testing.T, n uint64) uint64 { return revtest.SQLite(t, db.path)(n) }

func TestContract(t *testing.T) {
	var workload sqltest.Workload
	open := func(t *testing.T, o Options) *DB {
		file := emptyFile(t, "kith.db")
		sqlmeter.Record(t, file, workload.Record)
		return openAt(t, file, o)
	}
	t.Run("default", func(t *testing.T) {
		storetest.Run(t, func(t *testing.T) store.Database { return open(t, Options{}) })
	})
	t.Run("tiny", func(t *testing.T) {
		storetest.RunHistory(t, func(t *testing.T) store.Database { return open(t, tiny) })
	})
	t.Run("database", func(t *testing.T) { storetest.RunDatabase(t, open(t, Options{})) })
	t.Run("sync", func(t *testing.T) { storetest.RunFriendSync(t, open(t, Options{})) })
	t.Run("plans", func(t *testing.T) {
		sqltest.CallMethods(t, func(t *testing.T) sqltest.Store {
			db := open(t, Options{Synchronous: "NORMAL", RecentRows: sqltest.RecentRows})
			return sqltest.Store{DB: db, Direct: sqltest.Connect(t, "sqlite", db.path+"?_busy_timeout=30000")} // only a file: URL is recorded
		})
		workload.CheckSQLite(t, emptyFile(t, "plain.db"), emptyFile(t, "seeded.db"))
	})
}
