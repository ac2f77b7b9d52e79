package postgres

import (
	"bytes"
	"context"
	"errors"
	"fmt"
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

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/testkit/pgtest"
	"github.com/kith-nearby/kith/presence"
)

// relay is a TCP proxy to the test server that can stop forwarding. To the server that
// looks like a frozen client, and to the client like a black hole.
type relay struct {
	url string

	mu     sync.Mutex
	frozen bool
	// trigger, if set, freezes the relay at the client write that contains it, after
	// forwarding all but the last withheld bytes.
	trigger  string
	withheld int
	conns    []net.Conn
}

func newRelay(t *testing.T, address string) *relay {
	u, listener := must(url.Parse(address)), must(net.Listen("tcp", "127.0.0.1:0"))
	target := u.Host
	u.Host = listener.Addr().String()
	r := &relay{url: u.String()}
	var accepting sync.WaitGroup
	accepting.Go(func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			server := must(net.Dial("tcp", target))
			r.locked(func() { r.conns = append(r.conns, client, server) })
			go r.forward(server, client)
			go r.forward(client, server)
		}
	})
	t.Cleanup(func() {
		_ = listener.Close()
		accepting.Wait()
		r.disconnect()
	})
	return r
}

func (r *relay) locked(do func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	do()
}

// forward never resumes once it has met a freeze.
func (r *relay) forward(to, from net.Conn) {
	buf := make([]byte, 64<<10)
	for frozen := false; !frozen; {
		n, err := from.Read(buf)
		r.locked(func() {
			if r.frozen {
				n = 0
			} else if r.trigger != "" && bytes.Contains(buf[:n], []byte(r.trigger)) {
				r.frozen, r.trigger, n = true, "", n-r.withheld
			}
			frozen = r.frozen
		})
		_, _ = to.Write(buf[:n])
		if err != nil && !frozen {
			_ = to.Close()
			return
		}
	}
}

func (r *relay) disconnect() {
	r.locked(func() {
		for _, c := range r.conns {
			_ = c.Close()
		}
	})
}

func eventually(t *testing.T, condition func() bool) {
	t.Helper()
	require.Eventually(t, condition, time.Minute, 20*time.Millisecond)
}

// connections counts, through db, the connections of a handle that meet a condition.
func connections(db, of *DB, where string) (n int) {
	err := db.pool.QueryRow("SELECT count(*) FROM pg_stat_activity WHERE application_name LIKE $1 AND "+where, "% "+of.id).Scan(&n)
	return must(n, err)
}

// With an hour's timeout, only eviction can end a frozen handle's transactions.
var patient = Options{Timeout: time.Hour}

func TestG3_FrozenHolderIsEvicted(t *testing.T) {
	t.Parallel()
	const syncMessage = 5
	for name, withheld := range map[string]int{"between statements": 0, "within a statement": syncMessage} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			address := pgtest.URL(t)
			r := newRelay(t, address)
			frozen, db := open(t, r.url, patient), open(t, address, Options{Timeout: time.Minute})
			ann := newUser(t, db, "ann")
			r.locked(func() { r.trigger, r.withheld = "Freeze", withheld })
			failed := make(chan error, 1)
			go func() {
				_, err := frozen.SetCard(t.Context(), ann, model.CardChange{Name: new("Freeze")})
				failed <- err
			}()
			eventually(t, func() bool { return connections(db, frozen, "backend_xid IS NOT NULL") == 1 })
			start := time.Now()
			u, err := db.SetAll(t.Context(), ann, presence.None, 0, nil)
			t.Log("held up for", time.Since(start))
			require.NoError(t, err)
			require.Empty(t, u.Card.Name)
			r.disconnect()
			require.ErrorIs(t, <-failed, store.ErrUnavailable)
		})
	}
}

// holdAccounts holds the accounts lock on a connection that is exempt from eviction.
func holdAccounts(t *testing.T, db *DB) (release func()) {
	conn := must(pgx.ConnectConfig(t.Context(), db.config))
	must(conn.Exec(t.Context(), db.lockSQL("pg_advisory_lock", accountsKey)))
	release = func() { _ = conn.Close(context.Background()) }
	t.Cleanup(release)
	return release
}

func TestG3_QueuedConnectionsAreEvictedTogether(t *testing.T) {
	t.Parallel()
	address := pgtest.URL(t)
	r := newRelay(t, address)
	log := must(os.Create(filepath.Join(t.TempDir(), "log")))
	defer log.Close()
	frozen, db := open(t, r.url, patient), open(t, address, Options{Timeout: time.Minute, Logger: slog.New(slog.NewTextHandler(log, nil))})
	ann := newUser(t, db, "ann")
	release := holdAccounts(t, db)
	for range 10 {
		go func() { _, _ = frozen.SetAll(t.Context(), ann, presence.Area, 0, nil) }()
		go func() { _, _ = frozen.Erase(t.Context(), ann) }()
	}
	eventually(t, func() bool { return connections(db, frozen, "wait_event = 'advisory'") == 3 })
	r.locked(func() { r.frozen = true })
	release()
	start := time.Now()
	must(db.SetAll(t.Context(), ann, presence.None, 0, nil))
	t.Log("held up for", time.Since(start))
	eventually(t, func() bool { return must(log.Stat()).Size() > 0 })
	require.Regexp(t, "connections=[34]", string(must(os.ReadFile(log.Name()))), "the fourth is its own check for stalls")
}

