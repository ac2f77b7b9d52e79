package postgres

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/kith-nearby/kith/internal/archive"
	"github.com/kith-nearby/kith/internal/work/task"
)

// ErrNotOwner is returned instead of changing an archive that this database does not own (G10).
var ErrNotOwner = errors.New("this database does not own the archive")

func notOwner(format string, a ...any) error {
	return fmt.Errorf("%w: %s; if it should, and no other database uses the archive, run kith history adopt", ErrNotOwner, fmt.Sprintf(format, a...))
}

// owner is the record in the archive that names its database. A node applies the first rule that matches:
//
//  1. A different system identifier or different OIDs mean a logical copy or restore: refused.
//  2. A renewal that the database does not know means a stale physical copy or restore: refused.
//  3. The server has the recorded start time, or this process has already seen the database as the owner: accepted.
//  4. Different hosts or a different database in the URL mean a physical copy: refused.
//  5. A different server address means a failover or a fresh copy: accepted once the record is 2 minutes old,
//     because a running original would have renewed it.
type owner struct {
	Identity string `json:"identity"` // differs in a logical copy
	Started  string `json:"started"`  // differs in a physical copy, and after a restart or failover
	Server   string `json:"server"`   // the server's own address
	URL      string `json:"url"`      // the hosts and the database by which nodes reach it
	Renewed  int64  `json:"renewed"`  // Unix milliseconds on the server's clock; stored in history_state first
}

const (
	identitySQL = `concat_ws('/', (pg_control_system()).system_identifier,
		(SELECT oid FROM pg_database WHERE datname = current_database()), 'history_state'::regclass::oid)`

	// noteOrigin decides, when the tables of a release without owners are upgraded, whether they
	// are a copy. A database is younger than its template's tables, and pg_dump restores rows before keys.
	// Transaction ids wrap around, so "before" means by less than 2²⁸.
	noteOrigin = `UPDATE history_state SET origin = CASE WHEN copied THEN '' ELSE ` + identitySQL + ` END, dumped = CASE WHEN copied THEN opened END
		FROM (SELECT (SELECT oid FROM pg_database WHERE datname = current_database()) > 'history_state'::regclass::oid
			OR bool_and((age(b.xmin)::bigint - age(c.xmin)) & 4294967295 < 268435456) IS TRUE FROM history_bucket b, pg_constraint c
			WHERE key IS NOT NULL AND conrelid = 'history_bucket'::regclass AND contype = 'p') f (copied)`

	// rivalWithin is the time in which a database that uses an archive writes an object, since a day ends.
	rivalWithin = 26 * time.Hour
)

// ownership compares the archive's record with this database.
type ownership struct {
	record  *owner // nil = there is none
	version string // of the object _owner

	day            string // of the last renewal in _owner; "" = there is none
	renewalVersion string // of the object that has the later renewals of that day

	self         owner
	copied       bool       // another database wrote the catalog
	dumped       *time.Time // about when that was dumped, if the archive has had no owner since
	now, started time.Time
}

func (h *history) readOwnership(ctx context.Context) (*ownership, error) {
	if h.archive == nil {
		return nil, errors.New("history.archive_url is not set")
	}
	o := &ownership{}
	// The record is read first, so that it is never newer than its owner's state.
	if err := o.readRecord(ctx, h.archive); err != nil {
		return nil, err
	}
	var hosts []string
	for _, host := range h.server.hosts {
		hosts = append(hosts, host.address)
	}
	slices.Sort(hosts)
	o.self.URL = strings.Join(hosts, ",") + "/" + h.server.config.Database
	err := h.read(ctx, scanOnly(`SELECT identity, concat_ws(':', host(inet_server_addr()), current_setting('port')), renewed, (origin <> identity) IS TRUE,
		dumped, now(), pg_postmaster_start_time() FROM history_state, `+identitySQL+` identity`, nil,
		&o.self.Identity, &o.self.Server, &o.self.Renewed, &o.copied, &o.dumped, &o.now, &o.started))
	o.self.Started = o.started.UTC().Format(time.RFC3339Nano)
	return o, err
}

