package postgres

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/jackc/pgx/v5/pgtype"

	"github.com/kith-nearby/kith/internal/archive"
	"github.com/kith-nearby/kith/presence"
)

// rewrite replaces the object of one day and bucket with one that reflects all packs and
// deletions up to its revision. Each object has a new key, so that a stalled process
// cannot overwrite its successor's.
type rewrite struct {
	h           *history
	day, bucket int64
	archived    int64 // of the catalog's entry when it was found due
	competes    bool  // with a running upload

	key      string
	revision int64
	expiry   expiry
	previous []object // at most one
	publics  map[presence.UserID]presence.PublicID

	users [bucketSize / 8]byte
	fixes int
	size  int64
	sums  []byte
}

func (r *rewrite) firstUser() int64 { return r.bucket * bucketSize }
func (r *rewrite) lastUser() int64  { return r.firstUser() + bucketSize - 1 }

var errTaken = errors.New("another process has taken the object")

// claimObject records an upload, which keeps other processes away from its object.
// If $6 is true, it refuses an object with new packs.
var claimObject = `WITH claimed AS (INSERT INTO history_upload SELECT $1, bucket, day FROM history_bucket
	WHERE bucket = $3 AND day = $4 AND archived = $5 AND ` + available + ` AND ` + addsNothingIf("$6") + ` RETURNING 1) SELECT EXISTS (TABLE claimed)`

func (r *rewrite) run(caller context.Context) error {
	ctx, cancel := context.WithTimeout(caller, time.Hour)
	defer cancel()
	date := time.UnixMilli(int64(dayStart(r.day))).UTC().Format(time.DateOnly)
	r.key = fmt.Sprintf("day=%s/bucket=%d/%s.parquet", date, r.bucket, rand.Text()[:16])
	var claimed bool
	err := r.h.move(ctx, func(t *tx) error {
		t.scan(claimObject, args{r.key, r.competes, r.bucket, r.day, r.archived, r.h.public.Load()}, &claimed)
		t.nextRevision(&r.revision)
		t.readExpiry(&r.expiry)
		t.readObjects(`SELECT key, size, archived, `+checksumsOfKey+`, $3::bigint AS first_user, $4::bigint AS last_user FROM history_bucket
			WHERE bucket = $1 AND day = $2 AND key IS NOT NULL`, args{r.bucket, r.day, r.firstUser(), r.lastUser()}, &r.previous)
		return nil
	})
	if err == nil && !claimed {
		return errTaken
	}
	if err == nil {
		err = r.upload(ctx)
	}
	if err == nil {
		err = r.h.move(ctx, r.publish)
	}
	if err == nil {
		return nil
	}
	// If this fails too, the next object of this day and bucket cancels the upload.
	listed := true
	_ = r.h.move(caller, func(t *tx) error {
		t.scan("SELECT EXISTS (SELECT FROM history_upload WHERE key = $1)", args{r.key}, &listed)
		t.exec(cancelUploads("key = $1"), r.key)
		return nil
	})
	if !listed && mayBeReplaced(err) { // another process has replaced the object
		return nil
	}
	return err
}

// upload merges the previous object with the packs.
func (r *rewrite) upload(ctx context.Context) (err error) {
	if err := r.readUsers(ctx); err != nil {
		return err
	}
	w := r.h.archive.Create(ctx, r.key)
	add := func(next *row) error {
		public, exists := r.publics[next.User]
		if !exists {
			return nil
		}
		r.fixes++
		r.users[next.User%bucketSize/8] |= 1 << (next.User % 8)
		return w.Add(public, archive.Row(*next))
	}
	packed := packReader{r: r, after: span{user: presence.UserID(r.firstUser()), first: math.MinInt64}}
	for _, o := range r.previous {
		for found, err := range r.h.archive.Scan(ctx, o.key, o.size, o.checksums, archive.Filter{}) {
			if next := row(found); err == nil && !o.hides(&next, &r.expiry) {
				if err = packed.copyUntil(ctx, &next, add); err == nil {
					err = add(&next)
				}
			}
			if err != nil {
				return err
			}
		}
	}
	if err := packed.copyUntil(ctx, nil, add); err != nil || r.fixes == 0 {
		return err
	}
	r.size, r.sums, err = w.Finish()
	return err
}

