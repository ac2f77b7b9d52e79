package postgres

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"sync"

	"github.com/kith-nearby/kith/internal/archive"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// maxObjects is the number of archive objects that one query reads at a time.
const maxObjects = 16

// Query implements store.History.
func (db *DB) Query(ctx context.Context, q store.HistoryQuery) (page store.HistoryPage, err error) {
	s, limit := span{user: q.User, first: cmp.Or(q.From, math.MinInt64), last: q.Until() - 1}, q.PageLimit()
	var after *row
	if q.Cursor != "" {
		c, err := store.ParseCursor(q.Cursor, &q)
		if err != nil {
			return page, err
		}
		s.first = max(s.first, c.TS)
		after = &row{User: q.User, Device: c.Device, Fix: model.Fix{TS: c.TS, Seq: c.Seq, Sent: c.Stamp}}
	}
	p, exists, err := db.history.readPhase(ctx, q.User)
	if err != nil || !exists || q.Until() <= s.first {
		return page, err
	}
	if p != converted {
		if err := db.history.awaitConversion(ctx); err != nil {
			return page, err
		}
	}
	err = db.history.scan(ctx, s, limit+1, func(r *row) bool {
		switch {
		case after != nil && compareRows(r, after) <= 0:
		case len(page.Rows) == limit:
			page.Next = store.CursorAt(&page.Rows[limit-1]).Encode(&q)
			return false
		default:
			page.Rows = append(page.Rows, store.HistoryRow{Device: r.Device, Fix: r.Fix})
		}
		return true
	})
	if err != nil {
		return store.HistoryPage{}, err
	}
	return page, nil
}

// window is the start of a span, read from all tiers. Each tier lowers last until it has
// about want rows to return, which bounds memory.
type window struct {
	span
	want    int
	objects int // the most that it may cover

	fresh, packed []row
	displaced     identities // hide copies in fresh
	expiry        expiry
	archived      []object
}

// object is an entry of the catalog, with the deletions that it does not reflect.
type object struct {
	key            string
	size, revision int64
	checksums      []byte
	deleted        []span
}

// checksumsOfKey selects the checksums of a catalog entry, unless they are those of its previous object.
const checksumsOfKey = "CASE WHEN checksums_key = key THEN checksums END AS checksums"

// mayBeReplaced reports whether err is what reading a deleted object returns.
func mayBeReplaced(err error) bool {
	return errors.Is(err, archive.ErrMissing) || errors.Is(err, archive.ErrDenied)
}

func (o *object) hides(r *row, e *expiry) bool {
	return e.hides(r, o.revision) || slices.ContainsFunc(o.deleted, func(s span) bool { return s.holds(r) })
}

// scan calls each with the rows of a span in order, until it returns false. The caller expects to need want rows.
func (h *history) scan(ctx context.Context, s span, want int, each func(*row) bool) error {
	for objects, misses := 1, 0; ; objects = min(2*objects, maxObjects) {
		w := window{span: s, want: want, objects: objects, displaced: identities{}}
		rows, err := h.readWindow(ctx, &w)
		if mayBeReplaced(err) && misses < 3 {
			misses++
			continue
		}
		if mayBeReplaced(err) || errors.Is(err, archive.ErrDamaged) {
			return fmt.Errorf("%w; run kith history verify", err)
		}
		if err != nil {
			return err
		}
		for i := range rows {
			if !each(&rows[i]) {
				return nil
			}
		}
		if w.last == s.last {
			return nil
		}
		s.first = w.last + 1
	}
}

func (h *history) readWindow(ctx context.Context, w *window) ([]row, error) {
	if err := h.readTables(ctx, w); err != nil {
		return nil, err
	}
	archived, err := h.readObjects(ctx, w)
	if err != nil {
		return nil, err
	}
	return w.merge(archived, w.holds), nil
}

// merge returns the rows of all tiers that are wanted, in order and without copies.
func (w *window) merge(archived []row, wanted func(*row) bool) []row {
	fresh := slices.DeleteFunc(w.fresh, func(r row) bool { return !isDisplaced(r) && w.displaced[identityOf(&r)] })
	rows := slices.Concat(archived, w.packed, fresh) // earlier copies first
	return ordered(slices.DeleteFunc(rows, func(r row) bool { return !wanted(&r) }))
}

// Conditions on the parameters of span.args.
const (
	inPartitions = `(part = 0 OR part BETWEEN $4::bigint AND $5::bigint)`
	overlapsSpan = `"user" = $1 AND first_ts BETWEEN $6 AND $3 AND last_ts >= $2`
	userObjects  = `history_bucket WHERE bucket = $1::bigint / 4096 AND day BETWEEN $4 AND $5 AND get_bit(users, $1::bigint % 4096) = 1`

	// spanParameters gives types to the parameters that a statement does not use.
	spanParameters = `WITH parameters AS (SELECT $1::bigint, $2::bigint, $3::bigint, $4::bigint, $5::bigint, $6::bigint) `
	// partitionLimit is the day from which a span would lock too many partitions.
	partitionLimit = `(SELECT day FROM history_day WHERE day BETWEEN $4 AND $5 ORDER BY day OFFSET 32 LIMIT 1)`
)

func (s span) args(more ...any) args {
	return append(args{int64(s.user), int64(s.first), int64(s.last), dayOf(s.first), dayOf(s.last), int64(dayStart(dayOf(s.first)))}, more...)
}

