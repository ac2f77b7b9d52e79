package sqlite

import (
	"context"
	"database/sql"
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"

	"github.com/pressly/goose/v3"

	"github.com/kith-nearby/kith/internal/migration"
	"github.com/kith-nearby/kith/internal/store"
)

// Each migration declares the oldest release that can use its result; see package migration.
//
//go:embed migrations/*.sql
var migrations embed.FS

var series = migration.Series{Name: "store", Undeclared: 24}.Load(context.Background(), migrations, "migrations/*.sql")

// PRAGMA user_version holds a schema version × recordBase + the oldest release that can use it.
// A record for another version, as after a crash between the two writes, counts as none.
const recordBase = 10_000

func migrator(db *sql.DB) (*goose.Provider, error) {
	files, err := fs.Sub(migrations, "migrations")
	if err != nil {
		return nil, err
	}
	// Two features may have been merged in another order than their migrations have.
	p, err := goose.NewProvider(goose.DialectSQLite3, db, files, goose.WithDisableGlobalRegistry(true), goose.WithAllowOutofOrder(true))
	if err != nil {
		return nil, fmt.Errorf("migrations: %w", err)
	}
	return p, nil
}

// Inspect describes the schema of the database at path, which need not exist. It changes
// nothing, and a node may be using the database.
func Inspect(ctx context.Context, path string) (store.SchemaStatus, error) {
	if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
		return series.Status(0, 0), nil
	}
	db, err := openReadOnly(path)
	if err != nil {
		return store.SchemaStatus{}, err
	}
	defer db.Close()
	status, err := schemaStatus(ctx, db)
	return status, opening(path, err)
}

func openReadOnly(path string) (*sql.DB, error) {
	q := url.Values{"mode": {"ro"}, "_busy_timeout": {"5000"}}
	if !hasLog(path) {
		q.Set("immutable", "1") // or SQLite leaves -wal and -shm files behind
	}
	return sql.Open("sqlite", fileURL(path, q))
}

func schemaStatus(ctx context.Context, db *sql.DB) (store.SchemaStatus, error) {
	var exists bool
	var version, record int
	err := db.QueryRowContext(ctx, "SELECT count(*) FROM sqlite_schema WHERE name = 'goose_db_version'").Scan(&exists)
	if err == nil && exists {
		err = db.QueryRowContext(ctx, "SELECT (SELECT coalesce(max(version_id), 0) FROM goose_db_version), user_version FROM pragma_user_version").Scan(&version, &record)
	}
	if err != nil {
		return store.SchemaStatus{}, fmt.Errorf("schema version: %w", err)
	}
	if record/recordBase != version {
		record = 0
	}
	return series.Status(version, migration.Release(record%recordBase)), nil
}

// recordOldest records the oldest release that can use a version, unless that is recorded.
func recordOldest(ctx context.Context, db *sql.DB, version int) error {
	var have int
	want := version*recordBase + int(series.Oldest(version))
	err := db.QueryRowContext(ctx, "PRAGMA user_version").Scan(&have)
	if err == nil && have != want {
		_, err = db.ExecContext(ctx, fmt.Sprint("PRAGMA user_version = ", want))
	}
	return err
}

// migrate brings the schema to the newest version. It leaves a newer one as it is, or fails with ErrNewer.
func migrate(ctx context.Context, db *sql.DB, o Options) error {
	status, err := schemaStatus(ctx, db)
	switch {
	case err != nil:
		return err
	case status.Refusal != nil:
		return status.Refusal
	case status.Version > status.Newest:
		o.Logger.Info("a newer release has migrated the database, and permits this one", "schema", status.Version, "known", status.Newest)
		return nil
	case status.Outdated():
		if err := migration.Admit(ctx); err != nil {
			return err
		}
	}
	p, err := migrator(db)
	if err != nil {
		return err
	}
	for i := 0; status.Outdated() && i < len(status.Pending); i++ {
		o.Logger.Info("running a migration", "schema", status.Name, "migration", status.Pending[i])
		if _, err := p.UpTo(ctx, int64(status.Version+i+1)); err != nil {
			return fmt.Errorf("migrate: %w", err)
		}
	}
	if _, err := p.Up(ctx); err != nil { // creates a new database without logging each step
		return fmt.Errorf("migrate: %w", err)
	}
	return recordOldest(ctx, db, status.Newest)
}

// downgrade returns the schema to a version, unless this program does not know that version.
func downgrade(ctx context.Context, pool *sql.DB, version int64) error {
	if version > int64(len(series.Files)) {
		return nil
	}
	p, err := migrator(pool)
	if err == nil {
		_, err = p.DownTo(ctx, version)
	}
	if err != nil {
		return err
	}
	return recordOldest(ctx, pool, int(version))
}
