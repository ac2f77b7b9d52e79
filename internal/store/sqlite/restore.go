package sqlite

import (
	"context"
	"crypto/rand"
	"database/sql"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"net/url"
	"os"
	"slices"
	"time"

	"github.com/kith-nearby/kith/internal/domain/ending"
	"github.com/kith-nearby/kith/internal/store/internal/sqlstore"
	"github.com/kith-nearby/kith/presence"
)

// RestoreOptions configures Restore.
type RestoreOptions struct {
	// Aside is the name under which the replaced database is kept.
	Aside string
	// Earlier lists databases that earlier restores replaced. Those that continue the backup
	// are compared too, since they may know of restrictions that the current one does not.
	Earlier []string
	// Verbatim restores the backup as it is.
	Verbatim bool
	// Now decides which shares and rooms have ended.
	Now time.Time
}

// RestoreReport is the result of Restore.
type RestoreReport struct {
	// Sources lists the databases whose restrictions were applied.
	Sources []string
	// Applied counts the restrictions by kind, and omits kinds that did not occur.
	Applied []Restriction
	// Gap says why some restrictions made since the backup may be missing; nil if none is.
	Gap error

	complete bool // a source has known the backup, and does not stem from a restore with a Gap
}

// Restriction is how often one kind of restriction was applied to a backup.
type Restriction struct {
	Kind  string // such as "keys revoked"
	Count int
}

// Restore replaces a database, which must not be in use, with a copy of a backup. It first
// applies to the copy the revocations, blocks, reduced shares and erasures made since the
// backup. If the database does not show all of them, it ends all follow links, invites, guests and
// push subscriptions. The database stays in place until the copy is complete.
func Restore(ctx context.Context, backup, database string, o RestoreOptions) (report RestoreReport, err error) {
	if _, err := os.Lstat(o.Aside); err == nil {
		return report, fmt.Errorf("%s exists; move it away", o.Aside)
	}
	source, err := os.Stat(backup)
	if err != nil {
		return report, err
	}
	partial := database + PartialSuffix
	if left, err := os.Stat(partial); err == nil && os.SameFile(left, source) {
		return report, fmt.Errorf("%s is an unfinished copy; name a file written by kith backup", backup)
	}
	if _, err := create(database + "-owner"); err != nil {
		return report, err
	}
	lock, err := own(ctx, database, time.Second)
	if err != nil {
		return report, opening(database, err)
	}
	defer lock.release()
	if err := CheckNotMoved(database); err != nil {
		return report, opening(database, err)
	}
	removePartial := func() {
		for _, suffix := range suffixes {
			_ = os.Remove(partial + suffix)
		}
	}
	removePartial() // under the lock, such files can only be from an interrupted restore
	defer removePartial()
	err = copyVerified(ctx, backup, database, func() (err error) {
		if report, err = amend(ctx, partial, database, o); err != nil {
			return fmt.Errorf("apply the restrictions made since the backup: %w; nothing was replaced, and --verbatim skips this step", err)
		}
		if err := syncPath(partial, os.O_RDWR); err != nil {
			return err
		}
		return setAside(ctx, database, o.Aside)
	})
	return report, err
}

