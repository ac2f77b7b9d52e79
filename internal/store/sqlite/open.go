package sqlite

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"
	_ "modernc.org/sqlite" // registers the driver

	"github.com/kith-nearby/kith/internal/standin/outage"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/store/internal/sqlstore"
	"github.com/kith-nearby/kith/internal/work/job"
)

// Options tunes a store. The zero value of each field means its default.
type Options struct {
	// Synchronous is how far a commit goes: "FULL" (default, on the disk when
	// Append returns) or "NORMAL" (the last commits can be lost at power loss,
	// never at a crash of the process).
	Synchronous string
	// Readers is how many queries run at once. Default 4.
	Readers int
	// BusyTimeout is how long SQLite waits for a lock. Default 5 s.
	BusyTimeout time.Duration
	// CacheBytes is the page cache of each connection. Default 16 MiB.
	CacheBytes int
	// RecentRows is how many rows of history stand in memory before they are
	// written in user order, about 130 bytes each; there may be three times as
	// many for a moment. Default 262 144.
	RecentRows int
	// Logger hears of failures of background work. Default: nobody.
	Logger *slog.Logger
	// AllowMoved opens the database although MarkMoved has marked it.
	AllowMoved bool

	packRows  int // rows in a pack
	stepRows  int // rows written under one hold of the writer lock
	fanIn     int // runs of a level that become one of the next
	markParts int // size of the marks, see marks.go
}

func (o Options) withDefaults() Options {
	orInt := func(v *int, def int) {
		if *v <= 0 {
			*v = def
		}
	}
	if o.Synchronous == "" {
		o.Synchronous = "FULL"
	}
	if o.BusyTimeout <= 0 {
		o.BusyTimeout = 5 * time.Second
	}
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	orInt(&o.Readers, 4)
	orInt(&o.CacheBytes, 16<<20)
	orInt(&o.RecentRows, 1<<18)
	orInt(&o.packRows, 512)
	orInt(&o.stepRows, 8192)
	orInt(&o.fanIn, 8)
	orInt(&o.markParts, markParts)
	return o
}

// Opened is what Open found.
type Opened struct {
	File  string // the whole path
	Users int    // how many there were
	New   bool   // whether the file was made
}

// DB is a store in one SQLite file.
type DB struct {
	*relational
	*schedule

	path   string
	opened Opened
	o      Options
	owner  *owner
	read   *sql.DB
	poll   *sql.DB // reads of the change log and pings, which a wave of logins must not delay
	write  *sql.DB // the pool of conn alone

	logins chan struct{} // a place for each running read of a user's friends

	lock        chan struct{}  // holds one token while somebody writes
	conn        *sql.Conn      // all writing; under lock
	stmts       statements     // of conn; under lock
	synchronous string         // as conn has it; under lock
	closing     chan struct{}  // closed when Close begins
	outage      *outage.Switch // of tests; may be nil
	failed      atomic.Pointer[failure]
	once        sync.Once

	cards       atomic.Pointer[cardCache]
	history     history
	damageLog   rate.Sometimes
	keeper      keeper
	eraser      eraser
	checkpoints checkpointer
	cancel      context.CancelFunc // ends the goroutines
}

var _ store.Database = (*DB)(nil)

// Open opens the database at path, which may be written "sqlite:PATH", and
// creates it if there is none (its folder must exist). What a crash left undone is
// finished, erases in the background. Errors wrap ErrLocked, ErrNotDB, ErrDamaged, ErrNewer, ErrFull or ErrAccess
// where that is the matter.
func Open(ctx context.Context, path string, o Options) (*DB, error) {
	o = o.withDefaults()
	if o.Synchronous != "FULL" && o.Synchronous != "NORMAL" {
		return nil, fmt.Errorf("open store: synchronous must be FULL or NORMAL, not %q", o.Synchronous)
	}
	path = strings.TrimPrefix(path, "sqlite:")
	if path == "" || strings.Contains(path, ":memory:") {
		return nil, errors.New("open store: name a file, as in sqlite:kith.db")
	}
	path, err := filepath.Abs(path)
	if err != nil {
		return nil, fmt.Errorf("open store: %w", err)
	}
	db := &DB{
		path: path, o: o, damageLog: rate.Sometimes{Interval: time.Minute}, logins: make(chan struct{}, max(1, o.Readers-1)),
		lock: make(chan struct{}, 1), closing: make(chan struct{}), stmts: statements{}, outage: outage.From(ctx),
	}
	db.cards.Store(new(cardCache))
	db.relational = sqlstore.New(backend{db}, dialect)
	db.schedule = job.NewSchedule(func(ctx context.Context) (job.Deadlines, error) { return sqlstore.ReadDeadlines(ctx, backend{db}) })
	background, cancel := context.WithCancel(context.Background())
	db.cancel = cancel
	if err := db.open(ctx, background); err != nil {
		_ = db.release()
		return nil, opening(path, err)
	}
	// No other process reads the log, which may be large after an import or name an erased user.
	// After a failure, such as a full disk, a node trims it later.
	_ = sqlstore.TrimLog(ctx, db.relational, 0)
	if db.history.disabled == nil {
		db.keeper.start(background, db)
		db.eraser.start(background, db)
	}
	return db, nil
}

