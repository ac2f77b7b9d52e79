package postgres

import (
	"context"
	"database/sql"
	"fmt"
	"slices"
	"strings"

	"github.com/kith-nearby/kith/internal/store/internal/catalog"
	"github.com/kith-nearby/kith/internal/store/internal/sqlstore"
	"github.com/kith-nearby/kith/presence"
)

const (
	// markUnderived records that triggers have not fired. It outlasts a crash, and a repair by the operator.
	markUnderived = "INSERT INTO counter (name, value) SELECT 'underived', 1 WHERE NOT EXISTS (SELECT FROM counter WHERE name = 'underived')"

	// logGap appends an entry that is not a list of changes. Running nodes of every release take it
	// for a gap in the log, and so reload their users and check their sockets' keys.
	logGap = `INSERT INTO change_log (body) VALUES ('\x00')`

	// rebuildBatch bounds the friend lists that one transaction deletes.
	rebuildBatch = 500
)

// checkSchemas repairs the store and its history, or says why they cannot be used.
func (db *DB) checkSchemas(ctx context.Context) error {
	for _, server := range slices.Compact([]*DB{db, db.history.server}) {
		if err := server.await(ctx, server.checkSchema); err != nil {
			return err
		}
	}
	return nil
}

func (db *DB) checkSchema(ctx context.Context) error {
	e, err := readConn(ctx, db, db.pool, examine)
	if err != nil || e.healthy() {
		return err
	}
	if err := db.migrate(ctx, func(ctx context.Context, conn *sql.Conn) (err error) {
		if e, err = examine(ctx, conn); err != nil { // another node may have been first
			return err
		}
		return db.repair(ctx, conn, e)
	}); err != nil {
		return fmt.Errorf("repair the schema: %w", err)
	}
	if err := catalog.Refusal(e.refusals); err != nil {
		return err
	}
	for _, o := range e.defects {
		db.o.Logger.Warn("store: repaired the database", "object", o.String(), "was", o.State)
	}
	if e.stale || e.underived {
		return db.rederive(ctx)
	}
	return nil
}

// excludeWriters returns the statements that take the locks of an erasure.
func (db *DB) excludeWriters() []string {
	return []string{db.lockSQL(exclusive, eraseKey, accountsKey)}
}

// repair takes no lock that conflicts with pg_dump. It changes no object of a database that is
// refused, which a restore may still be filling.
func (db *DB) repair(ctx context.Context, conn *sql.Conn, e *examination) (err error) {
	var script []string
	if len(e.refusals) == 0 {
		if script, err = db.repairs(ctx, conn, e); err != nil {
			return err
		}
	}
	if e.stale {
		script = append(script, markUnderived)
	}
	if len(script) > 0 {
		_, err = conn.ExecContext(ctx, strings.Join(script, ";"))
	}
	return err
}

func (db *DB) repairs(ctx context.Context, conn *sql.Conn, e *examination) (script []string, err error) {
	// Sequences are copied together, so one that lags casts doubt on the samples of the others.
	var stored map[string]int64
	raise := slices.ContainsFunc(e.defects, func(o catalog.Object) bool { return o.State == behind })
	if raise {
		if stored, err = e.lagging(ctx, conn, true); err != nil {
			return nil, err
		}
		e.noteLagging(stored)
	}
	if len(e.defects) > 0 {
		script = db.excludeWriters()
	}
	functions := e.unbound
	for _, o := range e.defects {
		if o.State == behind {
			script = append(script, raiseSequence(o.Name, stored[o.Name]))
		} else if script = append(script, o.Create); o.Kind == catalog.Function {
			functions = append(functions, o)
		}
	}
	if raise && e.hasStore {
		script = append(script, logGap)
	}
	return append(script, bindFunctions(functions)...), nil
}

// bindFunctions makes functions find the tables of their own schema, whatever the caller's
// search_path is. A migration cannot, because the schema may be renamed. Functions in SQL are
// left to be inlined into their callers, which are bound.
func bindFunctions(functions []catalog.Object) (script []string) {
	for _, o := range functions {
		script = append(script, `DO $$ DECLARE f regprocedure := '`+o.Name+`'; BEGIN
			IF (SELECT lanname = 'plpgsql' AND pg_has_role(proowner, 'USAGE') FROM pg_proc p JOIN pg_language l ON l.oid = prolang WHERE p.oid = f) THEN
				EXECUTE format('ALTER FUNCTION %s SET search_path = %I, pg_temp', f, current_schema());
			END IF;
		END $$`)
	}
	return script
}

// rederive recomputes all data that triggers maintain. Friend lists are only deleted, which
// leaves reads correct; listLoop builds them again.
func (db *DB) rederive(ctx context.Context) error {
	db.o.Logger.Warn("store: rebuilding the data that triggers maintain")
	for after := int64(-1); after != 0; {
		if err := (backend{db}).Write(ctx, sqlstore.Write{Lock: sqlstore.Everything, Unsynced: true}, func(ctx context.Context, tx sqlstore.Tx) error {
			return tx.QueryRowContext(ctx, `WITH deleted AS (DELETE FROM friend_list WHERE user = ANY (ARRAY(
				SELECT user FROM friend_list WHERE user > ?1 ORDER BY user LIMIT ?2)) RETURNING user)
				SELECT coalesce(max(user), 0) FROM deleted`, after, rebuildBatch).Scan(&after)
		}); err != nil {
			return err
		}
	}
	script := db.excludeWriters()
	for _, t := range sqlstore.TablesIn(sqlstore.InBoth, sqlstore.InPostgres) {
		if t.Derive != "" {
			script = append(script, t.Derive)
		}
	}
	script = append(script, logGap, "DELETE FROM counter WHERE name = 'underived'")
	return db.migrate(ctx, func(ctx context.Context, conn *sql.Conn) error {
		_, err := conn.ExecContext(ctx, strings.Join(script, ";"))
		return err
	})
}

// eraseAdded deletes a user's rows from the history tables of a newer release, which marks their
// columns with a comment. The store's tables have foreign keys instead.
func (h *history) eraseAdded(ctx context.Context, id presence.UserID) error {
	return h.move(ctx, func(t *tx) error {
		var statements []string
		t.scan(`SELECT ARRAY(SELECT format('DELETE FROM %s WHERE %I = %s', attrelid::regclass, attname, $1::bigint)
			FROM pg_class c JOIN pg_description d ON d.objoid = c.oid AND d.classoid = c.tableoid
				JOIN pg_attribute ON attrelid = c.oid AND attnum = d.objsubid
			WHERE relnamespace = `+currentSchema+` AND description = 'kith: erased user')`, args{int64(id)}, &statements)
		if err := t.flush(); err != nil || len(statements) == 0 {
			return err
		}
		return t.script(statements...)
	})
}
