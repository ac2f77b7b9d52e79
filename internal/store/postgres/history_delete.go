package postgres

import (
	"context"
	"math"
	"time"

	"github.com/jackc/pgx/v5/pgtype"

	"github.com/kith-nearby/kith/internal/store/internal/sqlstore"
	"github.com/kith-nearby/kith/internal/work/job"
	"github.com/kith-nearby/kith/presence"
)

const (
	deleteStep = 5000            // rows deleted by one statement
	eraseEvery = 5 * time.Second // how often to look for erasures that another process left unfinished
)

// DeleteHistory implements store.HistoryDeleter. Archived rows are hidden, and removed by ArchiveHistory.
func (db *DB) DeleteHistory(ctx context.Context, user presence.UserID, from, to presence.Millis) error {
	if to <= from || user > presence.MaxUserID {
		return ctx.Err()
	}
	return db.history.delete(ctx, span{user, from, to - 1})
}

// insertTombstone hides a span in the archive, if an object has or may get rows of it.
const insertTombstone = spanParameters + `INSERT INTO history_deletion SELECT $1, nextval('history_revision'), $2, $3, $4, $5
	WHERE EXISTS (SELECT FROM ` + userObjects + `)
		OR EXISTS (SELECT FROM history_upload WHERE bucket = $1 / 4096 AND day BETWEEN $4 AND $5)`

// delete visits the tiers in the order in which rows move, and a few partitions at a time.
func (h *history) delete(ctx context.Context, whole span) error {
	if err := h.awaitConversion(ctx); err != nil {
		return err
	}
	for s := whole; ; s = (span{s.user, s.last + 1, whole.last}) {
		err := h.move(ctx, func(t *tx) error {
			var end *int64
			t.scan(spanParameters+"SELECT "+partitionLimit+" * 86400000", s.args(), &end)
			if s.first == whole.first {
				if err := t.deleteFresh(whole, nil); err != nil {
					return err
				}
			}
			if err := t.flush(); err != nil {
				return err
			}
			s.endBefore(end)
			// Each step has a tombstone, or a device's deletion could copy archived rows into packs that are done.
			t.exec(insertTombstone, s.args()...)
			return t.strip("history_pack", s, inPartitions, s, s.holds)
		})
		if err != nil || s.last == whole.last {
			return err
		}
	}
}

// deleteFresh also deletes the later copies that a displaced row has hidden. A nil device means all.
func (t *tx) deleteFresh(s span, device *string) error {
	displaced, search, covered := identities{}, s, s
	if device != nil {
		covered = noSpan
	}
	if device == nil && s.first == math.MinInt64 && s.last == math.MaxInt64 {
		t.exec(`DELETE FROM history_displaced WHERE "user" = $1`, int64(s.user))
	} else {
		displaced.collect(t, `DELETE FROM history_displaced WHERE "user" = $1 AND ts + 0 BETWEEN $2 AND $3
			AND device = coalesce($4, device) RETURNING "user", stamp, seq, device`, append(s.args()[:3], device)...)
	}
	if err := t.flush(); err != nil {
		return err
	}
	for id := range displaced {
		search.first, search.last = min(search.first, id.stamp), max(search.last, id.stamp)
	}
	return t.strip("history_fresh", search, "true", covered, func(r *row) bool {
		return s.holds(r) && (device == nil || *device == string(r.Device)) || displaced[identityOf(r)]
	})
}

// strip removes the rows that drop selects from the packs that overlap search. It does not
// read packs that lie within covered.
func (t *tx) strip(table string, search span, condition string, covered span, drop func(*row) bool) error {
	var rest packs
	var part int32
	var revision int64
	var body pgtype.DriverBytes
	t.each(spanParameters+`, deleted AS (DELETE FROM `+table+` WHERE `+overlapsSpan+` AND `+condition+`
		RETURNING part, revision, CASE WHEN first_ts < $7 OR last_ts > $8 THEN body END AS body)
		SELECT * FROM deleted WHERE body IS NOT NULL`, search.args(int64(covered.first), int64(covered.last)), args{&part, &revision, &body}, func() error {
		var kept []row
		err := t.unpack(body, revision, &expiry{}, func(r *row) {
			if !drop(r) {
				kept = append(kept, *r)
			}
		})
		rest.add(kept, revision, inPart(part))
		return err
	})
	if err := t.flush(); err != nil || len(rest.data) == 0 {
		return err
	}
	return t.copy(table, &rest)
}