// Opened says what Open found.
func (db *DB) Opened() Opened { return db.opened }

func (db *DB) open(ctx, background context.Context) (err error) {
	if _, err := create(db.path + "-owner"); err != nil {
		return err
	}
	if db.owner, err = own(ctx, db.path, min(db.o.BusyTimeout, 2*time.Second)); err != nil {
		return err
	}
	// A move writes its marker while it owns the database, so an earlier check could miss it.
	if !db.o.AllowMoved {
		if err := CheckNotMoved(db.path); err != nil {
			return err
		}
	}
	// Only now may the file be touched: closing a file ends all POSIX locks that
	// this process has on it, also those of another DB.
	if db.opened.New, err = create(db.path); err != nil {
		return err
	}
	if err := checkHeader(db.path); err != nil {
		return err
	}
	if err := narrow(db.path); err != nil {
		db.o.Logger.Warn("store: other users of this machine can read the database; chmod 600 its files", "err", err)
	}
	if db.write, db.read, err = connect(ctx, db.path, db.o); err != nil {
		return err
	}
	db.poll = readers(db.write, db.path, db.o, pollers)
	if err := migrate(ctx, db.write, db.o); err != nil {
		return err
	}
	if db.conn, err = db.write.Conn(ctx); err != nil {
		return err
	}
	db.synchronous = db.o.Synchronous
	if err := db.checkSchema(ctx); err != nil {
		return err
	}
	if err := db.checkpoints.start(background, db); err != nil {
		return err
	}
	if err := db.loadUsers(ctx, &db.history.users, "SELECT id FROM user ORDER BY id"); err != nil {
		return err
	}
	if err := db.openHistory(ctx); err != nil {
		return fmt.Errorf("load history: %w", err)
	}
	db.opened.File, db.opened.Users = db.path, db.history.users.count()
	return nil
}

// Close ends background work and closes the file. What Append acknowledged is
// safe with or without it.
func (db *DB) Close() error {
	var err error
	db.once.Do(func() {
		close(db.closing)
		db.cancel()
		db.keeper.done.Wait()
		db.eraser.done.Wait()
		db.lock <- struct{}{} // kept: nobody writes any more
		_, _ = db.conn.ExecContext(context.Background(), "PRAGMA wal_checkpoint(TRUNCATE)")
		err = db.release()
	})
	return err
}

func (db *DB) release() error {
	db.cancel()
	db.keeper.done.Wait()
	db.eraser.done.Wait()
	db.checkpoints.done.Wait()
	var errs []error
	if db.conn != nil {
		db.stmts.trim(0) // they would keep the file open
		errs = append(errs, db.conn.Close())
	}
	for _, pool := range []*sql.DB{db.read, db.poll, db.checkpoints.conn, db.write} {
		if pool != nil {
			errs = append(errs, pool.Close())
		}
	}
	if db.owner != nil {
		db.owner.release()
	}
	return errors.Join(errs...)
}

// Ping implements store.Store. It reads from the file after a commit, and otherwise twice a minute.
// It fails for a while after the disk has refused a commit.
func (db *DB) Ping(ctx context.Context) error {
	if db.isClosing() {
		return mapped(ctx, errClosed)
	}
	if f := db.failed.Load(); f != nil && time.Since(f.at) < failedFor {
		return fmt.Errorf("%w: %w", ErrNoWrites, f.err)
	}
	_, _, err := job.Current(ctx, db.schedule)
	if err != nil { // damage to the table of one job must not stop the node
		err = db.poll.QueryRowContext(ctx, "SELECT count(*) FROM counter").Scan(new(int))
	}
	return mapped(ctx, err)
}

// isClosing is also true during a simulated outage.
func (db *DB) isClosing() bool {
	select {
	case <-db.closing:
		return true
	default:
		return db.outage.On()
	}
}
