package postgres

import (
	"context"
	"net/url"
	"os"
	"path/filepath"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/store/internal/sqlstore"
	"github.com/kith-nearby/kith/internal/testkit/pgtest"
	"github.com/kith-nearby/kith/internal/testkit/servers"
	"github.com/kith-nearby/kith/presence"
)

// replicated is a primary and its synchronous standby.
type replicated struct {
	dir                    string
	primary, standby       *servers.Process
	primaryURL, standbyURL string
}

func startReplicated(t *testing.T) *replicated {
	servers.Shared(t, servers.PostgresVariable)
	servers.Need(t, "postgres")
	r := &replicated{dir: servers.Dir(t)}
	var err error
	r.primary, r.primaryURL, err = servers.Postgres(t.Context(), filepath.Join(r.dir, "primary"), servers.Options{})
	require.NoError(t, err)
	t.Cleanup(func() { r.primary.KillAll() })
	r.standby, r.standbyURL, err = servers.Standby(t.Context(), filepath.Join(r.dir, "standby"), r.primaryURL, servers.Options{})
	require.NoError(t, err)
	t.Cleanup(func() { r.standby.KillAll() })
	return r
}

// hostList returns the first URL with the host of the second added.
func hostList(first, second string) string {
	u := must(url.Parse(first))
	u.Host += "," + must(url.Parse(second)).Host
	return u.String()
}

// number runs a query on a connection of its own.
func number(t *testing.T, address, query string) (n int) {
	conn := must(pgx.Connect(t.Context(), address))
	defer func() { _ = conn.Close(context.Background()) }()
	assert.NoError(t, conn.QueryRow(t.Context(), query, pgx.QueryExecModeSimpleProtocol).Scan(&n))
	return n
}

const awaitingStandby = " FROM pg_stat_activity WHERE wait_event = 'SyncRep'"

func TestG5_NoSuccessWithoutTheStandby(t *testing.T) {
	t.Parallel()
	ctx, r := t.Context(), startReplicated(t)
	pgtest.Exec(t, r.primaryURL, "ALTER ROLE kith SET client_min_messages = error")
	direct, pooled := open(t, r.primaryURL, patient), open(t, pgtest.Pooled(t, r.primaryURL), patient)
	ann, bob := newUser(t, direct, "ann"), newUser(t, direct, "bob")
	calls := map[string]func(*DB) error{
		"Append":      func(db *DB) error { return db.Append(ctx, fixes(ann, 0, 1)) },
		"Block":       func(db *DB) error { return errOf(db.Do(ctx, store.Block, ann, bob, now)) },
		"Secret":      func(db *DB) error { return errOf(db.Secret(ctx, "test", []byte{1})) },
		"NextSession": func(db *DB) error { return errOf(db.NextSession(ctx, ann, 1)) },
		"Sync":        func(db *DB) error { return db.Sync(ctx) },
	}
	r.standby.Stop()
	for name, call := range calls {
		// The first call commits on the primary alone, so the others find nothing to write.
		for _, db := range []*DB{direct, pooled} {
			for _, interrupt := range []string{"pg_cancel_backend", "pg_terminate_backend"} {
				result := make(chan error, 1)
				go func() { result <- call(db) }()
				eventually(t, func() bool {
					number(t, r.primaryURL, "SELECT count("+interrupt+"(pid))"+awaitingStandby)
					return len(result) > 0
				})
				assert.ErrorIs(t, <-result, store.ErrUnavailable, "%s, %s, pooled: %t", name, interrupt, db == pooled)
			}
		}
	}

	r.standby = must(r.standby.Restart(ctx))
	for name, call := range calls {
		require.NoError(t, call(pooled), name)
	}
	r.primary.KillAll()
	require.NoError(t, servers.Promote(ctx, r.standbyURL))
	require.Equal(t, 2, number(t, r.standbyURL, "SELECT (SELECT count(*) FROM (SELECT DISTINCT body FROM history_fresh) copies) + (SELECT count(*) FROM blocked)"))
}

