package postgres

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/kith-nearby/kith/presence"
)

// affected selects the objects that have rows which the tombstone d hides.
const affected = `history_bucket WHERE bucket = d."user" / 4096 AND day BETWEEN d.first_day AND d.last_day
	AND archived < d.revision AND get_bit(users, d."user" % 4096) = 1`

// available is true if an object has not failed and, unless $2 is true, nobody is writing it.
const available = `failed IS NULL AND ($2 OR NOT EXISTS (
	SELECT FROM history_upload u WHERE u.bucket = history_bucket.bucket AND u.day = history_bucket.day))`

// dueBuckets lists some objects to write: both for deletions and for new packs, so that
// neither waits for the other. If $3 is true, it omits those with new packs.
var dueBuckets = `(SELECT o.* FROM (SELECT * FROM history_deletion ORDER BY revision) d,
		LATERAL (SELECT day, bucket, archived FROM ` + affected + ` AND ` + available + ` AND ` + addsNothingIf("$3") + `) o LIMIT 16)
	UNION (SELECT day, bucket, archived FROM history_bucket WHERE packed > archived AND day < $1 AND NOT $3 AND ` + available + ` ORDER BY day, bucket LIMIT 16)`

// applied is true if the tombstone d hides nothing in any object or upload.
const applied = `NOT EXISTS (SELECT FROM ` + affected + `) AND NOT EXISTS (
	SELECT FROM history_upload WHERE bucket = d."user" / 4096 AND day BETWEEN d.first_day AND d.last_day)`

// retryFailed releases some objects that failed before revision $1, the longest waiting first, and counts them.
const retryFailed = `WITH rewrites AS (UPDATE history_bucket SET failed = NULL WHERE (bucket, day) IN (
		SELECT bucket, day FROM history_bucket WHERE failed < $1 ORDER BY failed LIMIT 16) RETURNING 1),
	deletions AS (UPDATE history_garbage SET failed = NULL WHERE key IN (
		SELECT key FROM history_garbage WHERE failed < $1 ORDER BY failed LIMIT 100) RETURNING 1)
	SELECT count(*) FROM (TABLE rewrites UNION ALL TABLE deletions) released`

const countFailed = `SELECT (SELECT count(*) FROM history_bucket WHERE failed IS NOT NULL) + (SELECT count(*) FROM history_garbage WHERE failed IS NOT NULL)`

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
// Objects that fail are reported when all others are done.
func (db *DB) ArchiveHistory(ctx context.Context, progress Progress) error {
	h := db.history
	if h.archive == nil {
		return nil
	}
	a := archiver{h: h, open: h.firstOpenDay(), progress: progress}
	var start int64
	if err := db.RenewArchive(ctx); err != nil {
		return err
	}
	if err := h.move(ctx, func(t *tx) error {
		t.nextRevision(&start)
		return nil
	}); err != nil {
		return err
	}
	// Earlier failures come last, and end the pass if they recur, so that any number of them delays nothing else.
	var failing int
	for retry, released := false, 1; released > 0; retry = true {
		before := a.failures
		if err := a.drain(ctx); err != nil {
			return err
		}
		if err := h.move(ctx, func(t *tx) error {
			t.scan(countFailed, nil, &failing)
			if released = 0; !retry || a.failures == before {
				t.scan(retryFailed, args{start}, &released)
			}
			return nil
		}); err != nil {
			return err
		}
	}
	err := h.dropDays(ctx, a.open, true)
	if h.public.Load() {
		return errPublicArchive
	}
	if failing == 0 {
		return err
	}
	return fmt.Errorf("objects that cannot be written or deleted: %d (run kith history verify): %w", failing,
		cmp.Or(a.failure, errors.New("another process is working on them")))
}

// AssistArchive writes due objects that no other process is writing, until there are none or one
// fails. It leaves failed objects, abandoned uploads and all removal to ArchiveHistory.
func (db *DB) AssistArchive(ctx context.Context, progress Progress) error {
	h := db.history
	if h.archive == nil {
		return nil
	}
	a := archiver{h: h, open: h.firstOpenDay(), progress: progress, assists: true}
	for {
		if found, err := a.writeSome(ctx, false); err != nil || !found {
			return err
		}
	}
}

// archiver is one pass over the pending work.
type archiver struct {
	h        *history
	open     int64 // the first day that is not due
	assists  bool  // it stops at a failure, whose cause may be this process
	progress Progress
	fixes    int
	failures int
	failure  error // the last
}

