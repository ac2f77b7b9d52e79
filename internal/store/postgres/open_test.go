package postgres

import (
	"context"
	"log/slog"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/testkit/pgtest"
	"github.com/kith-nearby/kith/presence"
)

// fileLog returns a logger and a function that reads its output.
func fileLog(t *testing.T) (*slog.Logger, func() string) {
	file := must(os.Create(filepath.Join(t.TempDir(), "log")))
	t.Cleanup(func() { _ = file.Close() })
	return slog.New(slog.NewTextHandler(file, nil)), func() string { return string(must(os.ReadFile(file.Name()))) }
}

// requirePermanent checks that Open fails although it is asked to wait.
func requirePermanent(t *testing.T, address, message string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	_, err := Open(ctx, address, Options{Wait: true})
	require.NoError(t, ctx.Err(), err)
	require.ErrorContains(t, err, message)
	require.NotContains(t, err.Error(), "does not answer")
}

func TestRoleSettingsDoNotApply(t *testing.T) {
	t.Parallel()
	for name, route := range routes {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			ctx, direct := t.Context(), pgtest.Role(t, "SET lock_timeout = '1ms'", "SET statement_timeout = '1s'",
				"SET default_transaction_isolation = 'serializable'", "SET idle_in_transaction_session_timeout = '1s'")
			address := route(t, direct)
			holder := must(pgx.Connect(ctx, direct+"&statement_timeout=0"))
			defer func() { _ = holder.Close(ctx) }()
			must(holder.Exec(ctx, "SELECT pg_advisory_lock("+currentSchema+"::integer, 0)")) // as earlier releases migrate
			log, logged := fileLog(t)
			var nodes sync.WaitGroup
			for range 3 {
				nodes.Go(func() {
					db, err := Open(ctx, address, Options{Logger: log, Timeout: time.Minute})
					if !assert.NoError(t, err) {
						return
					}
					defer func() { _ = db.Close() }()
					for range 20 {
						u, _, err := db.Ensure(ctx, "ann", now)
						assert.NoError(t, err)
						assert.NoError(t, errOf(db.SetAll(ctx, u.ID, presence.Area, 0, nil)))
						assert.NoError(t, errOf(db.Raise(ctx, "test", 1)))
					}
				})
			}
			assert.Eventually(t, func() bool { return strings.Count(logged(), "waiting for another process") == 3 }, 30*time.Second, 20*time.Millisecond)
			must(holder.Exec(ctx, "SELECT pg_sleep(1.2), pg_advisory_unlock_all()"))
			nodes.Wait()
		})
	}
}

func TestCallsWaitAtAConnectionLimit(t *testing.T) {
	t.Parallel()
	ctx, address := t.Context(), pgtest.Role(t, "CONNECTION LIMIT 4")
	require.Equal(t, 4, must(Inspect(ctx, address)).MaxConnections)
	db := open(t, address, Options{Timeout: time.Minute})
	ann := newUser(t, db, "ann")
	var calls sync.WaitGroup
	for i := range 200 {
		calls.Go(func() {
			assert.NoError(t, db.Append(ctx, fixes(ann, i, 1)))
			assert.NoError(t, errOf(db.Friends(ctx, ann)))
			assert.NoError(t, db.Ping(ctx))
		})
	}
	calls.Wait()
}

func TestOpenWaitsUntilInterrupted(t *testing.T) {
	t.Parallel()
	listener := must(net.Listen("tcp", "127.0.0.1:0"))
	defer listener.Close()
	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			_ = conn.Close()
		}
	}()
	address := "postgres://kith:hunter2@" + listener.Addr().String() + "/kith"
	require.ErrorIs(t, errOf(Open(t.Context(), address, Options{})), store.ErrUnavailable)

	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	log, logged := fileLog(t)
	result := make(chan error, 1)
	go func() { result <- errOf(Open(ctx, address, Options{Wait: true, Logger: log})) }()
	eventually(t, func() bool { return len(result) > 0 || strings.Contains(logged(), "waiting for PostgreSQL") })
	interrupt()
	require.ErrorIs(t, <-result, context.Canceled)
	require.NotContains(t, logged(), "hunter2")
}

func TestPermanentErrorsEndTheWait(t *testing.T) {
	t.Parallel()
	address := pgtest.URL(t)
	u := must(url.Parse(address))
	u.Path = "/no_such_database"
	requirePermanent(t, u.String(), "CREATE DATABASE")
	requirePermanent(t, pgtest.Role(t, "NOLOGIN"), "check the user and password")
	requirePermanent(t, address+"&default_transaction_read_only=on", "connect to the primary")
	requirePermanent(t, address+"&sslcrl=list.crl", `"sslcrl" (SQLSTATE 42704); remove`)
	requirePermanent(t, address+"&work_mem=much", "work_mem")
	requirePermanent(t, address+"&keepalives_idle=soon", "keepalives_idle")
	require.True(t, must(Inspect(t.Context(), address+"&default_transaction_read_only=on")).ReadOnly)
}

func TestClientParametersOfLibpqAreAccepted(t *testing.T) {
	t.Parallel()
	const parameters = "&keepalives=1&keepalives_idle=30&keepalives_interval=5&keepalives_count=2&gssencmode=disable&fallback_application_name=x"
	require.NoError(t, open(t, pgtest.URL(t)+parameters, Options{}).Ping(t.Context()))
}

func TestInspectReadsTheSchemaThatOpenUses(t *testing.T) {
	t.Parallel()
	other := pgtest.Empty(t)
	require.True(t, must(open(t, other, Options{}).Lease(t.Context(), "job", "other", time.Hour)))
	u := must(url.Parse(pgtest.Empty(t)))
	query := u.Query()
	query.Set("search_path", query.Get("search_path")+","+must(url.Parse(other)).Query().Get("search_path"))
	u.RawQuery = query.Encode()

	facts := must(Inspect(t.Context(), u.String()))
	require.Zero(t, facts.Schema)
	require.Empty(t, facts.Leases)
	require.Empty(t, must(open(t, u.String(), Options{}).LeaseHolder(t.Context(), "job")))
	require.Equal(t, facts.NewestSchema, must(Inspect(t.Context(), u.String())).Schema)

	occupied := pgtest.Empty(t)
	pgtest.Exec(t, occupied, "CREATE TABLE room ()")
	require.ErrorContains(t, errOf(Inspect(t.Context(), occupied)), "a database of its own")
}

func FuzzParseURL(f *testing.F) {
	f.Add("u:p@a:1,[::1]:2,b/d?keepalives_idle=1&pool_max_conns=2&gssencmode=prefer")
	f.Fuzz(func(t *testing.T, rest string) {
		if config, connections, err := parseURL("postgres://" + rest); err == nil {
			require.Positive(t, connections)
			require.NotEmpty(t, splitHosts(config))
		}
	})
}
