package postgres

import (
	"cmp"
	"context"
	"math"

	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// maxProbes limits users × partitions in one QueryShort, since each pair is an index lookup even if it has no fixes.
const maxProbes = 32_768

var _ store.ShortHistories = (*DB)(nil)

// QueryShort implements store.ShortHistories. It leaves the users who have archived days to Query.
func (db *DB) QueryShort(ctx context.Context, q store.ShortQuery) ([]store.ShortHistory, error) {
	names, err := db.PublicIDs(ctx, q.Users)
	if err != nil {
		return nil, err
	}
	if err := db.history.awaitConversion(ctx); err != nil {
		return nil, err
	}
	r := shortRead{limit: q.Limit, rows: map[presence.UserID][]store.HistoryRow{}, archived: map[presence.UserID]bool{}}
	for _, user := range q.Users {
		r.users = append(r.users, int64(user))
	}
	if err := r.readSpan(ctx, db.history, span{first: cmp.Or(q.From, math.MinInt64), last: cmp.Or(q.To, math.MaxInt64) - 1}); err != nil {
		return nil, err
	}
	// The answer includes the first user who was left out, so that the caller advances.
	histories := make([]store.ShortHistory, min(len(r.users)+1, len(q.Users)))
	for i, user := range q.Users[:len(r.users)] {
		switch {
		case names[i] == "": // the rows of an erased user may still be stored
			histories[i].Whole = true
		case !r.archived[user]:
			histories[i] = store.ShortHistory{Whole: true, Rows: r.rows[user]}
		}
	}
	return histories, nil
}

// shortRead reads the same windows for many users. To bound memory it drops users from the end
// of its list, where the query of one user shortens its window.
type shortRead struct {
	users []int64
	limit int

	window   window // its span has no user
	rows     map[presence.UserID][]store.HistoryRow
	archived map[presence.UserID]bool
}

func (r *shortRead) readSpan(ctx context.Context, h *history, s span) error {
	for s.first <= s.last && len(r.users) > 0 {
		r.window = window{span: s, displaced: identities{}}
		w := &r.window
		// There are two transactions for the reason given at readTables.
		if err := h.read(ctx, r.readFresh); err != nil || len(r.users) == 0 {
			return err
		}
		if err := h.read(ctx, r.readPacked); err != nil {
			return err
		}
		for _, found := range w.merge(nil, func(found *row) bool { return w.first <= found.Fix.TS && found.Fix.TS <= w.last }) {
			r.rows[found.User] = append(r.rows[found.User], store.HistoryRow{Device: found.Device, Fix: found.Fix})
		}
		r.keepWithinLimit()
		if w.last == s.last {
			break
		}
		s.first = w.last + 1
	}
	return nil
}

func (r *shortRead) keepWithinLimit() {
	total := 0
	for i, user := range r.users {
		if total += len(r.rows[presence.UserID(user)]); total > r.limit {
			r.users = r.users[:i]
			return
		}
	}
}

// args is span.args with all users as $1.
func (r *shortRead) args(more ...any) args {
	a := r.window.args(more...)
	a[0] = r.users
	return a
}

// Parts of statements on the parameters of shortRead.args. OFFSET 0 keeps the planner from choosing another join.
const (
	shortParameters = `WITH parameters AS (SELECT $1::bigint[], $2::bigint, $3::bigint, $4::bigint, $5::bigint, $6::bigint) `
	fromUsers       = ` FROM unnest($1::bigint[]) WITH ORDINALITY u (id, n), LATERAL `
	overlapsOfUser  = `"user" = u.id AND first_ts BETWEEN $6 AND $3 AND last_ts >= $2`
	freshOfUser     = ` FROM history_fresh WHERE ` + overlapsOfUser
	packsOfUser     = ` FROM history_pack WHERE ` + overlapsOfUser + ` AND ` + inPartitions

	// usersWithinLimit counts the first users whose packs have at most $7 fixes together. It stops at the pack that exceeds that.
	usersWithinLimit = shortParameters + `SELECT coalesce((SELECT n - 1 FROM (SELECT n, sum(fixes) OVER (ORDER BY n ROWS UNBOUNDED PRECEDING) AS total` +
		fromUsers + `(SELECT fixes` + freshOfUser + ` UNION ALL SELECT fixes` + packsOfUser + ` OFFSET 0) p) sums
		WHERE total > $7::bigint LIMIT 1), cardinality($1))`
)

// readFresh shortens the window and the list of users, and reads history_fresh.
func (r *shortRead) readFresh(t *tx) error {
	w := &r.window
	var end *int64
	var days, fitting int
	t.scan(shortParameters+`SELECT `+partitionLimit+` * 86400000, count(*) FROM history_day WHERE day BETWEEN $4 AND $5`, r.args(), &end, &days)
	t.readExpiry(&w.expiry)
	if err := t.flush(); err != nil {
		return err
	}
	w.endBefore(end)
	r.users = r.users[:min(len(r.users), maxProbes/(days+1))]
	t.scan(usersWithinLimit, r.args(r.limit), &fitting)
	if err := t.flush(); err != nil {
		return err
	}
	r.users = r.users[:fitting]
	t.eachRow(shortParameters+`SELECT p.*`+fromUsers+`(SELECT revision, body`+freshOfUser+` OFFSET 0) p ORDER BY revision`, r.args(), &w.expiry,
		func(found *row) { w.fresh = append(w.fresh, *found) })
	return nil
}

// readPacked reads history_pack, and then finds the users who have rows in the archive.
func (r *shortRead) readPacked(t *tx) error {
	w := &r.window
	t.eachRow(`SELECT p.*`+fromUsers+`(SELECT revision, body`+packsOfUser+` OFFSET 0) p`, r.args(), &w.expiry,
		func(found *row) { w.packed = append(w.packed, *found) })
	var user int64
	t.each(shortParameters+`SELECT u.id`+fromUsers+`(SELECT FROM history_bucket
		WHERE bucket = u.id / 4096 AND day BETWEEN $4 AND $5 AND get_bit(users, u.id % 4096) = 1 LIMIT 1) o`, r.args(), args{&user}, func() error {
		r.archived[presence.UserID(user)] = true
		return nil
	})
	w.readDisplaced(t)
	return nil
}
