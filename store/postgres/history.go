package postgres

import (
	"cmp"
	"context"
	"math"
	"slices"

	"github.com/jackc/pgx/v5"

	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/store"
	"github.com/kith-nearby/kith/store/internal/sqlstore"
)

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
	c.user, c.device = append(c.user, int64(user)), append(c.device, sqlstore.CleanText(string(device)))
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

// Append implements store.History.
func (db *DB) Append(ctx context.Context, batches []*presence.Batch) error {
	// Two nodes may insert the same resent fixes. A common order avoids deadlocks.
	batches = slices.SortedStableFunc(slices.Values(batches), func(a, b *presence.Batch) int {
		return cmp.Or(cmp.Compare(a.User, b.User), cmp.Compare(a.Device, b.Device))
	})
	var rows historyColumns
	for _, b := range batches {
		for i := range b.Fixes {
			if f := &b.Fixes[i]; f.At.Valid() {
				rows.add(b.User, b.Device, f)
			}
		}
	}
	return db.write(ctx, db.pool, func(ctx context.Context, s *session) error {
		var pipeline pgx.Batch // one round trip
		for _, statement := range append(s.begin(readWrite), db.lockSQL(shared, eraseKey)) {
			pipeline.Queue(statement)
		}
		pipeline.Queue(insertHistory, rows.args()...)
		for _, statement := range durableCommit {
			pipeline.Queue(statement)
		}
		return s.native(func(c *pgx.Conn) error { return c.SendBatch(ctx, &pipeline).Close() })
	})
}

// selectPage sorts by "seq < 0" because seq is unsigned.
const selectPage = `SELECT device, ts, seq, CASE WHEN sent THEN stamp ELSE 0 END, lat, lng, coalesce(accuracy, 'NaN'),
	coalesce(altitude, 'NaN'), coalesce(speed, 'NaN'), coalesce(heading, 'NaN'), coalesce(battery, 'NaN'), mock
	FROM history WHERE "user" = $1 AND ts >= $2 AND ts < $3 AND EXISTS (SELECT FROM "user" WHERE id = $1)
		AND ($4 OR (ts, device, seq < 0, seq, stamp) > ($5, $6, $7::bigint < 0, $7, $8))
	ORDER BY ts, device, seq < 0, seq, stamp LIMIT $9`

func readPage(ctx context.Context, c *pgx.Conn, page *store.HistoryPage, args ...any) error {
	rows, err := c.Query(ctx, selectPage, args...)
	if err != nil {
		return err
	}
	var r store.HistoryRow
	var seq int64
	f := &r.Fix
	_, err = pgx.ForEachRow(rows, []any{
		(*string)(&r.Device), (*int64)(&f.TS), &seq, (*int64)(&f.Sent), &f.At.Lat, &f.At.Lng,
		&f.Accuracy, &f.Altitude, &f.Speed, &f.Heading, &f.Battery, &f.Mock,
	}, func() error {
		f.Seq = uint64(seq)
		page.Rows = append(page.Rows, r)
		return nil
	})
	return err
}

// Query implements store.History.
func (db *DB) Query(ctx context.Context, q store.HistoryQuery) (page store.HistoryPage, err error) {
	from, limit := cmp.Or(q.From, math.MinInt64), q.PageLimit()
	var after store.Cursor
	if q.Cursor != "" {
		if after, err = store.ParseCursor(q.Cursor, &q); err != nil {
			return page, err
		}
		from = max(from, after.TS)
	}
	err = db.use(ctx, db.pool, func(ctx context.Context, s *session) error {
		// Without statistics on this user the planner would sort their whole history for each page.
		if err := s.script(ctx, append(s.begin(snapshot), "SET LOCAL enable_sort = off")...); err != nil {
			return err
		}
		if err := s.native(func(c *pgx.Conn) error {
			return readPage(ctx, c, &page, int64(q.User), int64(from), int64(q.Until()), q.Cursor == "",
				int64(after.TS), sqlstore.CleanText(string(after.Device)), int64(after.Seq), int64(after.Stamp), limit+1)
		}); err != nil {
			return err
		}
		return s.script(ctx, "COMMIT")
	})
	if err != nil {
		return store.HistoryPage{}, err
	}
	if len(page.Rows) > limit {
		page.Rows = page.Rows[:limit]
		page.Next = store.CursorAt(&page.Rows[limit-1]).Encode(&q)
	}
	return page, nil
}
