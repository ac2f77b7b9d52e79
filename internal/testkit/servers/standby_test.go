package servers

import (
	"context"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestStandby_has_every_commit_after_a_failover(t *testing.T) {
	t.Parallel()
	Shared(t, PostgresVariable)
	Need(t, "postgres")
	ctx, dir := t.Context(), Dir(t)
	primary, primaryURL, err := Postgres(ctx, filepath.Join(dir, "primary"), Options{})
	require.NoError(t, err)
	defer primary.KillAll()
	standby, standbyURL, err := Standby(ctx, filepath.Join(dir, "standby"), primaryURL, Options{})
	require.NoError(t, err)

	standby.Stop()
	short, cancel := context.WithTimeout(ctx, 500*time.Millisecond)
	defer cancel()
	_, err = psql(short, primaryURL, "CREATE TABLE waits ()")
	require.Error(t, err, "a commit waits for the standby")

	standby, err = standby.Restart(ctx)
	require.NoError(t, err)
	defer standby.Stop()
	_, err = psql(ctx, primaryURL, "CREATE TABLE kept ()")
	require.NoError(t, err)
	primary.KillAll()
	require.NoError(t, Promote(ctx, standbyURL))
	_, err = psql(ctx, standbyURL, "INSERT INTO kept DEFAULT VALUES")
	require.NoError(t, err)
}
