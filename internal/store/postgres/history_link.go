package postgres

import (
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"strings"
)

// A store and its history tables record each other's ids. With the wrong pair, a user
// would see another's history, and erasures would miss the real one.
var (
	errHistoryElsewhere = errors.New("the history of this store is in another database: set history.url to it")
	errForeignHistory   = errors.New("it holds the history of another store: set history.url to an empty database")
	errHistoryLeft      = errors.New("history.url is set, but the database at store.url still holds history: " +
		"unset it, or copy the tables and drop the originals as docs/history.md describes")
)

const dropHistory = `DROP TABLE history_state, history_fresh, history_packing, history_pack, history_day, history_displaced, history_erased,
	history_bucket, history_deletion, history_upload, history_garbage, history_version`

// lastHistoryUser is the highest user id that history has seen, as a column of history_state.
const lastHistoryUser = `greatest(last_user, (SELECT max("user") FROM history_fresh), (SELECT max("user") FROM history_erased))`

// prepare creates or upgrades the history tables, and links them to the store.
func (h *history) prepare(ctx context.Context) error {
	if h.server != h.main {
		if err := h.server.findSchema(ctx); err != nil {
			return err
		}
		h.server.barred.Store(nil) // an earlier attempt may have had to wait
		if err := h.checkStore(ctx); err != nil {
			return err
		}
		if err := h.vacateMain(ctx); err != nil {
			return err
		}
	}
	var storeID, tables string
	if err := h.main.use(ctx, h.main.pool, func(ctx context.Context, s *session) error {
		return s.QueryRowContext(ctx, "SELECT store::text, coalesce(tables::text, '') FROM store_history").Scan(&storeID, &tables)
	}); err != nil {
		return err
	}
	var id string
	var lastUser int64
	var self storeRecord
	if h.server != h.main {
		if err := h.readSelf(ctx, &self); err != nil {
			return err
		}
	}
	if err := h.server.migrate(ctx, func(ctx context.Context, conn *sql.Conn) error {
		had, err := historySchema.apply(ctx, conn, h.server.o.Logger)
		if err == nil && had <= 0 {
			err = h.initialize(ctx, conn, storeID, &self)
		} else if err == nil && had < ownerVersion {
			err = recordOrigin(ctx, conn)
		}
		var owner string
		if err == nil {
			err = conn.QueryRowContext(ctx, "SELECT id::text, store::text, "+lastHistoryUser+" FROM history_state").Scan(&id, &owner, &lastUser)
		}
		switch {
		case err != nil:
			return err
		case owner != storeID:
			return errForeignHistory
		case tables != "" && tables != id:
			return errHistoryElsewhere
		}
		return nil
	}); err != nil {
		return err
	}
	if err := h.server.buildIndexes(ctx, historySchema); err != nil {
		return err
	}
	if err := h.link(ctx, id, tables == "", lastUser); err != nil {
		return err
	}
	if h.server != h.main {
		if err := h.renewStore(ctx); err != nil {
			return err
		}
	} else if err := h.main.onControl(ctx, scanOnly(`SELECT coalesce(max(id), 0) FROM "user"`, nil, &lastUser)); err != nil {
		return err
	}
	raise(&h.ids.highest, lastUser)
	_, _, err := h.readPhase(ctx, 0)
	return err
}

// initialize fills new history tables. A separate database has an owner from the start, or a
// second node that starts at the same time would be refused.
func (h *history) initialize(ctx context.Context, conn *sql.Conn, storeID string, self *storeRecord) error {
	_, err := conn.ExecContext(ctx, "INSERT INTO history_state (store) VALUES ($1)", storeID)
	if err == nil && h.server != h.main {
		text, _ := json.Marshal(self) // cannot fail
		_, err = conn.ExecContext(ctx, insertStoreRow, string(text))
	}
	return err
}

// recordOrigin runs noteOrigin. Only the archive needs the server's identity, so a role that may
// not read it records none.
func recordOrigin(ctx context.Context, conn *sql.Conn) error {
	var allowed bool
	if err := conn.QueryRowContext(ctx, "SELECT has_function_privilege('pg_control_system()', 'EXECUTE')").Scan(&allowed); err != nil {
		return err
	}
	statement := noteOrigin
	if !allowed {
		statement = strings.Replace(statement, identitySQL, "NULL", 1)
	}
	_, err := conn.ExecContext(ctx, statement)
	return err
}

// link records the id of the history tables. If the store was restored to an earlier point
// than history, it also skips the user ids that have been given out since (S1).
func (h *history) link(ctx context.Context, id string, first bool, lastUser int64) error {
	if !first && h.server == h.main {
		return nil
	}
	return h.main.write(ctx, h.main.pool, transact(func(t *tx) error {
		var linked string
		t.exec("UPDATE store_history SET tables = $1 WHERE tables IS NULL", id)
		t.exec(skipUserIDs, lastUser)
		t.scan("SELECT tables::text FROM store_history", nil, &linked)
		if err := t.flush(); err != nil || linked == id {
			return err
		}
		return errHistoryElsewhere
	}, "COMMIT"))
}

// besideStore reports whether history.url names the store's own schema.
func (h *history) besideStore(ctx context.Context) (bool, error) {
	var places [2]string
	for i, db := range [...]*DB{h.main, h.server} {
		if err := db.use(ctx, db.control, func(ctx context.Context, s *session) error {
			return s.QueryRowContext(ctx, `SELECT concat_ws(' ', extract(epoch FROM pg_postmaster_start_time()), current_database(), current_schema())`).Scan(&places[i])
		}); err != nil {
			return false, err
		}
	}
	return places[0] == places[1], nil
}

// vacateMain drops the history tables beside the store if they are unused, as after kith move.
func (h *history) vacateMain(ctx context.Context) error {
	if same, err := h.besideStore(ctx); same || err != nil {
		return err
	}
	return h.main.migrate(ctx, func(ctx context.Context, conn *sql.Conn) error {
		if version, err := historySchema.version(ctx, conn); err != nil || version < 0 {
			return err
		}
		// The second check holds the locks, which would delay the appends of running nodes.
		for _, then := range [...]string{"LOCK TABLE history_fresh, history_bucket, history_garbage", dropHistory + "; UPDATE store_history SET tables = NULL"} {
			var used bool
			if err := conn.QueryRowContext(ctx, `SELECT EXISTS (TABLE history_fresh) OR EXISTS (TABLE history_bucket)
				OR EXISTS (TABLE history_garbage)`).Scan(&used); err != nil {
				return err
			}
			if used {
				return errHistoryLeft
			}
			if _, err := conn.ExecContext(ctx, then); err != nil {
				return err
			}
		}
		return nil
	})
}