// amend applies the restrictions of the replaced database to the copy of a backup. The copy
// keeps its schema version, so that the release that wrote the backup can still open it,
// unless that version would lose a suspension or a disconnect.
func amend(ctx context.Context, partial, database string, o RestoreOptions) (report RestoreReport, err error) {
	pool, err := sql.Open("sqlite", fileURL(partial, url.Values{"_busy_timeout": {"5000"}, "_pragma": {"secure_delete(ON)", "temp_store(MEMORY)"}}))
	if err != nil {
		return report, err
	}
	defer func() { err = errors.Join(err, pool.Close()) }()
	pool.SetMaxIdleConns(0) // an attached database and its views end with their connection
	backup, err := readLineage(ctx, pool, "main")
	if err != nil {
		return report, err
	}
	if !o.Verbatim {
		var holdsLockouts bool
		if err := pool.QueryRowContext(ctx, "SELECT count(*) FROM pragma_table_info('user') WHERE name = 'lockouts'").Scan(&holdsLockouts); err != nil {
			return report, err
		}
		var compared ending.Report
		if report, compared, err = compareAll(ctx, pool, partial, database, backup, o); err != nil {
			return report, err
		}
		ended, err := endOutdated(ctx, pool, report.Gap == nil, o.Now)
		if err != nil {
			return report, err
		}
		if ended.Unverified {
			backup.horizon[unverified] = 0
		}
		ended.Unalerted = slices.Compact(slices.Sorted(slices.Values(append(ended.Unalerted, compared.Unalerted...))))
		ended.Calling = slices.Compact(slices.Sorted(slices.Values(append(ended.Calling, compared.Calling...))))
		ended.Keyless = compared.Keyless
		ending.Publish(ctx, ended)
		if report.Gap == nil && !report.complete { // that restore has already ended the unverified access
			report.Gap = errors.New("the replaced database comes from an earlier restore that had nothing to compare with")
		}
		if report.Gap == nil {
			report.Gap = unknownRestrictions(ctx, report.Sources)
		}
		if holdsLockouts || !slices.ContainsFunc(report.Applied, Restriction.isLockout) {
			if err := downgrade(ctx, pool, backup.counters["schema"]); err != nil {
				return report, err
			}
		}
	}
	id := rand.Text()
	for name, value := range backup.horizon {
		if _, err := pool.ExecContext(ctx, "INSERT INTO counter (name, value) VALUES (?, ?)", forkPrefix+id+"/"+name, value); err != nil {
			return report, err
		}
	}
	_, err = pool.ExecContext(ctx, "PRAGMA journal_mode = DELETE") // leaves everything in one file
	return report, err
}

// endOutdated removes from the copy what is out of date in any backup, and unless the copy was
// verified against a later state, the access that may have ended.
func endOutdated(ctx context.Context, pool *sql.DB, verified bool, now time.Time) (ending.Report, error) {
	conn, err := pool.Conn(ctx)
	if err != nil {
		return ending.Report{}, err
	}
	defer conn.Close()
	tables, err := sqlstore.ScanColumn[string](ctx, conn, "SELECT name FROM sqlite_schema WHERE type = 'table'")
	if err != nil {
		return ending.Report{}, err
	}
	has := func(table string) bool { return slices.Contains(tables, table) }
	calling, err := sqlstore.Calling(ctx, conn, has)
	if err != nil {
		return ending.Report{}, err
	}
	if err := sqlstore.ClearOutdated(ctx, conn, has, presence.Millis(now.UnixMilli())); err != nil || verified {
		return ending.Report{}, err
	}
	if err := sqlstore.SkipCountedTenures(ctx, conn, presence.Millis(now.UnixMilli())); err != nil {
		return ending.Report{}, err
	}
	ended, err := sqlstore.EndUnverified(ctx, conn, has, presence.Millis(now.UnixMilli()))
	ended.Calling = calling
	return ended, err
}

// unknownRestrictions returns an error if a source has tables or columns that this program cannot compare.
func unknownRestrictions(ctx context.Context, sources []string) error {
	for _, path := range sources {
		if status, err := Inspect(ctx, path); err == nil && status.Version > status.Newest {
			return errors.New("a newer release has migrated the replaced database, and only that release can apply the kinds of restrictions that it added")
		}
	}
	return nil
}

func (r Restriction) isLockout() bool { return r.Kind == usersSuspended || r.Kind == usersDisconnected }

