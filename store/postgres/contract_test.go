// These tests need the server that KITH_TEST_POSTGRES names.
package postgres

import (
	"flag"
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/leak"
	"github.com/kith-nearby/kith/internal/testkit/pgtest"
	"github.com/kith-nearby/kith/store"
	"github.com/kith-nearby/kith/store/storetest"
)

func TestMain(m *testing.M) {
	if address := os.Getenv(compactVariable); address != "" {
		compactForever(address)
	}
	if err := flag.Set("rapid.checks", "5"); err != nil {
		panic(err)
	}
	os.Exit(leak.Check(m.Run, nil))
}

func open(t *testing.T, address string, o Options) *DB {
	t.Helper()
	db, err := Open(t.Context(), address, o)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, db.Close()) })
	return db
}

func TestContract(t *testing.T) {
	t.Parallel()
	storetest.Run(t, func(t *testing.T) store.Store { return &tiered{DB: open(t, pgtest.URL(t), Options{}), t: t} })
}

func TestDatabaseContract(t *testing.T) { storetest.RunDatabase(t, open(t, pgtest.URL(t), Options{})) }

func TestFriendSyncContract(t *testing.T) {
	storetest.RunFriendSync(t, open(t, pgtest.URL(t), Options{}))
}
