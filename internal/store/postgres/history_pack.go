package postgres

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/jackc/pgx/v5/pgtype"

	"github.com/kith-nearby/kith/presence"
)

// Progress receives a step of background work, such as "packing", and the fixes done in it.
type Progress func(step string, fixes int)

// PackHistory converts old_history, and packs the fixes that arrived
// before the current hour, or all of them. It continues where an interrupted call has
// stopped, and several processes may run it at once.
func (db *DB) PackHistory(ctx context.Context, all bool, progress Progress) error {
	h := db.history
	// Packing waits for the conversion, so that the first copy of a fix is packed first.
	if err := h.convert(ctx, progress); err != nil {
		return err
	}
	var start int64
	for packed := 0; ; {
		var closed int64
		if err := h.move(ctx, func(t *tx) error {
			if start == 0 {
				t.nextRevision(&start)
			}
			t.exec(`UPDATE history_state SET open_part = 3 - open_part, closed = nextval('history_revision'), closed_opened = opened, opened = now(),
				queued = false WHERE closed = 0 AND ($1 OR opened < date_trunc('hour', now(), 'UTC'))`, all)
			t.scan("SELECT closed FROM history_state", nil, &closed)
			return nil
		}); err != nil || closed == 0 {
			return err
		}
		if err := h.packClosed(ctx, closed, func(fixes int) {
			packed += fixes
			progress("packing", packed)
		}); err != nil || closed > start {
			return err
		}
	}
}

// maxPackers is the number of connections that pack at a time, if the pool allows.
const maxPackers = 4

// closedPart selects the partition that was closed at revision $1, or 0 once it is empty.
const closedPart = "SELECT CASE WHEN closed = $1 THEN 3 - open_part ELSE 0 END, queued FROM history_state"

// queueBuckets finds the buckets of partition $1 with one index probe each.
const queueBuckets = `WITH RECURSIVE first (id) AS (SELECT min("user") FROM history_fresh WHERE part = $1
		UNION ALL SELECT (SELECT min("user") FROM history_fresh WHERE part = $1 AND "user" > id | 4095) FROM first WHERE id IS NOT NULL)
	INSERT INTO history_packing SELECT id / 4096, id FROM first WHERE id IS NOT NULL`

// packClosed empties the partition that was closed at a revision.
func (h *history) packClosed(ctx context.Context, closed int64, packed func(fixes int)) error {
	if err := h.awaitAppends(ctx); err != nil {
		return err
	}
	for {
		var left int
		if err := h.move(ctx, func(t *tx) error { return t.planPacking(closed, &left) }); err != nil || left == 0 {
			return err
		}
		var packers sync.WaitGroup
		var progress sync.Mutex
		errs := make([]error, min(left, maxPackers, cap(h.pool.writers)))
		for i := range errs {
			packers.Go(func() {
				for found := true; found && errs[i] == nil; {
					var fixes int
					if errs[i] = h.locked(ctx, shared, func(t *tx) (err error) {
						fixes, found, err = h.packStep(t, closed)
						return err
					}); errs[i] == nil && fixes > 0 {
						progress.Lock()
						packed(fixes)
						progress.Unlock()
					}
				}
			})
		}
		if packers.Wait(); cmp.Or(errs...) != nil {
			return cmp.Or(errs...)
		}
	}
}

// planPacking counts the buckets that are left of a closed partition, and frees it if there are none.
// Rows that a node of an earlier release has packed but not deleted are packed again in its next turn.
func (t *tx) planPacking(closed int64, left *int) error {
	var part int32
	var queued bool
	t.scan(closedPart, args{closed}, &part, &queued)
	if err := t.flush(); err != nil || part == 0 {
		return err
	}
	if !queued {
		t.exec(queueBuckets, part)
		t.exec(`UPDATE history_state SET queued = true, last_user = greatest(last_user, (SELECT max("user") FROM history_fresh WHERE part = $1))`, part)
	}
	t.scan("SELECT count(*) FROM history_packing", nil, left)
	if err := t.flush(); err != nil || *left > 0 {
		return err
	}
	t.exec("UPDATE history_state SET closed = 0, closed_opened = NULL")
	return nil
}

