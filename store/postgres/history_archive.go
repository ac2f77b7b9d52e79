package postgres

import (
	"cmp"
	"context"
	"errors"

	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/store"
)

// affected selects the objects that have rows which the tombstone d hides.
const affected = `history_bucket WHERE bucket = d."user" / 4096 AND day BETWEEN d.first_day AND d.last_day
	AND archived < d.revision AND get_bit(users, d."user" % 4096) = 1`

// dueBuckets lists some objects to write: both for deletions and for new packs, so that
// neither waits for the other. It skips those in $2 and $3.
const dueBuckets = `WITH failed AS (SELECT * FROM unnest($2::bigint[], $3::bigint[]))
	(SELECT o.* FROM (SELECT * FROM history_deletion ORDER BY revision) d, LATERAL (SELECT day, bucket FROM ` + affected + `) o
		WHERE (day, bucket) NOT IN (TABLE failed) LIMIT 16)
	UNION (SELECT day, bucket FROM history_bucket WHERE packed > archived AND day < $1
		AND (day, bucket) NOT IN (TABLE failed) ORDER BY day, bucket LIMIT 16)`

// maxFailures is the number of damaged or missing objects after which ArchiveHistory gives up.
const maxFailures = 1000

// cancelUploads returns a statement that keeps some uploads from entering the catalog.
func cancelUploads(where string) string {
	return `WITH cancelled AS (DELETE FROM history_upload WHERE ` + where + ` RETURNING key)
		INSERT INTO history_garbage (key, again) SELECT key, true FROM cancelled`
}

// firstOpenDay is the first day that is not due for the archive.
func (h *history) firstOpenDay() int64 {
	return dayOf(presence.Millis(h.now().Add(-h.archiveAfter).UnixMilli()))
}

// ArchiveHistory moves the packs of closed days to the archive, and removes deleted and
// expired rows from it. Several processes may run it at once. Without an archive it does nothing.
func (db *DB) ArchiveHistory(ctx context.Context, progress Progress) error {
	h := db.history
	if h.archive == nil {
		return nil
	}
	var failedDays, failedBuckets []int64
	var failure error
	for done, open := 0, h.firstOpenDay(); len(failedDays) < maxFailures; {
		if err := h.removeGarbage(ctx); err != nil {
			return err
		}
		var due []*rewrite
		if err := h.move(ctx, func(t *tx) error {
			var day, bucket int64
			t.exec(cancelUploads("since < now() - interval '1 hour'"))
			t.exec(`DELETE FROM history_deletion d WHERE NOT EXISTS (SELECT FROM ` + affected + `) AND NOT EXISTS (
				SELECT FROM history_upload WHERE bucket = d."user" / 4096 AND day BETWEEN d.first_day AND d.last_day)`)
			t.each(dueBuckets, args{open, failedDays, failedBuckets}, args{&day, &bucket}, func() error {
				due = append(due, &rewrite{h: h, day: day, bucket: bucket})
				return nil
			})
			return nil
		}); err != nil {
			return err
		}
		if len(due) == 0 {
			return cmp.Or(failure, h.dropDays(ctx, open, true))
		}
		for _, r := range due {
			switch err := r.run(ctx); {
			case errors.Is(err, store.ErrUnavailable) || ctx.Err() != nil:
				return cmp.Or(err, ctx.Err())
			case err != nil: // one damaged object must not hold up the others
				failedDays, failedBuckets, failure = append(failedDays, r.day), append(failedBuckets, r.bucket), err
			}
			done += r.fixes
			progress("archiving", done)
		}
	}
	return failure
}

// removeGarbage deletes the objects that are due for deletion.
func (h *history) removeGarbage(ctx context.Context) error {
	for {
		var keys []string
		// The commit waits for the standby, so that no failover brings back a deleted key.
		if err := h.server.write(ctx, h.pool, transact(func(t *tx) error {
			t.scan("SELECT ARRAY(SELECT key FROM history_garbage WHERE due <= now() ORDER BY due LIMIT 100)", nil, &keys)
			return nil
		}, durableCommit...)); err != nil || len(keys) == 0 {
			return err
		}
		for _, key := range keys {
			if err := h.archive.Remove(ctx, key); err != nil {
				return err
			}
		}
		if err := h.move(ctx, func(t *tx) error {
			t.exec("DELETE FROM history_garbage WHERE key = ANY ($1) AND NOT again AND due <= now()", keys)
			t.exec("UPDATE history_garbage SET again = false, due = now() + interval '1 hour' WHERE key = ANY ($1) AND again", keys)
			return nil
		}); err != nil {
			return err
		}
	}
}
