package sqlite

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	driver "modernc.org/sqlite"
)

// SQLite appends commits to a log of its own, the WAL, and must copy them into
// the file now and then. Left to itself it does so within a commit, which then
// waits for tens of milliseconds. Here a goroutine copies beside the commits, on
// its own connection. Only when the WAL has grown long all the same, because
// there never was a pause in which it could begin again, commits are held up
// while the rest is copied.
const (
	checkpointPages = 16 << 20 / pageSize
	restartPages    = 128 << 20 / pageSize
	catchUpRounds   = 16
)

// checkpointer is that goroutine.
type checkpointer struct {
	conn  *sql.DB
	pages atomic.Int64 // written since the last checkpoint
	woken chan struct{}
	done  sync.WaitGroup

	bulk    chan struct{} // a lock that bulk writes take before the writer lock
	hadBulk atomic.Bool   // one has run since catchUp
}

func (c *checkpointer) start(ctx context.Context, db *DB) error {
	conn, err := sql.Open("sqlite", dsn(db.path, db.o, true))
	if err != nil {
		return err
	}
	conn.SetMaxOpenConns(1)
	c.conn, c.woken, c.bulk = conn, make(chan struct{}, 1), make(chan struct{}, 1)
	c.done.Go(func() {
		for {
			select {
			case <-c.woken:
			case <-ctx.Done():
				return
			}
			if err := db.checkpoint(ctx); err != nil && ctx.Err() == nil {
				db.o.Logger.Error("store: checkpoint failed; trying again", "err", err)
				select {
				case <-time.After(keeperPause):
				case <-ctx.Done():
				}
			}
		}
	})
	return nil
}

// wrote counts the pages that the last commit wrote. The caller holds the
// writer lock.
func (db *DB) wrote() {
	var pages int
	if err := db.conn.Raw(func(c any) (err error) {
		pages, _, err = c.(driver.DBStatus).Status(driver.DBStatusCacheWrite, true)
		return err
	}); err != nil {
		pages = checkpointPages // not known: look at once
	}
	if db.checkpoints.pages.Add(int64(pages)) < checkpointPages {
		return
	}
	select {
	case db.checkpoints.woken <- struct{}{}:
	default:
	}
}

func (db *DB) checkpoint(ctx context.Context) error {
	db.checkpoints.pages.Store(0)
	length, err := db.checkpoints.copyBeside(ctx)
	if err != nil {
		return err
	}
	if length < restartPages {
		return db.checkpoints.catchUp(ctx)
	}
	_, err = db.restartWAL(ctx, "RESTART")
	return err
}

// copyBeside copies the WAL without blocking commits, and returns its length in pages.
func (c *checkpointer) copyBeside(ctx context.Context) (length int, err error) {
	var busy, copied int
	err = c.conn.QueryRowContext(ctx, "PRAGMA wal_checkpoint(PASSIVE)").Scan(&busy, &length, &copied)
	return length, err
}

// holdBulk excludes writes with sqlstore.Write.Bulk until release is called.
func (c *checkpointer) holdBulk(ctx context.Context) (release func(), err error) {
	select {
	case c.bulk <- struct{}{}:
		return func() { <-c.bulk }, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// catchUp pauses bulk writes, if there are any, until a copy has had no commit beside it. SQLite
// syncs the file only after such a copy. Without the pause, all of restartPages would be synced
// at once, which stalls every commit on that disk for a quarter of a second.
func (c *checkpointer) catchUp(ctx context.Context) error {
	if !c.hadBulk.Swap(false) {
		return nil
	}
	release, err := c.holdBulk(ctx)
	if err != nil {
		return err
	}
	defer release()
	previous := 0
	for range catchUpRounds {
		length, err := c.copyBeside(ctx)
		if err != nil || length <= previous { // a shorter WAL has begun again
			return err
		}
		previous = length
	}
	return nil
}

// restartWAL copies all of the WAL into the file, so that the next commit begins
// it anew; TRUNCATE also empties it. While a query is running it may not be able
// to: then done is false.
func (db *DB) restartWAL(ctx context.Context, how string) (done bool, err error) {
	if err := db.checkpoints.catchUp(ctx); err != nil {
		return false, mapped(ctx, err)
	}
	if err := db.acquire(ctx); err != nil {
		return false, err
	}
	defer db.unlock()
	patience := func(ms int64) error {
		_, err := db.conn.ExecContext(context.WithoutCancel(ctx), fmt.Sprintf("PRAGMA busy_timeout = %d", ms))
		return err
	}
	if err := patience(20); err != nil {
		return false, mapped(ctx, err)
	}
	var busy, length, copied int
	err = db.conn.QueryRowContext(context.WithoutCancel(ctx), "PRAGMA wal_checkpoint("+how+")").Scan(&busy, &length, &copied)
	err = errors.Join(err, patience(db.o.BusyTimeout.Milliseconds()))
	return busy == 0 && err == nil, mapped(ctx, err)
}
