package pgtest

import (
	"context"
	"crypto/sha256"
	"fmt"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/servers"
)

// storeSchema has the tables of the template. It is not public, so a statement that assumes that schema fails.
const storeSchema = "store"

// templateLock is the advisory lock under which one of the test processes builds the template.
const templateLock = 0x6b697468

// URL returns the URL of a store without data, in a database that is dropped when the test ends.
// It copies a migrated template, because the migrations take longer than most tests. Opening the
// store creates the tables of history. Without a server the test is skipped.
func URL(t testing.TB) string {
	t.Helper()
	servers.Shared(t, servers.PostgresVariable)
	name, err := template()
	require.NoError(t, err)
	database, err := url.Parse(Database(t, name))
	require.NoError(t, err)
	address := withSchema(*database, storeSchema)
	// Each store has its own id, and no history yet.
	Exec(t, address, "UPDATE store_history SET store = DEFAULT, tables = NULL")
	return address
}

// template returns the name of the migrated database, which it creates unless the server has it.
// It stays on the server for other test processes.
var template = sync.OnceValues(func() (string, error) {
	root, err := moduleRoot()
	if err != nil {
		return "", err
	}
	name, err := templateName(root)
	if err != nil {
		return "", err
	}
	ctx, server := context.Background(), os.Getenv(servers.PostgresVariable)
	conn, err := pgx.Connect(ctx, server)
	if err != nil {
		return "", err
	}
	defer func() { _ = conn.Close(ctx) }()
	if _, err := conn.Exec(ctx, "SELECT pg_advisory_lock($1)", templateLock); err != nil {
		return "", err
	}
	var complete bool
	err = conn.QueryRow(ctx, "SELECT EXISTS (SELECT FROM pg_database WHERE datname = $1 AND NOT datallowconn)", name).Scan(&complete)
	if err != nil || complete {
		return name, err
	}
	return name, buildTemplate(ctx, conn, root, name)
})

func moduleRoot() (string, error) {
	file, err := exec.Command("go", "env", "GOMOD").Output()
	if err != nil {
		return "", fmt.Errorf("find the module: %w", err)
	}
	return filepath.Dir(strings.TrimSpace(string(file))), nil
}

// templateName depends on the migrations, so a server that outlasts a change of them gets a new template.
func templateName(root string) (string, error) {
	files, err := filepath.Glob(filepath.Join(root, "internal/store/postgres/migrations/*.sql"))
	if err != nil || len(files) == 0 {
		return "", fmt.Errorf("%s has no migrations: run the test inside Kith's module", root)
	}
	hash := sha256.New()
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			return "", err
		}
		hash.Write(text)
	}
	return fmt.Sprintf("test_template_%x", hash.Sum(nil)[:8]), nil
}

// buildTemplate replaces what an interrupted process may have left.
func buildTemplate(ctx context.Context, server *pgx.Conn, root, name string) error {
	for _, statement := range []string{"DROP DATABASE IF EXISTS " + name + " WITH (FORCE)", "CREATE DATABASE " + name + " TEMPLATE template0"} {
		if _, err := server.Exec(ctx, statement); err != nil {
			return err
		}
	}
	address, err := url.Parse(server.Config().ConnString())
	if err != nil {
		return err
	}
	address.Path = "/" + name
	if err := migrate(ctx, root, *address); err != nil {
		return err
	}
	// A database cannot be copied while it has a connection.
	_, err = server.Exec(ctx, "ALTER DATABASE "+name+" ALLOW_CONNECTIONS false")
	return err
}

// migrate starts another process, because the tests of package postgres import this package.
func migrate(ctx context.Context, root string, address url.URL) error {
	conn, err := pgx.Connect(ctx, address.String())
	if err != nil {
		return err
	}
	defer func() { _ = conn.Close(ctx) }()
	if _, err := conn.Exec(ctx, "CREATE SCHEMA "+storeSchema+"; CREATE SCHEMA history"); err != nil {
		return err
	}
	cmd := exec.CommandContext(ctx, "go", "run", "./internal/testkit/pgtest/migrate")
	cmd.Dir = root
	// Without cgo, it shares its compiled packages with the kith command.
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0",
		"KITH_STORE_URL="+withSchema(address, storeSchema), "KITH_HISTORY_URL="+withSchema(address, "history"))
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("migrate the template: %w\n%s", err, out)
	}
	// History records when and in which database it was created, so each test creates its own.
	_, err = conn.Exec(ctx, "DROP SCHEMA history CASCADE")
	return err
}