func TestLoginsAndFixesBypassTheAccountsLock(t *testing.T) {
	ctx, db := t.Context(), open(t, pgtest.URL(t)+"&pool_max_conns=3", Options{})
	ann := newUser(t, db, "ann")
	holdAccounts(t, db)
	var calls sync.WaitGroup
	for i := range 30 {
		go func() { _, _ = db.SetAll(ctx, ann, presence.Area, 0, nil) }()
		calls.Go(func() { assert.NoError(t, db.Append(ctx, fixes(ann, i, 1))) })
	}
	calls.Wait()
	eventually(t, func() bool { return connections(db, db, "wait_event = 'advisory'") > 0 })
	require.Equal(t, ann, newUser(t, db, "ann"))
	must(db.NextSession(ctx, ann, 1))
	must(db.Friends(ctx, ann))
	must(db.Back(ctx, ann, now))
	_, _, err := db.LookFrom(ctx, store.Look{User: ann, Day: 1, Most: 1})
	require.NoError(t, errors.Join(err, db.Seen(ctx, []store.Sighting{{User: ann, At: now}})))
	require.True(t, must(db.Lease(ctx, "job", "me", time.Minute)))
	eventually(t, func() bool {
		// Leases and appends have pools of their own, which pool_max_conns does not include.
		separate := db.control.Stats().OpenConnections + db.appendPool.Stats().OpenConnections
		return separate <= controlConnections+appendConnections && connections(db, db, "true")-separate <= 3
	})
}

func TestBlackHoleIsUnavailableAndHeals(t *testing.T) {
	t.Parallel()
	r := newRelay(t, pgtest.URL(t))
	ctx, db := t.Context(), open(t, r.url, Options{Timeout: 3 * time.Second})
	ann := newUser(t, db, "ann")
	calls := []func() error{
		func() error { _, err := db.SetCard(ctx, ann, model.CardChange{Name: new("Freeze")}); return err },
		func() error { _, err := db.Friends(ctx, ann); return err },
		func() error { return db.Append(ctx, fixes(ann, 0, 1)) },
		func() error { return db.Ping(ctx) },
	}
	heal := func() {
		for _, call := range calls {
			eventually(t, func() bool {
				err := call()
				return err == nil || !assert.ErrorIs(t, err, store.ErrUnavailable)
			})
		}
	}
	r.locked(func() { r.trigger, r.withheld = "Freeze", 5 }) // the server is left holding our lock
	require.ErrorIs(t, calls[0](), store.ErrUnavailable)
	var failing sync.WaitGroup
	for _, call := range calls {
		failing.Go(func() { assert.ErrorIs(t, call(), store.ErrUnavailable) })
	}
	failing.Wait()
	r.locked(func() { r.frozen = false })
	heal()
	r.disconnect()
	heal()
}

func TestG4_ErrorsHideValues(t *testing.T) {
	address := pgtest.Empty(t)
	db := unconverted(t, address) // that table has readable positions
	ann := newUser(t, db, "ann")
	for _, check := range []string{"lat = 0", "lat::text::boolean"} {
		pgtest.Exec(t, address, "ALTER TABLE old_history DROP CONSTRAINT IF EXISTS fault, ADD CONSTRAINT fault CHECK ("+check+")")
		err := db.appendOld(t.Context(), fixes(ann, 0, 1))
		require.ErrorContains(t, err, "SQLSTATE")
		require.NotContains(t, fmt.Sprintf("%v %#v", err, err), "1234567")
	}
}

func TestG4_BadURLsAreNotQuoted(t *testing.T) {
	for _, address := range []string{
		"postgres://u:1/secret@127.0.0.1/d", "postgres://u:a@secret@127.0.0.1/d", "postgres://u:secret%zz@127.0.0.1/d",
		"postgres://127.0.0.1/d?password=secret&sslmode=perhaps", "password=secret", "postgres://u:secret@127.0.0.1/d?pool_max_conns=0",
	} {
		_, _, err := parseURL(address)
		require.Error(t, err, address)
		require.NotContains(t, err.Error(), "secret")
	}
}

func TestOpenSaysWhatToDo(t *testing.T) {
	address := pgtest.Empty(t)
	refused := func(advice string, change func(*url.URL)) {
		u := must(url.Parse(address))
		change(u)
		_, err := Open(t.Context(), u.String(), Options{})
		require.ErrorContains(t, err, advice)
		require.NotContains(t, err.Error(), "hunter2")
	}
	refused("check the user and password", func(u *url.URL) { u.User = url.UserPassword("no_such_role", "hunter2") })
	refused("CREATE DATABASE", func(u *url.URL) { u.Path = "/no_such_database" })
	refused("CREATE SCHEMA", func(u *url.URL) { u.RawQuery = strings.Replace(u.RawQuery, "search_path=", "search_path=no_", 1) })
	pgtest.Exec(t, address, `CREATE TABLE "user" ()`)
	refused("a database of its own", func(*url.URL) {})
	pgtest.Exec(t, address, `DROP TABLE "user"`)
	open(t, address, Options{})
	pgtest.Exec(t, address, "INSERT INTO kith_version (version_id, is_applied) VALUES (999, true)")
	refused("newer version", func(u *url.URL) { u.Scheme = "postgresql" })
}