// packStep packs and deletes the next fixes of a bucket that no other transaction is packing, if it finds one.
func (h *history) packStep(t *tx, closed int64) (fixes int, found bool, err error) {
	var part int32
	var next packingKey
	var e expiry
	t.scan(closedPart, args{closed}, &part, nil)
	t.readExpiry(&e)
	t.each("SELECT next_user, next_revision FROM history_packing ORDER BY bucket LIMIT 1 FOR UPDATE SKIP LOCKED", nil,
		args{&next.user, &next.revision}, func() error {
			found = true
			return nil
		})
	if err := t.flush(); err != nil || part == 0 || !found {
		return 0, false, err
	}
	first, end := next, packingKey{user: (next.user/bucketSize + 1) * bucketSize}
	rows, more, err := h.readFresh(t, part, &next, &e)
	if err != nil {
		return 0, false, err
	}
	if more {
		end = next
		t.exec("UPDATE history_packing SET next_user = $1, next_revision = $2 WHERE bucket = $1::bigint / 4096", next.user, next.revision)
	} else {
		t.exec("DELETE FROM history_packing WHERE bucket = $1", next.user/bucketSize)
	}
	t.exec("DELETE FROM "+freshTable(part)+` WHERE "user" BETWEEN $1 AND $3 AND ("user" > $1 OR revision >= $2) AND ("user" < $3 OR revision < $4)`,
		first.user, first.revision, end.user, end.revision)
	fixes = len(rows)
	return fixes, true, h.storePacks(t, ordered(rows), &e)
}

// packingKey is the order in which fresh rows are packed.
type packingKey struct{ user, revision int64 }

// readFresh returns about h.step fixes of one bucket from next on, and advances next. It prefers to stop between two users.
func (h *history) readFresh(t *tx, part int32, next *packingKey, e *expiry) (rows []row, more bool, err error) {
	if err := t.script(fmt.Sprintf(`DECLARE fresh NO SCROLL CURSOR FOR SELECT "user", revision, body FROM %s
		WHERE "user" BETWEEN %d AND %[2]d | 4095 AND ("user" > %[2]d OR revision >= %d) ORDER BY "user", revision`, freshTable(part), next.user, next.revision)); err != nil {
		return nil, false, err
	}
	const fetch = 1024
	rows = make([]row, 0, h.step+fetch)
	var key packingKey
	var body pgtype.DriverBytes
	keep := func(r *row) { rows = append(rows, *r) }
	for fetched := fetch; fetched == fetch && !more; {
		fetched = 0
		t.each(fmt.Sprint("FETCH ", fetch, " FROM fresh"), nil, args{&key.user, &key.revision, &body}, func() error {
			if fetched++; more {
				return nil
			}
			more = len(rows) >= h.step && key.user != next.user || len(rows) >= 2*h.step && key != *next
			if *next = key; more {
				return nil
			}
			return t.unpack(body, key.revision, e, keep)
		})
		if err := t.flush(); err != nil {
			return nil, false, err
		}
	}
	return rows, more, nil
}

