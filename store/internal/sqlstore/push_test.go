package sqlstore_test

import (
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/pgtest"
	"github.com/kith-nearby/kith/store/postgres"
	"github.com/kith-nearby/kith/store/sqlite"
	"github.com/kith-nearby/kith/store/storetest"
)

// The contract runs here, since only this package's tests can call enqueuePush.

func TestPush_SQLite(t *testing.T) {
	storetest.RunPush(t, func(t *testing.T) storetest.PushDatabase {
		db, err := sqlite.Open(t.Context(), filepath.Join(t.TempDir(), "kith.db"), sqlite.Options{Synchronous: "NORMAL"})
		require.NoError(t, err)
		t.Cleanup(func() { require.NoError(t, db.Close()) })
		return db
	})
}

func TestPush_PostgreSQL(t *testing.T) {
	storetest.RunPush(t, func(t *testing.T) storetest.PushDatabase {
		db, err := postgres.Open(t.Context(), pgtest.URL(t), postgres.Options{})
		require.NoError(t, err)
		t.Cleanup(func() { require.NoError(t, db.Close()) })
		return db
	})
}