// EraseHistory implements store.Erasures. Any number of processes may run it at once.
// Archived rows are hidden, and removed by ArchiveHistory.
func (db *DB) EraseHistory(ctx context.Context, id presence.UserID) error {
	h := db.history
	var erasing bool
	if err := db.read(ctx, db.pool, func(ctx context.Context, s sqlstore.Tx) error {
		return s.QueryRowContext(ctx, "SELECT EXISTS (SELECT FROM erasing WHERE user = ?)", id).Scan(&erasing)
	}); err != nil || !erasing {
		return err
	}
	if err := h.server.write(ctx, h.pool, transact(func(t *tx) error {
		t.exec("INSERT INTO history_erased VALUES ($1) ON CONFLICT DO NOTHING", int64(id))
		return nil
	}, durableCommit...)); err != nil {
		return err
	}
	if err := h.awaitAppends(ctx); err != nil {
		return err
	}
	if err := h.delete(ctx, span{id, math.MinInt64, math.MaxInt64}); err != nil {
		return err
	}
	if err := h.eraseAdded(ctx, id); err != nil {
		return err
	}
	return backend{db}.Write(ctx, sqlstore.Write{Lock: sqlstore.OneRow}, func(ctx context.Context, s sqlstore.Tx) error {
		_, err := s.ExecContext(ctx, "DELETE FROM erasing WHERE user = ?", id)
		return err
	})
}

// eraseLoop finishes the erasures that no caller waits for (S6).
func (db *DB) eraseLoop() {
	job.Job{
		Name: "erasures", Failure: "store: cannot delete the history of an erased user; retrying",
		Every: eraseEvery, First: job.AtOnce, Timeout: time.Hour, Wake: &db.erased,
	}.Run(db.life, db.o.Logger, func(ctx context.Context) (time.Duration, error) {
		var id presence.UserID
		if err := db.use(ctx, db.pool, func(ctx context.Context, s *session) error {
			return s.QueryRowContext(ctx, "SELECT coalesce(min(user), 0) FROM erasing").Scan(&id)
		}); err != nil || id == 0 {
			return job.NextTick, err
		}
		return job.AtOnce, db.EraseHistory(ctx, id)
	})
}

// Prune implements store.History. It hides all older rows at once and removes whole days, without counting them.
func (db *DB) Prune(ctx context.Context, before presence.Millis, limit int) (int, error) {
	if limit <= 0 {
		return 0, ctx.Err()
	}
	h, day := db.history, dayOf(before)
	if err := h.awaitConversion(ctx); err != nil {
		return 0, err
	}
	if err := h.move(ctx, func(t *tx) error {
		t.exec("UPDATE history_state SET expiry = $1, expiry_revision = nextval('history_revision')", int64(before))
		t.exec(cancelUploads("day < $1"), day)
		return nil
	}); err != nil {
		return 0, err
	}
	if err := h.dropDays(ctx, day, false); err != nil {
		return 0, err
	}
	for _, step := range []struct {
		table, where, then string
		arg                int64
	}{
		{"history_bucket", "day < $1", ", obsolete AS (INSERT INTO history_garbage (key) SELECT key FROM deleted WHERE key IS NOT NULL)", day},
		{"history_pack_other", "first_ts < $1 AND last_ts < $1", "", int64(before)},
		{"history_displaced", "ts < $1", "", int64(before)},
	} {
		for n := deleteStep; n == deleteStep; {
			if err := h.move(ctx, func(t *tx) error {
				t.scan(`WITH deleted AS (DELETE FROM `+step.table+` WHERE ctid = ANY (ARRAY(
					SELECT ctid FROM `+step.table+` WHERE `+step.where+` LIMIT $2)) RETURNING *)`+step.then+` SELECT count(*) FROM deleted`,
					args{step.arg, deleteStep}, &n)
				return nil
			}); err != nil {
				return 0, err
			}
		}
	}
	return 0, nil
}