// compareAll decides how each database relates to the backup before it changes the copy.
// ended has the users who lose a subscription, a key or an SOS.
func compareAll(ctx context.Context, pool *sql.DB, partial, database string, backup lineage, o RestoreOptions) (report RestoreReport, ended ending.Report, err error) {
	var horizons []horizon
	for i, path := range append([]string{database}, o.Earlier...) {
		var known horizon
		var gap error
		if err := withAttached(ctx, pool, path, func(conn *sql.Conn) (err error) {
			if known, gap, err = relate(ctx, conn, backup); err != nil || i > 0 && gap != nil {
				return err
			}
			return checkTables(ctx, conn)
		}); errors.Is(err, fs.ErrNotExist) {
			known, gap = nil, errors.New("there was no database to compare the backup with")
		} else if err != nil {
			known, gap = nil, fmt.Errorf("the replaced database cannot be read (%w)", err)
		}
		if i == 0 || gap == nil && errors.Is(report.Gap, errDiverged) {
			report.Gap = gap
		}
		if _, inheritsGap := known[unverified]; gap == nil && !inheritsGap {
			report.complete = true
		}
		if known != nil && (i == 0 || gap == nil) {
			// Applying restrictions creates users and raises revisions, which no source has known.
			if known["user"] = min(known["user"], backup.horizon["user"]); gap == nil {
				known["rev"] = math.MaxInt64
			} else {
				known[unverified] = 0
			}
			report.Sources, horizons = append(report.Sources, path), append(horizons, known)
		}
	}
	if err := ctx.Err(); err != nil || len(horizons) == 0 {
		return report, ended, err
	}
	db, err := Open(ctx, partial, Options{Synchronous: "NORMAL"})
	if err != nil {
		return report, ended, err
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	r := reapplier{ctx: ctx, db: db, now: presence.Millis(o.Now.UnixMilli()), expected: map[subscription]bool{}}
	for i, path := range report.Sources {
		if err := withAttached(ctx, pool, path, func(conn *sql.Conn) error {
			err := r.run(conn, horizons[i])
			if err == nil && path == database {
				ended, err = lostSince(ctx, conn)
			}
			return err
		}); err != nil {
			return report, ended, err
		}
	}
	report.Applied = r.applied
	for _, id := range r.erased {
		if err := db.EraseHistory(ctx, id); err != nil {
			return report, ended, err
		}
	}
	ended.Unalerted, err = r.unalerted()
	return report, ended, err
}

// lostSince returns the users who have an SOS or a further key in the replaced database.
func lostSince(ctx context.Context, conn *sql.Conn) (lost ending.Report, err error) {
	lost.Calling, err = sqlstore.ScanColumn[presence.PublicID](ctx, conn, "SELECT u.public FROM old_sos s JOIN old_user u ON u.id = s.user")
	if err != nil {
		return lost, err
	}
	lost.Keyless, err = sqlstore.ScanColumn[presence.PublicID](ctx, conn, `SELECT DISTINCT u.public FROM old_device_key k JOIN old_user u ON u.id = k.user
		WHERE k.hash NOT IN (SELECT hash FROM main.device_key) ORDER BY 1`)
	return lost, err
}

// withAttached runs do on a connection that has the database at path as the read-only schema old.
func withAttached(ctx context.Context, pool *sql.DB, path string, do func(*sql.Conn) error) error {
	if _, err := os.Stat(path); err != nil {
		return err
	}
	conn, err := pool.Conn(ctx)
	if err != nil {
		return err
	}
	defer conn.Close()
	q := url.Values{"mode": {"ro"}}
	if !hasLog(path) {
		q.Set("immutable", "1") // or SQLite leaves -wal and -shm files behind
	}
	if _, err := conn.ExecContext(ctx, "ATTACH ? AS old", fileURL(path, q)); err != nil {
		return err
	}
	return do(conn)
}

// hasLog reports whether a database file may be incomplete without its write-ahead log or journal.
func hasLog(path string) bool {
	for _, suffix := range []string{"-wal", "-journal"} {
		if info, err := os.Stat(path + suffix); err == nil && info.Size() > 0 {
			return true
		}
	}
	return false
}

// setAside gives a database a second name and removes its write-ahead log. After a crash at
// any point, the first name still has all commits, so a node that starts finds them.
func setAside(ctx context.Context, database, aside string) error {
	if _, err := os.Stat(database); err == nil && hasLog(database) && checkHeader(database) == nil {
		if db, err := sql.Open("sqlite", fileURL(database, nil)); err == nil {
			_, _ = db.ExecContext(ctx, "PRAGMA wal_checkpoint(TRUNCATE)") // on failure the log is kept below
			_ = db.Close()
		}
	}
	if err := ctx.Err(); err != nil {
		return err
	}
	for _, suffix := range []string{"", "-wal", "-shm", "-journal"} {
		if suffix == "" && os.Link(database, aside) == nil { // not every file system has hard links
			continue
		}
		if err := os.Rename(database+suffix, aside+suffix); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}
