package postgres

import (
	"context"
	"errors"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/kith-nearby/kith/internal/archive"
)

// ProblemKind says what is wrong with an object of the archive.
type ProblemKind string

// The kinds of problem.
const (
	Missing    ProblemKind = "missing"
	Damaged    ProblemKind = "damaged"
	Unknown    ProblemKind = "unknown"    // it is not in the catalog
	Unreadable ProblemKind = "unreadable" // the store does not serve it, but it may be intact
)

// ArchiveProblem is a difference between the catalog and the bucket.
type ArchiveProblem struct {
	Key  string
	Kind ProblemKind
	Err  error // nil for Unknown

	size int64 // of an Unknown object, as listed
}

// ArchiveReport is the result of comparing the catalog with the bucket.
type ArchiveReport struct {
	NotOwner         error            // nil = this database may change the archive
	Unlisted         error            // why unknown objects could not be looked for
	Public           bool             // objects can be read without credentials
	Objects, Checked int              // in the catalog; read
	Failing          int              // objects that archiving could not write or delete
	Problems         []ArchiveProblem // in the order of their keys, and so by day
}

// VerifyArchive reads every object of the catalog, and lists the bucket. It changes nothing, and nodes may run.
func (db *DB) VerifyArchive(ctx context.Context, progress func(checked, objects int)) (ArchiveReport, error) {
	return db.history.verify(ctx, math.MaxInt, progress)
}

// InspectArchive is VerifyArchive for a database that is not open, and that it does not upgrade.
// address is that of the history tables. It reads at most sample objects, and fewer if ctx ends.
// Without archiveURL it only counts the objects in the catalog.
func InspectArchive(ctx context.Context, address, archiveURL string, sample int) (r ArchiveReport, err error) {
	db, err := newDB(address, Options{Timeout: 5 * time.Second, History: HistoryOptions{ArchiveURL: archiveURL}})
	if err != nil {
		return r, err
	}
	defer func() { _ = db.Close() }()
	var version int
	if db.history, err = newHistory(db); err == nil {
		err = db.use(ctx, db.control, func(ctx context.Context, s *session) (err error) {
			version, err = historySchema.version(ctx, s.conn)
			return err
		})
	}
	if err != nil {
		return r, err
	}
	if archiveURL == "" || version < ownerVersion {
		return db.history.inspectCatalog(ctx, version > 0)
	}
	if r, err = db.history.verify(ctx, sample, func(int, int) {}); ctx.Err() != nil && r.Objects > 0 {
		return r, nil
	}
	return r, err
}

// inspectCatalog is what can be checked without an archive, or with tables that have no owner yet.
func (h *history) inspectCatalog(ctx context.Context, exists bool) (r ArchiveReport, err error) {
	if exists {
		r.Objects, err = h.countObjects(ctx)
	}
	if err != nil || h.archive == nil {
		return r, err
	}
	if record, _, _ := h.archive.ReadOwner(ctx, ""); record != nil {
		r.NotOwner = notOwner("it belongs to another database")
	} else if listed, err := h.archive.List(ctx); err == nil && len(listed) == 0 {
		r.NotOwner = emptyPrefix(r.Objects)
	}
	return r, nil
}

// catalogEntry locates an object in history_bucket.
type catalogEntry struct {
	key               string
	bucket, day, size int64
}

