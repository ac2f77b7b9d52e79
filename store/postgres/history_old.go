package postgres

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/kith-nearby/kith/internal/task"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/store"
	"github.com/kith-nearby/kith/store/internal/sqlstore"
)

// phase is the state of the table of schema 2, which has one row per fix.
type phase int16

const (
	unswitched phase = iota // it is named history and takes the appends, since old nodes may be running
	converting              // it is named old_history, and is being copied into packs
	converted               // it is empty
)

func (p phase) table() string {
	if p == unswitched {
		return "history"
	}
	return "old_history"
}

// switchTables ends the phase unswitched. The view makes an old node fail, instead of
// answering from a part of history or finding another store's table in its search_path.
const (
	switchTables = "ALTER TABLE history RENAME TO old_history;" + createNotice + "; UPDATE store_history SET phase = 1"
	createNotice = "CREATE VIEW history AS SELECT 'History is stored in the tables history_*. Upgrade this node.'::text AS notice"
)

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

// switchedSince reports whether err is explained by the renaming of the table.
func (h *history) switchedSince(ctx context.Context, was phase, err error) bool {
	if err == nil || was != unswitched || errors.Is(err, store.ErrUnavailable) {
		return false
	}
	is, _, err := h.readPhase(ctx, 0)
	return err == nil && is != unswitched
}

// inPhase runs do, and once more if the table is renamed meanwhile.
func (h *history) inPhase(ctx context.Context, user presence.UserID, do func(p phase, exists bool) error) error {
	p, exists, err := h.readPhase(ctx, user)
	if err != nil {
		return err
	}
	if err = do(p, exists); h.switchedSince(ctx, p, err) {
		return do(converting, exists)
	}
	return err
}

// insertHistory takes one array per column. The scalar subquery is always an index lookup.
const insertHistory = `INSERT INTO history ("user", ts, seq, stamp, lat, lng, accuracy, altitude, speed, heading, battery, sent, mock, device)
	SELECT * FROM (SELECT unnest($1::bigint[]) AS id, unnest($2::bigint[]), unnest($3::bigint[]), unnest($4::bigint[]),
		unnest($5::integer[]), unnest($6::integer[]),
		nullif(unnest($7::real[]), 'NaN'), nullif(unnest($8::real[]), 'NaN'), nullif(unnest($9::real[]), 'NaN'),
		nullif(unnest($10::real[]), 'NaN'), nullif(unnest($11::real[]), 'NaN'),
		unnest($12::boolean[]), unnest($13::boolean[]), unnest($14::text[])) fix
	WHERE (SELECT true FROM "user" WHERE id = fix.id)
	ON CONFLICT DO NOTHING`

// historyColumns holds the arguments of insertHistory.
type historyColumns struct {
	user, ts, seq, stamp []int64
	lat, lng             []int32
	optional             [5][]float32
	sent, mock           []bool
	device               []string
}

func (c *historyColumns) add(user presence.UserID, device presence.DeviceID, f *presence.Fix) {
	c.user, c.device = append(c.user, int64(user)), append(c.device, string(device))
	c.ts, c.seq, c.stamp = append(c.ts, int64(f.TS)), append(c.seq, int64(f.Seq)), append(c.stamp, int64(f.Stamp()))
	c.lat, c.lng = append(c.lat, f.At.Lat), append(c.lng, f.At.Lng)
	for i, v := range [...]float32{f.Accuracy, f.Altitude, f.Speed, f.Heading, f.Battery} {
		c.optional[i] = append(c.optional[i], v)
	}
	c.sent, c.mock = append(c.sent, f.Sent != 0), append(c.mock, f.Mock)
}

func (c *historyColumns) args() []any {
	o := &c.optional
	return []any{c.user, c.ts, c.seq, c.stamp, c.lat, c.lng, o[0], o[1], o[2], o[3], o[4], c.sent, c.mock, c.device}
}

func (h *history) appendOld(ctx context.Context, rows []row) error {
	// Two nodes may insert the same resent fixes. A common order avoids deadlocks.
	var columns historyColumns
	for _, r := range slices.SortedFunc(slices.Values(rows), compareIdentities) {
		columns.add(r.User, r.Device, &r.Fix)
	}
	return h.main.write(ctx, h.main.appendPool, transact(func(t *tx) error {
		t.exec(h.main.lockSQL(shared, eraseKey))
		t.exec(insertHistory, columns.args()...)
		return nil
	}, durableCommit...))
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

func (h *history) readOld(ctx context.Context, w *window, p phase) error {
	return h.withOld(ctx, func(t *tx) error {
		var end *int64
		from := "FROM " + p.table() + ` WHERE "user" = $1 AND `
		t.scan("SELECT (SELECT ts "+from+"ts > $2 AND ts <= $3 ORDER BY ts OFFSET $4 LIMIT 1)", append(w.args()[:3], w.want), &end)
		if err := t.flush(); err != nil {
			return err
		}
		w.endBefore(end)
		t.eachOld(from+"ts BETWEEN $2 AND $3", w.args()[:3], &w.old)
		if p == converting {
			w.displaced.collect(t, `SELECT "user", stamp, seq, device `+from+"stamp BETWEEN $2 AND $3 AND stamp <> ts", w.args()[:3]...)
		}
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
	err = h.inPhase(ctx, 0, func(p phase, _ bool) error {
		for more := p != converted; more && deleted < limit; {
			var n int
			if err := h.main.write(ctx, h.main.pool, transact(planned(func(t *tx) error {
				// Waiting for rows that another process is deleting could deadlock.
				t.scan(fmt.Sprintf(`WITH deleted AS (DELETE FROM %s WHERE ctid = ANY (ARRAY(SELECT ctid FROM %[1]s WHERE %s
					LIMIT %d FOR UPDATE SKIP LOCKED)) RETURNING 1) SELECT count(*) FROM deleted`, p.table(), where, min(limit-deleted, deleteStep)), a, &n)
				t.scan("SELECT EXISTS (SELECT FROM "+p.table()+" WHERE "+where+")", a, &more)
				return nil
			}), durableCommit...)); err != nil {
				return err
			}
			if deleted += n; more && n == 0 {
				if !task.Pause(ctx, 20*time.Millisecond) {
					return ctx.Err()
				}
			}
		}
		return nil
	})
	return deleted, err
}

func (h *history) deleteOld(ctx context.Context, s span) error {
	_, err := h.deleteOldRows(ctx, `"user" = $1 AND ts BETWEEN $2 AND $3`, s.args()[:3], math.MaxInt)
	return err
}

func (h *history) pruneOld(ctx context.Context, before presence.Millis, limit int) (int, error) {
	return h.deleteOldRows(ctx, "ts < $1 ORDER BY ts", args{int64(before)}, limit)
}
