package scenarios

import (
	"log/slog"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/account"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/node/database"
	"github.com/kith-nearby/kith/internal/testkit/pgtest"
	"github.com/kith-nearby/kith/internal/testkit/servers"
	"github.com/kith-nearby/kith/node/nodetest"
)

// The first call commits on the primary alone. The second finds that by a read.
func TestRepeatedCallsWaitForTheStandby(t *testing.T) {
	t.Parallel()
	servers.Shared(t, servers.PostgresVariable)
	servers.Need(t, "postgres")
	ctx, dir, cfg := t.Context(), servers.Dir(t), nodetest.Config(t)
	primary, url, err := servers.Postgres(ctx, filepath.Join(dir, "primary"), servers.Options{})
	require.NoError(t, err)
	defer primary.KillAll()
	cfg.Store.URL = url
	db, err := database.Open(ctx, &cfg, slog.New(slog.DiscardHandler))
	require.NoError(t, err)
	defer db.Close()
	bob, _, err := db.Ensure(ctx, "bob", 1)
	require.NoError(t, err)
	standby, _, err := servers.Standby(ctx, filepath.Join(dir, "standby"), url, servers.Options{})
	require.NoError(t, err)
	standby.KillAll()

	a := &account.Accounts{Store: db, Now: time.Now, Tell: func(actors.Address, actors.Message) {}, TellRooms: func(actors.Message) {}}
	put := func() error {
		_, err := a.PutUser(ctx, "ann", ports.UserChange{})
		return err
	}
	erase := func() error { return a.EraseUser(ctx, "bob") }
	for i, call := range []func() error{put, put, erase, erase, func() error { return a.Erase(ctx, bob.ID) }} {
		result := make(chan error, 1)
		go func() { result <- call() }()
		for poll := time.Tick(20 * time.Millisecond); len(result) == 0; <-poll {
			pgtest.Exec(t, url, "SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE wait_event = 'SyncRep'")
		}
		assert.ErrorIs(t, <-result, ports.ErrUnavailable, "call %d", i)
	}
}