// storePacks adds those of the ordered rows that history_pack lacks, so a step can be repeated.
func (h *history) storePacks(t *tx, rows []row, e *expiry) error {
	if len(rows) == 0 {
		return nil
	}
	covered := spansOf(rows, byTime)
	known, displaced := make([]bool, len(rows)), identities{}
	t.eachPacked(&covered, e, func(r *row) {
		if i, found := slices.BinarySearchFunc(rows, r, func(a row, b *row) int { return compareRows(&a, b) }); found {
			known[i] = true
		}
	})
	displaced.collect(t, displacedInSpans, covered.args()...)
	var revision int64
	t.nextRevision(&revision)
	days, err := h.preparePartitions(t, covered.days)
	if err != nil {
		return err
	}
	kept := rows[:0]
	for i, r := range rows {
		if !known[i] && (len(displaced) == 0 || isDisplaced(r) || !displaced[identityOf(&r)]) {
			kept = append(kept, r)
		}
	}
	covered = spansOf(kept, byTime)
	t.exec(`INSERT INTO history_bucket (bucket, day, packed) SELECT DISTINCT id / 4096, day, $3::bigint FROM unnest($1::bigint[], $2::bigint[]) s (id, day)
		ON CONFLICT (bucket, day) DO UPDATE SET packed = $3`, covered.users, covered.days, revision)
	var p packs
	p.add(kept, revision, func(day int64) int32 {
		if slices.Contains(days, day) {
			return int32(day)
		}
		return 0
	})
	return t.copy("history_pack", &p)
}

// preparePartitions flushes t and returns those of days that have a partition. It creates
// partitions only for recent days, since an import can span thousands, and never twice (G9).
func (h *history) preparePartitions(t *tx, days []int64) (existing []int64, err error) {
	days = slices.Compact(slices.Sorted(slices.Values(days)))
	today := dayOf(presence.Millis(h.now().UnixMilli()))
	var dropped int64
	needed := func(day int64) bool {
		return day >= today-2 && day <= today+1 && day > dropped && !slices.Contains(existing, day)
	}
	for locked := false; ; locked = true {
		t.scan("SELECT ARRAY(SELECT day FROM history_day WHERE day = ANY ($1)), dropped_day FROM history_state", args{days}, &existing, &dropped)
		if err := t.flush(); err != nil || !slices.ContainsFunc(days, needed) {
			return existing, err
		}
		if locked {
			break
		}
		t.exec(h.server.lockSQL(exclusive, dayKey))
	}
	for _, day := range days {
		if !needed(day) {
			continue
		}
		// Unlike PARTITION OF, attaching a table does not block queries.
		if err := t.script("CREATE TABLE "+dayTable(day)+" (LIKE history_pack)", "ALTER TABLE "+dayTable(day)+" REPLICA IDENTITY FULL",
			fmt.Sprintf("ALTER TABLE history_pack ATTACH PARTITION %s FOR VALUES IN (%d)", dayTable(day), day),
			fmt.Sprintf("INSERT INTO history_day VALUES (%d)", day), inheritAccess("name = '"+dayTable(day)+"'", "false")); err != nil {
			return nil, err
		}
		existing = append(existing, day)
	}
	return existing, nil
}

func dayTable(day int64) string {
	return time.UnixMilli(int64(dayStart(day))).UTC().Format("history_pack_20060102")
}

// maxHeldDays is how long transactions on a standby can keep a partition from being dropped.
const maxHeldDays = 2

// dropDays drops the partitions before a day. With archived, it keeps those with packs that the archive lacks.
func (h *history) dropDays(ctx context.Context, before int64, archived bool) error {
	var since string
	for {
		var day *int64
		if err := h.moveExclusively(ctx, func(t *tx) error {
			t.scan(`SELECT min(day) FROM history_day d WHERE day < $1
				AND NOT ($2 AND EXISTS (SELECT FROM history_bucket WHERE day = d.day AND packed > archived))`, args{before, archived}, &day)
			if since == "" {
				t.scan("SELECT pg_current_xact_id()::xid::text", nil, &since)
			}
			if err := t.flush(); err != nil || day == nil {
				return err
			}
			standbys := since
			if *day < before-maxHeldDays {
				standbys = ""
			}
			if err := t.yieldToBackups(standbys); err != nil {
				return err
			}
			t.exec("UPDATE history_state SET dropped_day = greatest(dropped_day, $1)", *day)
			return t.script("DROP TABLE "+dayTable(*day), fmt.Sprint("DELETE FROM history_day WHERE day = ", *day))
		}); err != nil || day == nil {
			return err
		}
	}
}