func TestG6_WritersThatAwaitTheStandbyLeaveConnectionsForReads(t *testing.T) {
	t.Parallel()
	ctx, r := t.Context(), startReplicated(t)
	db := open(t, r.primaryURL+"&pool_max_conns=4", patient)
	ann := newUser(t, db, "ann")
	r.standby.Stop()
	const writers = 3 + appendConnections + 1 // and one lease
	for round := range 3 {
		abandoned, abandon := context.WithCancel(ctx)
		var calls sync.WaitGroup
		for i := range 10 {
			calls.Go(func() { assert.Error(t, db.Append(abandoned, fixes(ann, round*10+i, 1))) })
			calls.Go(func() { assert.Error(t, errOf(db.Secret(abandoned, string(rune('a'+i)), []byte{1}))) })
			calls.Go(func() { assert.Error(t, errOf(db.Lease(abandoned, string(rune('a'+i)), "me", time.Minute))) })
		}
		eventually(t, func() bool { return number(t, r.primaryURL, "SELECT count(*)"+awaitingStandby) >= writers })
		reading, cancel := context.WithTimeout(ctx, 20*time.Second)
		assert.NoError(t, errOf(db.Friends(reading, ann)))
		assert.NoError(t, errOf(db.Query(reading, store.HistoryQuery{User: ann})))
		assert.NoError(t, db.Ping(reading))
		assert.NoError(t, backend{db}.Poll(reading, func(ctx context.Context, tx sqlstore.Tx) error {
			return tx.QueryRowContext(ctx, "SELECT count(*) FROM user").Scan(new(int))
		}))
		cancel()
		abandon()
		calls.Wait()
		eventually(t, func() bool { return number(t, r.primaryURL, "SELECT count(*)"+awaitingStandby) == 0 })
	}

	// A backend that no cancel request has reached stays until its handle terminates it.
	hasty := open(t, r.primaryURL, Options{Timeout: time.Second})
	orphan := must(pgx.Connect(ctx, r.primaryURL))
	defer func() { _ = orphan.Close(ctx) }()
	ended := make(chan error, 1)
	go func() {
		ended <- errOf(orphan.Exec(ctx, "SET application_name = '"+hasty.applicationName()+"';"+awaitStandby))
	}()
	eventually(t, func() bool { return hasty.Append(ctx, fixes(ann, 0, 1)) != nil && len(ended) > 0 })
	require.Error(t, <-ended)
}

func TestHostListFollowsThePrimary(t *testing.T) {
	t.Parallel()
	ctx, r := t.Context(), startReplicated(t)
	addresses := []string{hostList(r.standbyURL, r.primaryURL), hostList(r.primaryURL, r.standbyURL)}
	var handles []*DB
	for _, address := range addresses {
		handles = append(handles, open(t, address, Options{Timeout: 4 * time.Second}))
	}
	usePrimary := func(primary string) {
		t.Helper()
		for i, db := range handles {
			eventually(t, func() bool {
				u, _, err := db.Ensure(ctx, "ann", now)
				return err == nil && errOf(db.SetAll(ctx, u.ID, presence.Area, 0, nil)) == nil && db.Ping(ctx) == nil
			})
			facts, err := Inspect(ctx, addresses[i])
			require.NoError(t, err)
			require.Equal(t, must(url.Parse(primary)).Host+"/postgres", facts.Name)
		}
	}
	usePrimary(r.primaryURL)

	r.primary.SignalAll(syscall.SIGSTOP)
	require.NoError(t, servers.Promote(ctx, r.standbyURL))
	usePrimary(r.standbyURL)

	r.primary.KillAll()
	require.NoError(t, os.WriteFile(filepath.Join(r.dir, "primary", "data", "standby.signal"), nil, 0o644))
	r.primary = must(r.primary.Restart(ctx))
	usePrimary(r.standbyURL)

	r.standby.KillAll()
	require.ErrorIs(t, handles[0].Ping(ctx), store.ErrUnavailable)
	require.NoError(t, servers.Promote(ctx, r.primaryURL))
	usePrimary(r.primaryURL)
}
