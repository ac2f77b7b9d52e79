package cli

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/migration"
	"github.com/kith-nearby/kith/internal/node/database"
	"github.com/kith-nearby/kith/internal/store/sqlite"
	"github.com/kith-nearby/kith/internal/testkit/pgtest"
	"github.com/kith-nearby/kith/internal/testkit/s3test"
	"github.com/kith-nearby/kith/internal/testkit/servers"
	"github.com/kith-nearby/kith/node"
	"github.com/kith-nearby/kith/node/nodetest"
)

// releasedData returns a database that a past release has written.
func releasedData(t *testing.T, name string) []byte {
	packed, err := os.ReadFile("../../../internal/testkit/compat/testdata/" + name + ".gz")
	require.NoError(t, err)
	r, err := gzip.NewReader(bytes.NewReader(packed))
	require.NoError(t, err)
	content, err := io.ReadAll(r)
	require.NoError(t, err)
	return content
}

// commandWith returns a function that runs a command in an environment, and checks its exit code and output.
func commandWith(t *testing.T, env ...string) func(code int, want string, args ...string) {
	return func(code int, want string, args ...string) {
		t.Helper()
		var out nodetest.Buffer
		got := run(args, &console{in: strings.NewReader("new1,new2\n"), out: &out, err: &out, env: env, now: time.Now})
		require.Regexp(t, want, out.String())
		require.Equal(t, code, got, out.String())
	}
}

func TestVersion_IsTheReleaseThatSchemasAreComparedWith(t *testing.T) {
	require.Regexp(t, fmt.Sprintf(`^%v\b`, migration.Current), release)
}

func TestO2_RefusedNodeAndReadersLeaveSQLiteAsItIs(t *testing.T) {
	servers.Integration(t)
	t.Parallel()
	cfg := nodetest.Config(t)
	require.NoError(t, os.WriteFile(database.File(&cfg), releasedData(t, "sqlite-21.db"), 0o600))
	kith := commandWith(t, "KITH_NODE_DATA="+cfg.Node.Data, "KITH_AUTH_HS256_SECRET="+nodetest.Secret)
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer taken.Close()
	cfg.Node.Listen = taken.Addr().String()
	_, err = node.Open(t.Context(), cfg, node.Options{Log: quietLogger()})
	require.ErrorContains(t, err, "node.listen")
	kith(exitOK, "verified", "backup", cfg.Node.Data+"/backup")
	require.Contains(t, fmt.Sprint(sqliteVersionFindings(t.Context(), database.File(&cfg))), "schema 21,")
	kith(exitOK, `schema 21, \d+ migrations pending.*\n  00022_offers\n`, "migrate", "--dry-run")

	kith(exitOK, `(?s)running a migration.*00024_friend_lists.*up to date`, "migrate")
	status, err := sqlite.Inspect(t.Context(), database.File(&cfg))
	require.NoError(t, err)
	require.Empty(t, status.Pending)
}

func TestO2_NoCommandMigratesTheDatabaseOfUnsupportedNodes(t *testing.T) {
	t.Parallel()
	address := pgtest.Empty(t)
	pgtest.Exec(t, address, string(releasedData(t, "postgres-10.sql")))
	pgtest.Exec(t, address, "DELETE FROM lease")
	sh := archiveShell(t, address, s3test.New(t))
	sh(1, "kith history verify", "does not run them")

	pgtest.Exec(t, address, "INSERT INTO lease (name, holder, expires) VALUES ('deployment', 'a node of 0.4', 1e15)")
	for _, command := range []string{"echo ann,bob | kith import friends -", "kith history compact", "kith history adopt"} {
		sh(1, command, "nodes of an earlier release use")
	}
	sh(0, "kith migrate --dry-run", `(?s)store: schema 10, .*00011_offers.*history: schema 1, .*00002_owner`)
	sh(1, "kith migrate", `not migrated: upgrade all nodes to Kith 0.12 first, or stop all of them`)
	sh(0, "kith migrate --dry-run", `store: schema 10, `)

	pgtest.Exec(t, address, "UPDATE lease SET expires = extract(epoch FROM now()) * 1000 + 1000") // the nodes have just stopped
	sh(0, "kith migrate", `(?s)running a migration.*00013_friend_lists.*up to date`)
	sh(0, "kith migrate --dry-run", `store: .* nothing pending.*\nhistory: .* nothing pending`)
}
