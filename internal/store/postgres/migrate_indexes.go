package postgres

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"errors"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/kith-nearby/kith/internal/migration"
	"github.com/kith-nearby/kith/internal/work/task"
)

// deferredIndex is an index that is built after the transaction of its migration.
type deferredIndex struct {
	statement   string // as in the file
	name, table string
	definition  string // from ON to the end
}

// createIndex begins with a literal newline, for which the search is much faster than for ^.
var createIndex = regexp.MustCompile(`\n(CREATE INDEX (\w+) (ON "?(\w+)"? [^;]+);)`)

// deferredIndexes lists the indexes that migrations add to tables of earlier migrations, and that
// none drops. In the migration's transaction, a build would hold its locks for as long as it takes.
// Unique and unnamed indexes are not deferred. Remove a deferred one with DROP INDEX IF EXISTS.
func deferredIndexes(files []migration.File) (all []deferredIndex) {
	for i, f := range files {
		for _, m := range createIndex.FindAllStringSubmatch("\n"+f.SQL, -1) {
			x := deferredIndex{statement: m[1], name: m[2], definition: m[3], table: m[4]}
			if !createsTable(f, x.table) && !slices.ContainsFunc(files[i+1:], func(later migration.File) bool {
				return strings.Contains(strings.ReplaceAll(later.SQL, "IF EXISTS ", ""), "DROP INDEX "+x.name+";")
			}) {
				all = append(all, x)
			}
		}
	}
	return all
}

func createsTable(f migration.File, table string) bool {
	return strings.Contains(f.SQL, "CREATE TABLE "+table+" ") || strings.Contains(f.SQL, `CREATE TABLE "`+table+`" `)
}

func withoutIndexes(script string, indexes []deferredIndex) string {
	for _, x := range indexes {
		script = strings.Replace(script, x.statement, "", 1)
	}
	return script
}

// buildIndexes builds the deferred indexes that are missing, or invalid after an interruption.
// The indexes of a newer schema are left to the release that knows them.
func (db *DB) buildIndexes(ctx context.Context, s schema) error {
	status, err := readConn(ctx, db, db.control, s.status)
	if err != nil || status.Version != status.Newest {
		return err
	}
	for _, x := range deferredIndexes(s.series(ctx).Files) {
		if err := db.buildIndex(ctx, x); err != nil {
			return fmt.Errorf("build the index %s: %w", x.name, err)
		}
	}
	return nil
}

// indexState describes an index and its table.
type indexState struct {
	exists, valid bool
	progress      string // of a running build on the table; "" = there is none
	plain         bool   // build it in a transaction
}

// smallTable is the size in bytes up to which a build takes a few milliseconds. A concurrent build
// would wait for all older transactions, including a dump. A partitioned table has size 0, and
// allows no concurrent build.
const smallTable = 1 << 20

const readIndexState = `SELECT i.indexrelid IS NOT NULL, i.indisvalid IS TRUE, i.indisvalid IS NOT TRUE AND pg_relation_size(t.oid) <= $3,
		coalesce((SELECT concat(phase, ', block ' || blocks_done || ' of ' || nullif(blocks_total, 0), ', waiting for pid ' || a.pid, ' ' || a.application_name)
			FROM pg_stat_progress_create_index p LEFT JOIN pg_stat_activity a ON a.pid = p.current_locker_pid
			WHERE p.datname = current_database() AND relid = t.oid LIMIT 1), '')
	FROM pg_class t LEFT JOIN (pg_index i JOIN pg_class c ON c.oid = i.indexrelid AND c.relname = $2) ON i.indrelid = t.oid
	WHERE t.oid = ` + ownTable

func (db *DB) indexState(ctx context.Context, x deferredIndex) (state indexState, err error) {
	err = db.use(ctx, db.control, func(ctx context.Context, s *session) error {
		return s.autocommit(ctx, func() error {
			err := s.conn.QueryRowContext(ctx, readIndexState, x.table, x.name, smallTable).Scan(&state.exists, &state.valid, &state.plain, &state.progress)
			state.plain = state.plain || s.badDefaults // outside a transaction, the role's timeouts would apply
			return err
		})
	})
	return state, err
}

// buildIndex returns once an index is valid, whichever process builds it. Behind a pooler no lock
// outlasts a transaction, so two processes can begin at once. One of them then fails and waits.
func (db *DB) buildIndex(ctx context.Context, x deferredIndex) error {
	defer task.Start(ctx, task.Every(5*time.Second, func(ctx context.Context) {
		if state, err := db.indexState(ctx, x); err == nil && state.progress != "" {
			db.o.Logger.Info("building an index", "index", x.name, "progress", state.progress)
		}
	}))()
	for collisions := 0; ; {
		state, err := db.indexState(ctx, x)
		switch {
		case state.valid || errors.Is(err, sql.ErrNoRows): // a missing table is not a matter of migration
			return nil
		case err != nil:
			return err
		case state.progress != "":
		case state.plain:
			err = db.migrate(ctx, func(ctx context.Context, conn *sql.Conn) error {
				_, err := conn.ExecContext(ctx, x.nextStep(state, ""))
				return err
			})
		default:
			db.o.Logger.Info("building an index concurrently; running nodes do not wait for it", "index", x.name, "after_interruption", state.exists)
			err = db.runConcurrently(ctx, x.nextStep(state, "CONCURRENTLY "))
		}
		if err != nil { // after a duplicate name, another process has usually created the index
			if collisions++; collisions > 10 || !hasCode(err, codeDeadlock, "23505", "42P07") {
				return err
			}
		}
		if (err != nil || state.progress != "") && !task.Pause(ctx, 250*time.Millisecond+rand.N(time.Second)) {
			return ctx.Err()
		}
	}
}

// nextStep returns the statement that removes an invalid index, or creates a missing one.
func (x deferredIndex) nextStep(state indexState, how string) string {
	if state.exists {
		return "DROP INDEX " + how + "IF EXISTS " + x.name
	}
	return "CREATE INDEX " + how + x.name + " " + x.definition
}

// runConcurrently runs a statement outside a transaction, for as long as it takes.
func (db *DB) runConcurrently(ctx context.Context, statement string) error {
	return db.use(ctx, db.pool, func(ctx context.Context, s *session) error {
		if !s.pooled {
			defer func() { _ = s.conn.Raw(func(any) error { return driver.ErrBadConn }) }() // discards the connection with its setting
			if err := s.script(ctx, "SET statement_timeout = 0"); err != nil {
				return err
			}
		}
		s.timeout.Stop()
		_, err := s.conn.ExecContext(ctx, statement)
		return err
	})
}
