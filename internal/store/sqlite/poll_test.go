package sqlite

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/store/internal/sqlstore"
)

func TestPollsAndPingsDoNotQueueBehindOtherReads(t *testing.T) {
	db := openNew(t, Options{Readers: 1})
	busy, err := db.read.Conn(t.Context())
	require.NoError(t, err)
	defer busy.Close()
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	require.NoError(t, backend{db}.Poll(ctx, func(ctx context.Context, tx sqlstore.Tx) error {
		return tx.QueryRowContext(ctx, "SELECT count(*) FROM change_log").Scan(new(int))
	}))
	require.NoError(t, db.Ping(ctx))
}
