package sqlite

import (
	"context"
	"database/sql"
	"slices"
	"strings"

	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/store/internal/sqlstore"
	"github.com/kith-nearby/kith/presence"
)

// DumpTable calls each with the given columns of every row. It is for copying a store
// that nothing else writes to. each may keep the row.
func (db *DB) DumpTable(ctx context.Context, table string, columns []string, each func(row []any) error) error {
	quote := func(name string) string { return "`" + strings.ReplaceAll(name, "`", "``") + "`" }
	quoted := make([]string, len(columns))
	for i, c := range columns {
		quoted[i] = quote(c)
	}
	targets := make([]any, len(columns))
	return mapped(ctx, sqlstore.ScanAll(ctx, db.read, func(rows *sql.Rows) error {
		values := make([]any, len(columns))
		for i := range values {
			targets[i] = &values[i]
		}
		if err := rows.Scan(targets...); err != nil {
			return err
		}
		return each(values)
	}, "SELECT "+strings.Join(quoted, ", ")+" FROM "+quote(table)))
}

// LastID returns the highest id that a table has ever assigned, or 0.
func (db *DB) LastID(ctx context.Context, table string) (id int64, err error) {
	err = db.read.QueryRowContext(ctx, "SELECT coalesce(max(seq), 0) FROM sqlite_sequence WHERE name = ?", table).Scan(&id)
	return id, mapped(ctx, err)
}

// DumpHistory calls each for every fix of every user, in no particular order. It returns
// how many fixes it had to skip because their blocks are damaged.
func (db *DB) DumpHistory(ctx context.Context, each func(presence.UserID, store.HistoryRow) error) (damaged int, err error) {
	h := &db.history
	if h.disabled != nil {
		return 0, h.disabled
	}
	h.mu.RLock()
	users := slices.Clone(h.users)
	h.mu.RUnlock()
	// One statement sees one state, in which each fix is either in the log or in a run (Q1, Q2).
	err = sqlstore.ScanAll(ctx, db.read, func(blocks *sql.Rows) error {
		var count int
		var body []byte
		if err := blocks.Scan(&count, &body); err != nil {
			return err
		}
		rows, err := unpackAll(body)
		if err != nil {
			damaged += count
			return nil
		}
		for _, r := range rows {
			if !users.has(r.user) {
				continue
			}
			if err := each(r.user, store.HistoryRow{Device: r.device, Fix: r.fix}); err != nil {
				return err
			}
		}
		return nil
	}, `SELECT p.rows, p.body FROM run r CROSS JOIN pack p WHERE p.run = r.id AND r.state = ?
		UNION ALL SELECT rows, body FROM log WHERE id > (SELECT value FROM counter WHERE name = 'log_floor')`, live)
	return damaged, mapped(ctx, err)
}