// verify reads up to limit objects: first those that the listing lacks or shows with another size, then others at random.
func (h *history) verify(ctx context.Context, limit int, progress func(checked, objects int)) (r ArchiveReport, err error) {
	o, err := h.readOwnership(ctx)
	if err != nil {
		return r, err
	}
	if r.NotOwner = h.checkOwner(ctx, o); r.NotOwner != nil && !errors.Is(r.NotOwner, ErrNotOwner) {
		return ArchiveReport{}, r.NotOwner
	}
	r.Public = h.checkPublic(ctx)
	var catalog []catalogEntry
	if err := h.read(ctx, func(t *tx) error {
		var e catalogEntry
		t.scan(countFailed, nil, &r.Failing)
		t.each("SELECT key, bucket, day, size FROM history_bucket WHERE key IS NOT NULL ORDER BY random()", nil, args{&e.key, &e.bucket, &e.day, &e.size}, func() error {
			catalog = append(catalog, e)
			return nil
		})
		return nil
	}); err != nil {
		return r, err
	}
	r.Objects = len(catalog)
	progress(0, r.Objects)
	listed, err := h.archive.List(ctx)
	if r.Unlisted = err; err != nil && !errors.Is(err, archive.ErrDenied) {
		return r, err
	}
	others := maps.Clone(listed)
	var suspect, rest []catalogEntry
	for _, e := range catalog {
		if delete(others, e.key); listed[e.key].Size != e.size {
			suspect = append(suspect, e)
		} else {
			rest = append(rest, e)
		}
	}
	unknown, err := h.unknownKeys(ctx, others)
	if err != nil {
		return r, err
	}
	for _, key := range unknown {
		r.Problems = append(r.Problems, ArchiveProblem{Key: key, Kind: Unknown, size: listed[key].Size})
	}
	for _, e := range append(suspect, rest...)[:min(limit, len(catalog))] {
		_, exists := listed[e.key]
		p, err := h.verifyObject(ctx, e, r.Unlisted == nil && !exists)
		if err != nil {
			return r, err
		}
		if p.Err != nil {
			r.Problems = append(r.Problems, p)
		}
		r.Checked++
		progress(r.Checked, r.Objects)
	}
	slices.SortFunc(r.Problems, func(a, b ArchiveProblem) int { return strings.Compare(a.Key, b.Key) })
	return r, nil
}

// verifyObject reads an object. One that has been replaced meanwhile has no problem.
func (h *history) verifyObject(ctx context.Context, e catalogEntry, absent bool) (ArchiveProblem, error) {
	var checksums []byte
	var current bool
	lookUp := func(t *tx) error {
		current = false
		t.each("SELECT "+checksumsOfKey+" FROM history_bucket WHERE bucket = $1 AND day = $2 AND key = $3", args{e.bucket, e.day, e.key}, args{&checksums}, func() error {
			current = true
			return nil
		})
		return nil
	}
	if err := h.read(ctx, lookUp); err != nil || !current {
		return ArchiveProblem{}, err
	}
	p := ArchiveProblem{Key: e.key, Kind: Unreadable}
	for _, err := range h.archive.Scan(ctx, e.key, e.size, checksums, archive.Filter{}) {
		p.Err = err
	}
	switch denied := errors.Is(p.Err, archive.ErrDenied); {
	case p.Err == nil:
		return p, nil
	case errors.Is(p.Err, archive.ErrMissing), denied && absent:
		p.Kind = Missing
	case errors.Is(p.Err, archive.ErrDamaged):
		p.Kind = Damaged
	case !denied:
		if _, err := h.readOwnership(ctx); err != nil { // the whole store is unreachable
			return p, err
		}
	}
	if err := h.read(ctx, lookUp); err != nil || !current {
		return ArchiveProblem{}, err
	}
	return p, nil
}

// unknownKeys returns, in order, those listed objects that this database has no record of.
// A key is recorded before its upload begins, so none of them can become known later.
func (h *history) unknownKeys(ctx context.Context, listed map[string]archive.Entry) (unknown []string, err error) {
	err = h.server.use(ctx, h.pool, transact(scanOnly(`SELECT ARRAY(SELECT unnest($1::text[]) EXCEPT SELECT key FROM history_bucket
		EXCEPT SELECT key FROM history_upload EXCEPT SELECT key FROM history_garbage)`, args{slices.Collect(maps.Keys(listed))}, &unknown), "COMMIT"))
	slices.Sort(unknown)
	return unknown, err
}
