package postgres

import (
	"cmp"
	"context"
	"database/sql"
	"embed"
	"fmt"
	"log/slog"
	"strings"

	"github.com/pressly/goose/v3/database"

	"github.com/kith-nearby/kith/internal/migration"
	"github.com/kith-nearby/kith/internal/store"
)

// migrations are numbered from 1 without gaps. Each file runs whole, so it has no Down section.
// It declares the oldest release that can use its result; see package migration.
// For its indexes, see deferredIndexes.
//
//go:embed migrations
var migrations embed.FS

// schema is a series of migrations.
type schema struct {
	name, files, versionTable string
	undeclared                int // the version of release 0.5
}

var (
	storeSchema   = schema{"store", "migrations/*.sql", "kith_version", 13}
	historySchema = schema{"history", "migrations/history/*.sql", "history_version", 2}
)

func (s schema) series(ctx context.Context) migration.Series {
	return migration.Series{Name: s.name, Undeclared: s.undeclared}.Load(ctx, migrations, s.files)
}

// ownerVersion is the version of the history tables from which the archive has an owner.
const ownerVersion = 2

// identifyRows gives a replica identity to the tables without a primary key. Otherwise a publication
// FOR ALL TABLES makes their updates and deletions fail. It runs at each start, because nodes of
// an earlier release create partitions without one.
const identifyRows = `DO $$ DECLARE name regclass; BEGIN
	FOR name IN SELECT oid FROM pg_class WHERE relnamespace = ` + currentSchema + ` AND relkind IN ('r', 'p') AND relreplident = 'd'
		AND relname ~ '^(barred|store_history|history_state|history_fresh(_[12])?|history_pack(_other|_[0-9]{8})?)$' ORDER BY oid
	LOOP
		EXECUTE format('ALTER TABLE %s REPLICA IDENTITY FULL', name);
	END LOOP;
END $$`

// ownTable is the table or index $1 in the store's own schema, or NULL. It does not use to_regclass,
// whose cache misses a table that was created while the transaction waited for an advisory lock.
const (
	ownTable = "(SELECT oid FROM pg_class WHERE relname = $1::text::name AND relnamespace = " + currentSchema + ")"
	hasTable = ownTable + " IS NOT NULL"
)

// migrate runs do in a transaction under the migration lock. If do has to wait for another
// lock, the transaction is rolled back and repeated (G13). goose only keeps the version tables:
// its runner needs a session, and behind a pooler the lock and settings last one transaction.
func (db *DB) migrate(ctx context.Context, do func(context.Context, *sql.Conn) error) error {
	return db.retryLocks(ctx, func(a *lockAttempt) error {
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
			if err := a.begin(ctx, s.conn); err != nil {
				return err
			}
			if err := inheriting(ctx, s.conn, do); err != nil {
				return err
			}
			_, err := s.conn.ExecContext(ctx, "COMMIT")
			return err
		})
	})
}

// migrateStore brings all but history to the newest version.
func (db *DB) migrateStore(ctx context.Context, conn *sql.Conn) error {
	status, err := storeSchema.status(ctx, conn)
	if err == nil && status.Outdated() { // running writers would lock the tables in another order
		_, err = conn.ExecContext(ctx, strings.Join(db.excludeWriters(), ";"))
	}
	if err == nil {
		_, err = storeSchema.apply(ctx, conn, db.o.Logger)
	}
	if err == nil {
		err = switchOldTable(ctx, conn)
	}
	if err == nil && status.Version == 0 {
		_, err = conn.ExecContext(ctx, endConversion)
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

// recordPrefix begins the comment on a version table, which ends with the oldest release that can
// use the version. Unlike a new column, a comment needs no lock that pg_dump holds. Released
// programs read it, so its text must not change.
const recordPrefix = "Oldest release of Kith that can use schema %d: "

// record reads the comment on the version table, and whether this role may write it.
func (s schema) record(ctx context.Context, conn database.DBTxConn) (comment string, owner bool, err error) {
	err = conn.QueryRowContext(ctx, `SELECT coalesce(obj_description(oid, 'pg_class'), ''), pg_has_role(relowner, 'USAGE')
		FROM pg_class WHERE oid = `+ownTable, s.versionTable).Scan(&comment, &owner)
	return comment, owner, err
}

// status compares the tables with the migrations of this program.
func (s schema) status(ctx context.Context, conn *sql.Conn) (store.SchemaStatus, error) {
	series := s.series(ctx)
	version, err := s.version(ctx, conn)
	var comment string
	if err == nil && version > len(series.Files) {
		comment, _, err = s.record(ctx, conn)
	}
	return series.Status(version, migration.ParseRelease(strings.TrimPrefix(comment, fmt.Sprintf(recordPrefix, version)))), err
}

// apply runs the missing migrations, and returns the version that it found. It leaves a newer
// schema as it is, or refuses it.
func (s schema) apply(ctx context.Context, conn *sql.Conn, log *slog.Logger) (have int, err error) {
	status, err := s.status(ctx, conn)
	if err := cmp.Or(err, status.Refusal); err != nil {
		return status.Version, err
	}
	if status.Version > status.Newest {
		log.Info("a newer release has migrated the database, and permits this one", "versions", s.versionTable, "schema", status.Version, "known", status.Newest)
		return status.Version, nil
	}
	if len(status.Pending) > 0 {
		log.Info("upgrading the database", "versions", s.versionTable, "from_schema", status.Version, "to_schema", status.Newest)
		if err := s.run(ctx, conn, log); err != nil {
			return status.Version, err
		}
	}
	want := fmt.Sprintf(recordPrefix, status.Newest) + status.Oldest
	comment, owner, err := s.record(ctx, conn)
	if err == nil && owner && comment != want {
		_, err = conn.ExecContext(ctx, "COMMENT ON TABLE "+s.versionTable+" IS '"+want+"'")
	}
	if err == nil {
		_, err = conn.ExecContext(ctx, identifyRows)
	}
	return status.Version, err
}

// run runs the missing migrations. In a database that had tables, it omits the deferred indexes.
func (s schema) run(ctx context.Context, conn *sql.Conn, log *slog.Logger) error {
	versions, err := database.NewStore(database.DialectPostgres, s.versionTable)
	if err != nil {
		return err
	}
	have, err := s.version(ctx, conn)
	if err != nil {
		return err
	}
	files := s.series(ctx).Files
	indexes := deferredIndexes(files)
	for version := have + 1; version <= len(files); version++ {
		if err := s.raiseVersionIDs(ctx, conn, version); err != nil {
			return err
		}
		switch {
		case version == 0:
			err = versions.CreateVersionTable(ctx, conn)
		case have <= 0:
			_, err = conn.ExecContext(ctx, files[version-1].SQL)
		default:
			log.Info("running a migration", "schema", s.name, "migration", files[version-1].Name)
			_, err = conn.ExecContext(ctx, withoutIndexes(files[version-1].SQL, indexes))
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
