package postgres

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/pgtest"
	"github.com/kith-nearby/kith/internal/testkit/s3test"
	"github.com/kith-nearby/kith/internal/testkit/servers"
)

// The tables of a release without owners are more than 2³¹ transactions old, and their rows are recent.
func TestG10_AnOldOriginalIsNoCopy(t *testing.T) {
	t.Parallel()
	servers.Shared(t, servers.PostgresVariable)
	ctx, bucket, dir := t.Context(), s3test.New(t), filepath.Join(servers.Dir(t), "primary")
	server, address, err := servers.Postgres(ctx, dir, servers.Options{})
	require.NoError(t, err)
	t.Cleanup(server.KillAll)
	w := newWalkers(t, withArchive(open(t, address, patient), bucket, time.Minute), 2)
	require.NoError(t, w.db.Close())
	pgtest.Exec(t, address, "ALTER SYSTEM SET autovacuum = off") // other databases will seem to be from the future
	pgtest.Exec(t, address, "VACUUM FREEZE")
	server.Stop()

	const next = 5 << 29 // begins a segment of pg_xact
	reset := exec.CommandContext(ctx, filepath.Join(pgtest.Tools(t), "pg_resetwal"), "-x", fmt.Sprint(next), "-u", fmt.Sprint(next), "data")
	if reset.Dir = dir; os.Geteuid() == 0 {
		owner := must(os.Stat(dir)).Sys().(*syscall.Stat_t)
		reset.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: owner.Uid, Gid: owner.Gid}}
	}
	text, err := reset.CombinedOutput()
	require.NoError(t, err, "%s", text)
	t.Cleanup(must(server.Restart(ctx)).KillAll)
	eventually(t, func() bool { return errOf(Inspect(ctx, address)) == nil })
	// Objects have times in whole seconds, and theirs must be later than the server's start.
	restarted := time.Now()
	eventually(t, func() bool { return time.Since(restarted) > time.Second })

	for _, upgrade := range []bool{true, false} {
		w.db = withArchive(open(t, address, patient), bucket, time.Minute)
		w.add(100)
		require.NoError(t, compact(ctx, w.db))
		if upgrade {
			require.NoError(t, w.db.Close())
			downgrade(t, address, bucket)
		}
	}
	w.requireAll()
}
