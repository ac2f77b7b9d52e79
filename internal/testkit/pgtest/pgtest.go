// Package pgtest gives each test an empty PostgreSQL store.
package pgtest

import (
	"context"
	"crypto/rand"
	"net/url"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/servers"
)

// Empty creates a schema without tables on the server that KITH_TEST_POSTGRES names, and returns a URL
// that selects it. It is for tests of migrations, and for history.url. The schema is dropped when
// the test ends. Without a server the test is skipped.
func Empty(t testing.TB) string {
	t.Helper()
	server := servers.Shared(t, servers.PostgresVariable)
	u, err := url.Parse(server)
	require.NoError(t, err)
	schema := "test_" + strings.ToLower(rand.Text())
	Exec(t, server, "CREATE SCHEMA "+schema)
	t.Cleanup(func() { Exec(t, server, "DROP SCHEMA "+schema+" CASCADE") })
	return withSchema(*u, schema)
}

func withSchema(u url.URL, schema string) string {
	query := u.Query()
	query.Set("search_path", schema)
	u.RawQuery = query.Encode()
	return u.String()
}

// Role is like Empty, but creates an ordinary role that owns the schema, and returns a URL
// without search_path. Each of alter completes the statement ALTER ROLE name.
func Role(t testing.TB, alter ...string) string {
	t.Helper()
	server := servers.Shared(t, servers.PostgresVariable)
	u, err := url.Parse(server)
	require.NoError(t, err)
	role, password := "test_"+strings.ToLower(rand.Text()), rand.Text()
	statements := "CREATE ROLE " + role + " LOGIN PASSWORD '" + password + "'; CREATE SCHEMA AUTHORIZATION " + role
	for _, clause := range alter {
		statements += "; ALTER ROLE " + role + " " + clause
	}
	Exec(t, server, statements)
	t.Cleanup(func() { Exec(t, server, "DROP SCHEMA "+role+" CASCADE; DROP ROLE "+role) })
	u.User = url.UserPassword(role, password)
	return u.String()
}

// Database creates a database from a template and returns its URL. It is dropped when the test ends.
func Database(t testing.TB, template string) string {
	t.Helper()
	server := servers.Shared(t, servers.PostgresVariable)
	u, err := url.Parse(server)
	require.NoError(t, err)
	name := "test_" + strings.ToLower(rand.Text())
	Exec(t, server, "CREATE DATABASE "+name+" TEMPLATE "+template)
	t.Cleanup(func() { Exec(t, server, "DROP DATABASE "+name+" WITH (FORCE)") })
	u.Path = "/" + name
	return u.String()
}

// Tools returns the directory of pg_dump, psql and the other programs of PostgreSQL.
func Tools(t testing.TB) string {
	t.Helper()
	postgres, err := filepath.EvalSymlinks(servers.Need(t, "postgres"))
	require.NoError(t, err)
	return filepath.Dir(postgres)
}

// Pooled starts PgBouncer in transaction mode in front of address and returns its URL.
// Without PgBouncer the test is skipped.
func Pooled(t testing.TB, address string) string {
	t.Helper()
	servers.Need(t, "pgbouncer")
	p, pooled, err := servers.PgBouncer(t.Context(), filepath.Join(servers.Dir(t), "pgbouncer"), address, servers.Options{})
	require.NoError(t, err)
	t.Cleanup(p.Kill)
	return pooled
}

// Exec runs statements on a connection of their own.
func Exec(t testing.TB, address, statements string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	conn, err := pgx.Connect(ctx, address)
	require.NoError(t, err)
	defer func() { _ = conn.Close(ctx) }()
	_, err = conn.Exec(ctx, statements)
	require.NoError(t, err)
}
