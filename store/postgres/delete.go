package postgres

import (
	"context"
	"math"
	"time"

	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/store/internal/sqlstore"
)

const (
	deleteStep = 5000            // rows of history deleted by one statement
	eraseEvery = 5 * time.Second // how often to look for erasures that another process left unfinished
)

// deleteHistory deletes up to limit rows that where selects, in short transactions.
// It skips rows that another process is deleting.
func (db *DB) deleteHistory(ctx context.Context, where string, arg int64, limit int) (deleted int, err error) {
	err = db.write(ctx, db.pool, func(ctx context.Context, s *session) error {
		for n := int64(deleteStep); n == deleteStep && deleted < limit; deleted += int(n) {
			if err := s.autocommit(ctx, func() error {
				done, err := s.ExecContext(ctx, `DELETE FROM history WHERE ctid = ANY (ARRAY (
					SELECT ctid FROM history WHERE `+where+` LIMIT ?2 FOR UPDATE SKIP LOCKED))`, arg, min(limit-deleted, deleteStep))
				if err == nil {
					n, err = done.RowsAffected()
				}
				return err
			}); err != nil {
				return err
			}
		}
		return nil
	})
	return deleted, err
}

// Prune implements store.History.
func (db *DB) Prune(ctx context.Context, before presence.Millis, limit int) (int, error) {
	return db.deleteHistory(ctx, "ts < ?1 ORDER BY ts", int64(before), limit)
}

// EraseHistory implements store.Erasures. Any number of processes may run it at once.
func (db *DB) EraseHistory(ctx context.Context, id presence.UserID) error {
	for {
		if _, err := db.deleteHistory(ctx, "user = ?1 AND EXISTS (SELECT FROM erasing WHERE user = ?1)", int64(id), math.MaxInt); err != nil {
			return err
		}
		var left bool
		if err := (backend{db}).Write(ctx, sqlstore.Write{Lock: sqlstore.OneRow}, func(ctx context.Context, s sqlstore.Tx) error {
			if _, err := s.ExecContext(ctx, "DELETE FROM erasing WHERE user = ?1 AND NOT EXISTS (SELECT FROM history WHERE user = ?1)", id); err != nil {
				return err
			}
			return s.QueryRowContext(ctx, "SELECT EXISTS (SELECT FROM erasing WHERE user = ?)", id).Scan(&left)
		}); err != nil || !left {
			return err
		}
		select {
		case <-time.After(20 * time.Millisecond):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// eraseLoop finishes the erasures that no caller waits for (S6).
func (db *DB) eraseLoop() {
	for {
		var id presence.UserID
		err := db.use(db.life, db.pool, func(ctx context.Context, s *session) error {
			return s.QueryRowContext(ctx, "SELECT coalesce(min(user), 0) FROM erasing").Scan(&id)
		})
		if err == nil && id != 0 {
			if err = db.EraseHistory(db.life, id); err == nil {
				continue
			}
		}
		db.report("store: cannot delete the history of an erased user; retrying", err)
		select {
		case <-time.After(eraseEvery):
		case <-db.erased:
		case <-db.life.Done():
			return
		}
	}
}