// readRecord reads _owner, and then its latest renewal.
func (o *ownership) readRecord(ctx context.Context, from *archive.Store) error {
	text, version, err := from.ReadOwner(ctx, "")
	if err != nil || text == nil {
		return err
	}
	o.record, o.version = &owner{}, version
	_ = json.Unmarshal(text, o.record) // a damaged record matches no database
	o.day = o.record.day()
	if text, o.renewalVersion, err = from.ReadOwner(ctx, o.day); err != nil {
		return err
	}
	var later owner // it may be a previous owner's
	if json.Unmarshal(text, &later) == nil && later.sameRun(o.record) && later.Renewed > o.record.Renewed {
		o.record = &later
	}
	return nil
}

func (r *owner) day() string { return time.UnixMilli(r.Renewed).UTC().Format(time.DateOnly) }

// sameRun reports whether two records are of one database, with no restart between them.
func (r *owner) sameRun(other *owner) bool {
	return r.Identity == other.Identity && r.Started == other.Started
}

func (o *ownership) age() time.Duration { return o.now.Sub(time.UnixMilli(o.record.Renewed)) }

// checkOwner returns ErrNotOwner unless this database owns the archive, or may claim it.
func (h *history) checkOwner(ctx context.Context, o *ownership) error {
	switch r, self := o.record, &o.self; {
	case r == nil:
		return h.checkClaim(ctx, o)
	case r.Identity == "":
		return notOwner("the record of its owner is damaged")
	case r.Identity != self.Identity:
		return notOwner("it belongs to another database, last at %s, of which this one may be a copy or a restored backup", r.URL)
	case r.Renewed > self.Renewed:
		return notOwner("it belongs to a later state of this database, last at %s, so this one is a copy or was restored", r.URL)
	case r.Started == self.Started:
	case h.owned.Load(): // a node does not follow its database to a copy
	case r.URL != self.URL:
		return notOwner("it belongs to this database at another address, %s, so this one is a copy or was moved", r.URL)
	case r.Server != self.Server && o.age() < h.takeover:
		return notOwner("the server has changed, and the previous one may still be in use; if it is not, archiving continues in %v",
			(h.takeover - o.age()).Round(time.Second))
	}
	return nil
}

// checkClaim decides on an archive without an owner, such as one of an earlier release.
func (h *history) checkClaim(ctx context.Context, o *ownership) error {
	catalogued, err := h.countObjects(ctx) // before the listing, which must then have some
	if err != nil {
		return err
	}
	objects, err := h.archive.List(ctx)
	if err == nil && len(objects) == 0 {
		return emptyPrefix(catalogued)
	}
	if err != nil && !errors.Is(err, archive.ErrDenied) {
		return err
	}
	unknown, err := h.unknownKeys(ctx, objects)
	if err != nil {
		return err
	}
	var oldest, newest, foreign time.Time
	for key, object := range objects {
		latest := &newest
		if _, is := slices.BinarySearch(unknown, key); is {
			latest = &foreign
		}
		if object.Modified.After(*latest) {
			*latest = object.Modified
		}
		if oldest.IsZero() || object.Modified.Before(oldest) {
			oldest = object.Modified
		}
	}
	// Objects that are all younger than the dump were copied with it. dumped is up to an hour early.
	together := o.dumped != nil && oldest.After(o.dumped.Add(2*time.Hour))
	switch wait := o.started.Add(rivalWithin).Sub(o.now); {
	case o.copied && !together:
		return notOwner("it has no owner yet, and this database is a copy or a restored backup")
	case foreign.After(newest):
		return notOwner("it has no owner yet, and has objects that this database did not write")
	case len(objects) > 0 && o.started.After(newest) && wait > 0:
		return notOwner("it has no owner yet, and this server has not written to it since it started, so it may be a copy; "+
			"unless another database writes to it, archiving continues in %v", wait.Round(time.Minute))
	}
	return nil
}

func (h *history) countObjects(ctx context.Context) (n int, err error) {
	err = h.read(ctx, scanOnly("SELECT count(key) FROM history_bucket", nil, &n))
	return n, err
}

// emptyPrefix refuses a prefix without objects if the catalog has some. Deletions would miss the real ones.
func emptyPrefix(catalogued int) error {
	if catalogued == 0 {
		return nil
	}
	return fmt.Errorf("%w: the prefix has none of the objects in the catalog (%d); correct history.archive_url, or copy them there; "+
		"if they are lost, run kith history adopt and kith history verify --forget", ErrNotOwner, catalogued)
}

