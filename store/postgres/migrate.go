package postgres

import (
	"context"
	"database/sql"
	"embed"
	"fmt"
	"io/fs"
	"log/slog"

	"github.com/pressly/goose/v3/database"
)

// migrations are numbered from 1 without gaps. Each file runs whole, so it has no Down section.
//
//go:embed migrations
var migrations embed.FS

// schema is a series of migrations.
type schema struct{ files, versionTable string }

var (
	storeSchema   = schema{"migrations/*.sql", "kith_version"}
	historySchema = schema{"migrations/history/*.sql", "history_version"}
)

// ownerVersion is the version of the history tables from which the archive has an owner.
const ownerVersion = 2

// identifyRows gives a replica identity to the tables without a primary key. Otherwise a publication
// FOR ALL TABLES makes their updates and deletions fail. It runs at each start, because nodes of
// an earlier release create partitions without one.
const identifyRows = `DO $$ DECLARE name regclass; BEGIN
	FOR name IN SELECT oid FROM pg_class WHERE relnamespace = ` + currentSchema + ` AND relkind IN ('r', 'p') AND relreplident = 'd'
		AND relname ~ '^(barred|store_history|history_state|history_fresh(_[12])?|history_pack(_other|_[0-9]{8})?)$' ORDER BY oid
	LOOP
		SET LOCAL lock_timeout = 1500;
		EXECUTE format('ALTER TABLE %s REPLICA IDENTITY FULL', name);
	END LOOP;
END $$`

// hasTable is true if the store's own schema has the table or index $1. to_regclass alone
// would also find one in a later schema of search_path.
const hasTable = "to_regclass(format('%I.%I', current_schema(), $1::text)) IS NOT NULL"

// migrate runs do under the migration lock. goose only keeps the version tables: its
// runner needs a session, and behind a pooler the lock and settings last one transaction.
func (db *DB) migrate(ctx context.Context, do func(context.Context, *sql.Conn) error) error {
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
		if err := do(ctx, s.conn); err != nil {
			return err
		}
		_, err := s.conn.ExecContext(ctx, "COMMIT")
		return err
	})
}

// migrateStore brings all but history to the newest version. No old node uses a new store.
func (db *DB) migrateStore(ctx context.Context, conn *sql.Conn) error {
	files, _ := fs.Glob(migrations, storeSchema.files) // the pattern is valid
	had, err := storeSchema.version(ctx, conn)
	if err == nil && had > 0 && had < len(files) { // running writers would lock the tables in another order
		_, err = conn.ExecContext(ctx, db.lockSQL(exclusive, eraseKey)+";"+db.lockSQL(exclusive, outboxKey)+";"+db.lockSQL(exclusive, accountsKey))
	}
	if err == nil {
		had, err = storeSchema.apply(ctx, conn, db.o.Logger)
	}
	if err == nil && had <= 0 {
		_, err = conn.ExecContext(ctx, switchTables+";"+endConversion)
	}
	return err
}

// version returns the number of the last migration, or -1 without a version table.
func (s schema) version(ctx context.Context, conn database.DBTxConn) (version int, err error) {
	var exists bool
	if err := conn.QueryRowContext(ctx, "SELECT "+hasTable, s.versionTable).Scan(&exists); err != nil || !exists {
		return -1, err
	}
	err = conn.QueryRowContext(ctx, "SELECT coalesce(max(version_id), 0) FROM "+s.versionTable).Scan(&version)
	return version, err
}

// apply runs the missing migrations, and returns the version that it found.
func (s schema) apply(ctx context.Context, conn database.DBTxConn, log *slog.Logger) (have int, err error) {
	files, err := fs.Glob(migrations, s.files)
	if err != nil {
		return have, err
	}
	versions, err := database.NewStore(database.DialectPostgres, s.versionTable)
	if err != nil {
		return have, err
	}
	have, err = s.version(ctx, conn)
	switch {
	case err != nil:
		return have, err
	case have > len(files):
		return have, fmt.Errorf("it was written by a newer version of Kith (schema %d, this program knows %d): use that version", have, len(files))
	case have < len(files):
		log.Info("upgrading the database", "versions", s.versionTable, "from_schema", max(have, 0), "to_schema", len(files))
	}
	for version := have + 1; version <= len(files); version++ {
		if version == 0 {
			err = versions.CreateVersionTable(ctx, conn)
		} else {
			script, _ := migrations.ReadFile(files[version-1]) // listed above
			_, err = conn.ExecContext(ctx, string(script))
		}
		if err != nil {
			return have, err
		}
		if err := versions.Insert(ctx, conn, database.InsertRequest{Version: int64(version)}); err != nil {
			return have, err
		}
	}
	_, err = conn.ExecContext(ctx, identifyRows)
	return have, err
}
