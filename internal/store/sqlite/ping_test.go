package sqlite

import (
	"context"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/store/internal/sqlstore"
)

func TestPing_DoesNotDependOnTheTableOfOneJob(t *testing.T) {
	t.Parallel()
	db, err := Open(t.Context(), filepath.Join(t.TempDir(), "kith.db"), Options{})
	require.NoError(t, err)
	defer db.Close()
	drop := func(table string) {
		require.NoError(t, backend{db}.Write(t.Context(), sqlstore.Write{}, func(ctx context.Context, tx sqlstore.Tx) error {
			_, err := tx.ExecContext(ctx, "DROP TABLE "+table)
			return err
		}))
	}
	drop("listing")
	require.NoError(t, db.Ping(t.Context()))
	drop("counter")
	require.Error(t, db.Ping(t.Context()))
}