// writeOwner makes this database the owner. Some stores limit the versions of an object, so _owner is
// written only once a day and when the server changes. Other renewals go to an object for that day.
func (h *history) writeOwner(ctx context.Context, o *ownership) error {
	next := o.self
	next.Renewed = o.now.UnixMilli()
	if o.record != nil {
		next.Renewed = max(next.Renewed, o.record.Renewed+1)
	}
	renew := execOnly("UPDATE history_state SET renewed = greatest(renewed, $1), origin = $2, dumped = NULL", next.Renewed, next.Identity)
	// The commit waits for the standby, so that a failover does not look like a restore.
	if err := h.server.write(ctx, h.pool, transact(renew, durableCommit...)); err != nil {
		return err
	}
	text, _ := json.Marshal(next) // cannot fail
	if next.day() == o.day && next.sameRun(o.record) {
		return h.archive.WriteOwner(ctx, o.day, text, o.renewalVersion)
	}
	err := h.archive.WriteOwner(ctx, "", text, o.version)
	if err == nil && next.day() != o.day && o.renewalVersion != "" {
		_ = h.archive.RemoveOwner(ctx, o.day) // nothing reads it again
	}
	return err
}

// updateOwner calls update with the current ownership, and again if another process changes that meanwhile.
func (h *history) updateOwner(ctx context.Context, update func(*ownership) error) error {
	for attempt := 1; ; attempt++ {
		o, err := h.readOwnership(ctx)
		if err == nil {
			err = update(o)
		}
		if !errors.Is(err, archive.ErrChanged) || attempt == 5 {
			return err
		}
	}
}

// own must succeed before objects are changed. It also shows that the object store is reachable.
func (h *history) own(ctx context.Context) error {
	err := h.updateOwner(ctx, func(o *ownership) error {
		if err := h.checkOwner(ctx, o); err != nil || o.record != nil && o.record.Started == o.self.Started && o.age().Abs() < h.renewal {
			return err
		}
		return h.writeOwner(ctx, o)
	})
	if err == nil {
		h.owned.Store(true)
	}
	return err
}

// RenewArchive confirms that this database owns the archive, and claims one that has no owner.
// Call it about every 30 s: copies of the database recognize themselves by the renewals that they lack.
// It also notes whether the archive is public.
func (db *DB) RenewArchive(ctx context.Context) error {
	if err := db.history.own(ctx); err != nil {
		return err
	}
	db.history.checkPublic(ctx)
	return nil
}

// AdoptArchive makes this database the owner of the archive. It returns the hosts and the name of
// the previous owner, or "" if that is unknown or was this database. It waits up to 2 minutes to
// see whether that owner is in use, and fails if so.
func (db *DB) AdoptArchive(ctx context.Context) (previous string, err error) {
	h := db.history
	err = h.updateOwner(ctx, func(o *ownership) error {
		if previous = ""; o.record != nil && h.checkOwner(ctx, o) != nil {
			previous = o.record.URL
			if err := h.awaitNoRenewal(ctx, o); err != nil {
				return err
			}
			if err := h.releaseUploads(ctx); err != nil {
				return err
			}
		}
		return h.writeOwner(ctx, o)
	})
	return previous, err
}

// awaitNoRenewal returns when the record of o is old, and updates o.now. It fails as soon as another database renews the record.
func (h *history) awaitNoRenewal(ctx context.Context, o *ownership) error {
	// The record has another server's time, which may be ahead.
	deadline := o.now.Add(h.takeover - max(0, o.age()))
	for o.now.Before(deadline) {
		if !task.Pause(ctx, time.Second) {
			return ctx.Err()
		}
		again, err := h.readOwnership(ctx)
		switch {
		case err != nil:
			return err
		case again.record != nil && *again.record == *o.record:
			o.now = again.now
		case again.record == nil, h.checkOwner(ctx, again) == nil: // nobody else owns it any more
			return archive.ErrChanged
		default:
			return fmt.Errorf("the database at %s is using this archive: stop its nodes first, or leave it to that database if this one is a copy", again.record.URL)
		}
	}
	return nil
}