// endBefore shortens a span, unless end is nil.
func (s *span) endBefore(end *int64) {
	if end != nil {
		s.last = presence.Millis(*end - 1)
	}
}

// enough selects the start of the first pack that follows $7 fixes.
func enough(from string) string {
	return `(SELECT first_ts FROM (SELECT first_ts, sum(fixes) OVER (ORDER BY first_ts ROWS UNBOUNDED PRECEDING) - fixes AS earlier
		FROM ` + from + ` "user" = $1 AND first_ts > $2 AND first_ts <= $3) sums WHERE earlier >= $7::bigint LIMIT 1)`
}

// readTables reads the packs in a transaction of its own. One that has used history_pack does not
// notice a partition that is attached later, and so would miss rows that have left history_fresh.
func (h *history) readTables(ctx context.Context, w *window) error {
	if err := h.read(ctx, w.readFresh); err != nil {
		return err
	}
	return h.read(ctx, w.readPacked)
}

// readFresh shortens the window, and reads history_fresh.
func (w *window) readFresh(t *tx) error {
	var end *int64
	t.scan(spanParameters+`SELECT least(`+partitionLimit+`, (SELECT day FROM `+userObjects+` ORDER BY day OFFSET $7 LIMIT 1)) * 86400000`,
		w.args(w.objects), &end)
	t.readExpiry(&w.expiry)
	if err := t.flush(); err != nil {
		return err
	}
	w.endBefore(end)
	t.scan(spanParameters+`SELECT least(`+enough("history_fresh WHERE")+`, `+enough("history_pack WHERE "+inPartitions+" AND")+`)`, w.args(w.want), &end)
	if err := t.flush(); err != nil {
		return err
	}
	w.endBefore(end)
	t.eachRow(spanParameters+`SELECT revision, body FROM history_fresh WHERE `+overlapsSpan+` ORDER BY revision`, w.args(), &w.expiry,
		func(r *row) { w.fresh = append(w.fresh, *r) })
	return nil
}

// readPacked reads history_pack and the archive's catalog.
func (w *window) readPacked(t *tx) error {
	readPacks := func() {
		t.eachRow(`SELECT revision, body FROM history_pack WHERE `+overlapsSpan+` AND `+inPartitions, w.args(), &w.expiry,
			func(r *row) { w.packed = append(w.packed, *r) })
	}
	readPacks()
	t.readObjects(spanParameters+`SELECT key, size, archived, `+checksumsOfKey+`, $1 AS first_user, $1 AS last_user FROM `+userObjects+` ORDER BY day`, w.args(), &w.archived)
	if err := t.flush(); err != nil {
		return err
	}
	if slices.ContainsFunc(w.archived, func(o object) bool { return len(o.deleted) > 0 }) {
		readPacks() // DeleteDeviceHistory commits packs with its tombstone, perhaps since the first read
	}
	if err := t.flush(); err != nil {
		return err
	}
	w.readDisplaced(t)
	return nil
}

// readDisplaced queues a read of the identities that hide fresh rows.
func (w *window) readDisplaced(t *tx) {
	if len(w.fresh) > 0 {
		s := spansOf(w.fresh, byTime)
		w.displaced.collect(t, displacedInSpans, s.args()...)
	}
}

// readObjects queues a query for objects. It reads their tombstones in the same snapshot.
func (t *tx) readObjects(query string, a args, objects *[]object) {
	var o object
	var users, firsts, lasts []int64
	t.each(`SELECT key, size, archived, checksums, d.* FROM (`+query+`) o, LATERAL (SELECT array_agg("user"), array_agg(first_ts), array_agg(last_ts)
		FROM history_deletion WHERE "user" BETWEEN first_user AND last_user AND revision > archived) d`, a,
		args{&o.key, &o.size, &o.revision, &o.checksums, &users, &firsts, &lasts}, func() error {
			o.deleted = nil
			for i, user := range users {
				o.deleted = append(o.deleted, span{presence.UserID(user), presence.Millis(firsts[i]), presence.Millis(lasts[i])})
			}
			*objects = append(*objects, o)
			return nil
		})
}

func (h *history) readObjects(ctx context.Context, w *window) ([]row, error) {
	if len(w.archived) > 0 && h.archive == nil {
		return nil, errNoArchive
	}
	rows, errs := make([][]row, len(w.archived)), make([]error, len(w.archived))
	ends := make([]*int64, len(w.archived))
	var readers sync.WaitGroup
	for i, o := range w.archived {
		readers.Go(func() {
			for found, err := range h.archive.Scan(ctx, o.key, o.size, o.checksums, archive.Filter{User: w.user, First: w.first, Last: w.last}) {
				switch r, n := row(found), len(rows[i]); {
				case err != nil:
					errs[i] = err
				case n > w.want && r.Fix.TS > rows[i][n-1].Fix.TS:
					ends[i] = new(int64(r.Fix.TS))
					return
				case !o.hides(&r, &w.expiry):
					rows[i] = append(rows[i], r)
				}
			}
		})
	}
	readers.Wait()
	for _, end := range ends {
		if end != nil && *end <= int64(w.last) {
			w.endBefore(end)
		}
	}
	return slices.Concat(rows...), cmp.Or(errs...)
}
