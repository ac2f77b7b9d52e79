package postgres

import (
	"cmp"
	"context"
	"database/sql"
	"fmt"

	"github.com/kith-nearby/kith/internal/migration"
	"github.com/kith-nearby/kith/internal/store"
)

// linkVersion is the version of the store from which it has the table store_history.
const linkVersion = 8

// admit finds what would make Open fail, before either schema is migrated (G14).
func (db *DB) admit(ctx context.Context) error {
	h := db.history
	var main, history store.SchemaStatus
	if err := db.awaitStatus(ctx, storeSchema, &main); err != nil {
		return err
	}
	if err := h.server.awaitStatus(ctx, historySchema, &history); err != nil || !main.Outdated() && !history.Outdated() {
		return err
	}
	if err := db.await(ctx, func(ctx context.Context) error { return db.refuseOldNodes(ctx, main.Version) }); err != nil {
		return err
	}
	if h.server != db {
		if err := h.server.await(ctx, h.checkStore); err != nil {
			return err
		}
	}
	if err := migration.Admit(ctx); err != nil {
		return err
	}
	return h.server.await(ctx, func(ctx context.Context) error { return h.checkPair(ctx, main, history) })
}

// awaitStatus connects, reads the status of a schema, and fails if this program cannot use it.
func (db *DB) awaitStatus(ctx context.Context, s schema, status *store.SchemaStatus) error {
	return db.await(ctx, func(ctx context.Context) (err error) {
		if db.schema == 0 {
			if err := db.findSchema(ctx); err != nil {
				return err
			}
		}
		if db.o.Wait {
			if found, err := readConn(ctx, db, db.control, db.readShortfall); err != nil || found.err() != nil {
				return cmp.Or(err, found.err())
			}
		}
		*status, err = readConn(ctx, db, db.control, s.status)
		return cmp.Or(err, status.Refusal)
	})
}

// readConn is DB.read for a function that returns a value, and whose queries are in PostgreSQL's syntax.
func readConn[T any](ctx context.Context, db *DB, p *pool, read func(context.Context, *sql.Conn) (T, error)) (value T, err error) {
	err = db.use(ctx, p, func(ctx context.Context, s *session) error {
		return s.autocommit(ctx, func() (err error) {
			value, err = read(ctx, s.conn)
			return err
		})
	})
	return value, err
}

// checkPair anticipates the errors of history.prepare, which runs after the store is migrated.
func (h *history) checkPair(ctx context.Context, main, history store.SchemaStatus) error {
	scan := func(db *DB, needed bool, query string, to ...any) error {
		if !needed {
			return nil
		}
		return db.use(ctx, db.control, func(ctx context.Context, s *session) error {
			return s.autocommit(ctx, func() error { return s.conn.QueryRowContext(ctx, query).Scan(to...) })
		})
	}
	var id, owner, storeID, tables string
	mayCreate, linked := true, main.Version >= linkVersion
	switch err := cmp.Or(
		scan(h.server, len(history.Pending) > 0, "SELECT has_schema_privilege(current_schema(), 'CREATE')", &mayCreate),
		scan(h.server, history.Version > 0, "SELECT id::text, store::text FROM history_state", &id, &owner),
		scan(h.main, linked, "SELECT store::text FROM store_history", &storeID),
	); {
	case err != nil:
		return err
	case !mayCreate:
		return &serverError{"42501", fmt.Sprintf("role %s may not create the history tables", h.server.config.User)}
	case owner != "" && owner != storeID:
		return errForeignHistory
	}
	if h.server != h.main {
		if err := h.vacateMain(ctx); err != nil {
			return err
		}
	}
	if err := scan(h.main, linked, "SELECT coalesce(tables::text, '') FROM store_history", &tables); err != nil || tables == "" || tables == id {
		return err
	}
	return errHistoryElsewhere
}