func (r *rewrite) readUsers(ctx context.Context) error {
	r.publics = map[presence.UserID]presence.PublicID{}
	return r.h.main.use(ctx, r.h.main.pool, transact(func(t *tx) error {
		var id int64
		var public string
		t.each(`SELECT id, public FROM "user" WHERE id BETWEEN $1 AND $2`, args{r.firstUser(), r.lastUser()}, args{&id, &public}, func() error {
			r.publics[presence.UserID(id)] = presence.PublicID(public)
			return nil
		})
		return nil
	}, "COMMIT"))
}

// publish enters the object into the catalog, unless its upload has been cancelled.
func (r *rewrite) publish(t *tx) error {
	var listed bool
	t.scan(`WITH ended AS (DELETE FROM history_upload WHERE key = $1 RETURNING 1) SELECT EXISTS (TABLE ended)`, args{r.key}, &listed)
	if err := t.flush(); err != nil {
		return err
	}
	const entry = "bucket = $1 AND day = $2"
	t.scan("SELECT $3 AND EXISTS (SELECT FROM history_bucket WHERE "+entry+")", args{r.bucket, r.day, listed}, &listed)
	if err := t.flush(); err != nil || !listed {
		r.fixes = 0
		t.exec("INSERT INTO history_garbage (key) VALUES ($1) ON CONFLICT (key) DO UPDATE SET due = now()", r.key)
		return err
	}
	t.exec(cancelUploads(entry), r.bucket, r.day)
	t.exec("INSERT INTO history_garbage (key) SELECT key FROM history_bucket WHERE key IS NOT NULL AND "+entry, r.bucket, r.day)
	key, users := &r.key, r.users[:]
	if r.fixes == 0 {
		key, users = nil, nil
	}
	t.exec("UPDATE history_bucket SET archived = $3, key = $4, size = $5, users = $6, checksums = $7, checksums_key = $4, failed = NULL WHERE "+entry,
		r.bucket, r.day, r.revision, key, r.size, users, r.sums)
	// The partition of a day is dropped once all its buckets are archived.
	day := wholeDay(r.day)
	t.exec(`DELETE FROM history_pack_other WHERE "user" BETWEEN $1 AND $2 AND first_ts BETWEEN $3 AND $4 AND revision < $5`,
		r.firstUser(), r.lastUser(), int64(day.first), int64(day.last), r.revision)
	return nil
}

// packReader reads the packs of a rewrite in order, a few in each transaction.
type packReader struct {
	r     *rewrite
	after span  // user and first are those of the last pack that was read
	rows  []row // in order; later packs may still add to those from after on
	begun bool
	ended bool
}

// copyUntil adds the rows before limit, and skips one that equals it. nil = all rows.
func (p *packReader) copyUntil(ctx context.Context, limit *row, add func(*row) error) error {
	for {
		if !p.ended && (len(p.rows) == 0 || p.rows[0].User == p.after.user && p.rows[0].Fix.TS > p.after.first) {
			if err := p.read(ctx); err != nil {
				return err
			}
			continue
		}
		order := -1
		if len(p.rows) > 0 && limit != nil {
			order = compareRows(&p.rows[0], limit)
		}
		if len(p.rows) == 0 || order > 0 {
			return nil
		}
		if order < 0 {
			if err := add(&p.rows[0]); err != nil {
				return err
			}
		}
		p.rows = p.rows[1:]
	}
}

func (p *packReader) read(ctx context.Context) error {
	r, day := p.r, wholeDay(p.r.day)
	next, rows := p.after, slices.Clone(p.rows)
	p.ended = true
	err := r.h.read(ctx, func(t *tx) error {
		var revision int64
		var body pgtype.DriverBytes
		t.each(`SELECT "user", first_ts, revision, body FROM history_pack
			WHERE part IN (0, $1::bigint) AND first_ts BETWEEN $2 AND $3 AND revision < $4 AND "user" <= $5
				AND ("user", first_ts) >= ($6, $7) AND (NOT $8 OR ("user", first_ts) <> ($6, $7))
			ORDER BY "user", first_ts FETCH FIRST ($9::bigint) ROWS WITH TIES`,
			args{r.day, int64(day.first), int64(day.last), r.revision, r.lastUser(), int64(p.after.user), int64(p.after.first), p.begun, max(1, r.h.step/128)},
			args{(*uint64)(&next.user), (*int64)(&next.first), &revision, &body}, func() error {
				p.ended = false
				return t.unpack(body, revision, &r.expiry, func(found *row) { rows = append(rows, *found) })
			})
		return nil
	})
	p.after, p.rows, p.begun = next, ordered(rows), true
	return err
}
