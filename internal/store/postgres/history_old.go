package postgres

import (
	"context"
	"database/sql"
	"fmt"
	"math"
	"time"

	"github.com/kith-nearby/kith/internal/store/internal/sqlstore"
	"github.com/kith-nearby/kith/internal/work/task"
	"github.com/kith-nearby/kith/presence"
)

// phase is the state of the table of schema 2, which has one row per fix.
type phase int16

const (
	unswitched phase = iota // it is named history; Open ends this phase
	converting              // it is named old_history, and is being copied into packs
	converted               // it is empty
)

// switchTables ends the phase unswitched. The view makes an old node fail, instead of
// answering from a part of history or finding another store's table in its search_path.
const (
	switchTables = "ALTER TABLE history RENAME TO old_history;" + createNotice + "; UPDATE store_history SET phase = 1"
	createNotice = "CREATE VIEW history AS SELECT 'History is stored in the tables history_*. Upgrade this node.'::text AS notice"
)

// switchOldTable ends the phase unswitched, in the transaction of a migration.
func switchOldTable(ctx context.Context, conn *sql.Conn) error {
	var p phase
	err := conn.QueryRowContext(ctx, "SELECT phase FROM store_history").Scan(&p)
	if err == nil && p == unswitched {
		_, err = conn.ExecContext(ctx, switchTables)
	}
	return err
}

// readPhase also reports whether a user exists.
func (h *history) readPhase(ctx context.Context, user presence.UserID) (p phase, exists bool, err error) {
	err = h.main.read(ctx, h.main.pool, func(ctx context.Context, s sqlstore.Tx) error {
		return s.QueryRowContext(ctx, "SELECT phase, EXISTS (SELECT FROM user WHERE id = ?) FROM store_history", user).Scan(&p, &exists)
	})
	if err == nil {
		h.phase.Store(int32(p))
	}
	return p, exists, err
}

// eachOld queues a query for rows of the table. rest follows the select list.
func (t *tx) eachOld(rest string, a args, rows *[]row) {
	var r row
	var user, seq int64
	f := &r.Fix
	t.each(`SELECT "user", device, ts, seq, CASE WHEN sent THEN stamp ELSE 0 END, lat, lng, coalesce(accuracy, 'NaN'), coalesce(altitude, 'NaN'),
		coalesce(speed, 'NaN'), coalesce(heading, 'NaN'), coalesce(battery, 'NaN'), mock `+rest, a, args{
		&user, (*string)(&r.Device), (*int64)(&f.TS), &seq, (*int64)(&f.Sent), &f.At.Lat, &f.At.Lng,
		&f.Accuracy, &f.Altitude, &f.Speed, &f.Heading, &f.Battery, &f.Mock,
	}, func() error {
		r.User, f.Seq = presence.UserID(user), uint64(seq)
		*rows = append(*rows, r)
		return nil
	})
}

func (h *history) withOld(ctx context.Context, do func(*tx) error) error {
	return h.main.use(ctx, h.main.pool, transact(planned(do), "COMMIT"))
}

func (h *history) readOld(ctx context.Context, w *window) error {
	return h.withOld(ctx, func(t *tx) error {
		var end *int64
		from := `FROM old_history WHERE "user" = $1 AND `
		t.scan("SELECT (SELECT ts "+from+"ts > $2 AND ts <= $3 ORDER BY ts OFFSET $4 LIMIT 1)", append(w.args()[:3], w.want), &end)
		if err := t.flush(); err != nil {
			return err
		}
		w.endBefore(end)
		t.eachOld(from+"ts BETWEEN $2 AND $3", w.args()[:3], &w.old)
		w.displaced.collect(t, `SELECT "user", stamp, seq, device `+from+"stamp BETWEEN $2 AND $3 AND stamp <> ts", w.args()[:3]...)
		return nil
	})
}

// findOld adds those of rows to stored that are in the table.
func (h *history) findOld(ctx context.Context, rows []row, stored identities) error {
	return h.withOld(ctx, func(t *tx) error {
		stored.collect(t, `SELECT * FROM unnest($1::bigint[], $2::bigint[], $3::bigint[], $4::text[]) k (id, stamp, seq, device)
			WHERE (SELECT true FROM old_history o WHERE (o."user", o.stamp, o.seq, o.device) = (k.id, k.stamp, k.seq, k.device))`, identityColumns(rows)[:4]...)
		return nil
	})
}

// deleteOldRows deletes up to limit rows that where selects, in short transactions.
func (h *history) deleteOldRows(ctx context.Context, where string, a args, limit int) (deleted int, err error) {
	p, _, err := h.readPhase(ctx, 0)
	if err != nil {
		return 0, err
	}
	for more := p != converted; more && deleted < limit; {
		var n int
		if err := h.main.write(ctx, h.main.pool, transact(planned(func(t *tx) error {
			// Waiting for rows that another process is deleting could deadlock.
			t.scan(fmt.Sprintf(`WITH deleted AS (DELETE FROM old_history WHERE ctid = ANY (ARRAY(SELECT ctid FROM old_history WHERE %s
				LIMIT %d FOR UPDATE SKIP LOCKED)) RETURNING 1) SELECT count(*) FROM deleted`, where, min(limit-deleted, deleteStep)), a, &n)
			t.scan("SELECT EXISTS (SELECT FROM old_history WHERE "+where+")", a, &more)
			return nil
		}), durableCommit...)); err != nil {
			return deleted, err
		}
		if deleted += n; more && n == 0 && !task.Pause(ctx, 20*time.Millisecond) {
			return deleted, ctx.Err()
		}
	}
	return deleted, nil
}

func (h *history) deleteOld(ctx context.Context, s span) error {
	_, err := h.deleteOldRows(ctx, `"user" = $1 AND ts BETWEEN $2 AND $3`, s.args()[:3], math.MaxInt)
	return err
}

func (h *history) pruneOld(ctx context.Context, before presence.Millis, limit int) (int, error) {
	return h.deleteOldRows(ctx, "ts < $1 ORDER BY ts", args{int64(before)}, limit)
}