// drain does all work that is not marked as failed.
func (a *archiver) drain(ctx context.Context) error {
	for {
		if err := a.removeGarbage(ctx); err != nil {
			return err
		}
		if err := a.h.removeRecords(ctx); err != nil {
			return err
		}
		found, err := a.writeSome(ctx, false)
		if err == nil && !found { // the writers of the remaining objects may have died
			found, err = a.writeSome(ctx, true)
		}
		if err != nil || !found {
			return err
		}
	}
}

// removeRecords cancels abandoned uploads and deletes applied tombstones. It searches without
// the lock, which all writers of objects need.
func (h *history) removeRecords(ctx context.Context) error {
	for {
		var users, revisions []int64
		err := h.read(ctx, scanOnly(`SELECT array_agg("user"), array_agg(revision) FROM (SELECT * FROM history_deletion d WHERE `+applied+` LIMIT $1) found`,
			args{deleteStep}, &users, &revisions))
		if err == nil {
			err = h.move(ctx, func(t *tx) error {
				t.exec(cancelUploads("since < now() - interval '1 hour'"))
				t.exec(`DELETE FROM history_deletion d WHERE "user" = ANY ($1) AND revision + 0 = ANY ($2) AND `+applied, users, revisions)
				return nil
			})
		}
		if err != nil || len(users) < deleteStep {
			return err
		}
	}
}

// writeSome writes a few objects, and reports whether any was due. With compete, it also
// writes those that another process is writing; the first to finish cancels the other.
func (a *archiver) writeSome(ctx context.Context, compete bool) (found bool, err error) {
	var due []rewrite
	if err := a.h.read(ctx, func(t *tx) error {
		r := rewrite{h: a.h, competes: compete}
		t.each(dueBuckets, args{a.open, compete, a.h.public.Load()}, args{&r.day, &r.bucket, &r.archived}, func() error {
			due = append(due, r)
			return nil
		})
		return nil
	}); err != nil {
		return false, err
	}
	for n, i := range rand.Perm(len(due)) { // other processes have similar lists
		r := &due[i]
		if err := a.h.own(ctx); err != nil {
			return true, err
		}
		if n == 0 { // after own, which creates the object that the check reads
			a.h.checkPublic(ctx)
		}
		switch failure := r.run(ctx); {
		case errors.Is(failure, errTaken):
			return true, nil
		case failure == nil:
			a.fixes += r.fixes
		default:
			if err := a.skip(ctx, failure, "history_bucket", "bucket = $1 AND day = $2", r.bucket, r.day); err != nil || a.assists {
				return true, cmp.Or(err, failure)
			}
		}
		a.progress("archiving", a.fixes)
	}
	return len(due) > 0, nil
}

// skip marks an object as failed. It returns an error if the failure is not that object's alone.
func (a *archiver) skip(ctx context.Context, failure error, table, where string, key ...any) error {
	if a.h.own(ctx) != nil {
		return failure
	}
	a.failures, a.failure = a.failures+1, failure
	return a.h.move(ctx, execOnly("UPDATE "+table+" SET failed = nextval('history_revision') WHERE "+where, key...))
}

// removeGarbage deletes the objects that are due for deletion.
func (a *archiver) removeGarbage(ctx context.Context) error {
	for h := a.h; ; {
		var keys, removed []string
		var began time.Time
		listDue := scanOnly("SELECT ARRAY(SELECT key FROM history_garbage WHERE due <= now() AND failed IS NULL ORDER BY due LIMIT 100), now()", nil, &keys, &began)
		// The commit waits for the standby, so that no failover brings back a deleted key.
		if err := h.server.write(ctx, h.pool, transact(listDue, durableCommit...)); err != nil || len(keys) == 0 {
			return err
		}
		if err := h.own(ctx); err != nil {
			return err
		}
		for _, key := range keys {
			if failure := h.archive.Remove(ctx, key); failure == nil {
				removed = append(removed, key)
			} else if err := a.skip(ctx, failure, "history_garbage", "key = $1", key); err != nil {
				return err
			}
		}
		// A cancelled upload that has ended meanwhile has made its key due again.
		if err := h.move(ctx, func(t *tx) error {
			const settled = "key = ANY ($1) AND due <= $2"
			t.exec("DELETE FROM history_garbage WHERE NOT again AND "+settled, removed, began)
			t.exec("UPDATE history_garbage SET again = false, due = now() + interval '1 hour' WHERE again AND "+settled, removed, began)
			return nil
		}); err != nil {
			return err
		}
	}
}
