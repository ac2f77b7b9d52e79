package postgres

import (
	"context"
	"embed"
	"fmt"
	"io/fs"

	"github.com/pressly/goose/v3/database"
)

// migrations are numbered from 1 without gaps. Each file runs whole, so it has no Down section.
//
//go:embed migrations/*.sql
var migrations embed.FS

// hasTable is true if the store's own schema has the table or index $1. to_regclass alone
// would also find one in a later schema of search_path.
const hasTable = "to_regclass(format('%I.%I', current_schema(), $1::text)) IS NOT NULL"

// migrate brings the schema to the newest version. goose only keeps the version table: its
// runner needs a session, and behind a pooler the lock and settings last one transaction.
func (db *DB) migrate(ctx context.Context) error {
	return db.write(ctx, db.pool, func(ctx context.Context, s *session) error {
		if err := s.script(ctx, append(s.begin(readWrite), noTimeouts)...); err != nil {
			return err
		}
		var locked bool
		if err := s.conn.QueryRowContext(ctx, db.lockSQL("pg_try_advisory_xact_lock", migrationKey)).Scan(&locked); err != nil {
			return err
		}
		s.timeout.Stop()
		if !locked {
			db.o.Logger.Info("waiting for another process that is upgrading or loading the database")
			if _, err := s.conn.ExecContext(ctx, db.lockSQL(exclusive, migrationKey)); err != nil {
				return err
			}
		}
		if err := db.applyMigrations(ctx, s.conn); err != nil {
			return err
		}
		_, err := s.conn.ExecContext(ctx, "COMMIT")
		return err
	})
}

// schemaVersion returns the number of the last migration, or -1 without a version table.
func schemaVersion(ctx context.Context, conn database.DBTxConn) (version int, err error) {
	var exists bool
	if err := conn.QueryRowContext(ctx, "SELECT "+hasTable, "kith_version").Scan(&exists); err != nil || !exists {
		return -1, err
	}
	err = conn.QueryRowContext(ctx, "SELECT coalesce(max(version_id), 0) FROM kith_version").Scan(&version)
	return version, err
}

func (db *DB) applyMigrations(ctx context.Context, conn database.DBTxConn) error {
	files, err := fs.Glob(migrations, "migrations/*.sql")
	if err != nil {
		return err
	}
	versions, err := database.NewStore(database.DialectPostgres, "kith_version")
	if err != nil {
		return err
	}
	have, err := schemaVersion(ctx, conn)
	switch {
	case err != nil:
		return err
	case have > len(files):
		return fmt.Errorf("it was written by a newer version of Kith (schema %d, this program knows %d): use that version", have, len(files))
	case have < len(files):
		db.o.Logger.Info("upgrading the database", "from_schema", max(have, 0), "to_schema", len(files))
	}
	for version := have + 1; version <= len(files); version++ {
		if version == 0 {
			err = versions.CreateVersionTable(ctx, conn)
		} else {
			script, _ := migrations.ReadFile(files[version-1]) // listed above
			_, err = conn.ExecContext(ctx, string(script))
		}
		if err != nil {
			return err
		}
		if err := versions.Insert(ctx, conn, database.InsertRequest{Version: int64(version)}); err != nil {
			return err
		}
	}
	return nil
}
