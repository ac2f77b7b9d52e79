package postgres

import (
	"path/filepath"
	"testing"

	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/pgtest"
	"github.com/kith-nearby/kith/internal/testkit/servers"
)

func TestTheHistoryServersStandbyIsWatched(t *testing.T) {
	t.Parallel()
	ctx, main, dir := t.Context(), pgtest.URL(t), servers.Dir(t)
	servers.Need(t, "postgres")
	primary, history, err := servers.Postgres(ctx, filepath.Join(dir, "primary"), servers.Options{})
	require.NoError(t, err)
	t.Cleanup(primary.KillAll)
	standby, _, err := servers.Standby(ctx, filepath.Join(dir, "standby"), history, servers.Options{})
	require.NoError(t, err)
	t.Cleanup(standby.KillAll)
	db := open(t, main, Options{Wait: true, History: HistoryOptions{URL: history}})
	becomes := func(missing bool) {
		t.Helper()
		eventually(t, func() bool {
			measured := testutil.ToFloat64(db.metrics.standbyMissing.WithLabelValues("history")) == 1
			return measured == missing && must(Inspect(ctx, history)).StandbyMissing == missing
		})
		require.Zero(t, testutil.ToFloat64(db.metrics.standbyMissing.WithLabelValues("store")))
	}
	await := func(names string) {
		pgtest.Exec(t, history, "ALTER SYSTEM SET synchronous_standby_names = '"+names+"'")
		pgtest.Exec(t, history, "SELECT pg_reload_conf()")
	}
	becomes(false)
	await("mistyped")
	becomes(true)
	await("*")
	becomes(false)
	standby.KillAll()
	becomes(true)
	await("")
	becomes(false)
}
