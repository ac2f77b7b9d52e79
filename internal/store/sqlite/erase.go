package sqlite

import (
	"context"
	"database/sql"
	"math"
	"slices"

	"github.com/kith-nearby/kith/internal/store/internal/sqlstore"
	"github.com/kith-nearby/kith/presence"
)

// removeHistory removes all rows of users who do not exist any more.
func (db *DB) removeHistory(ctx context.Context, users []presence.UserID) error {
	if err := db.eraseFromLog(ctx, func(r *row) bool { return slices.Contains(users, r.user) }); err != nil {
		return err
	}
	runs, err := db.allRuns(ctx)
	if err != nil {
		return err
	}
	for _, id := range users {
		for _, r := range runs {
			if err := db.eraseFromRun(ctx, id, r); err != nil {
				return err
			}
		}
		if err := db.forgetDisplaced(ctx, "user = ?", int64(id)); err != nil {
			return err
		}
	}
	if err := db.dropEmptyRuns(ctx); err != nil {
		return err
	}
	db.eraser.traces.Add(1)
	return db.change(ctx, func(ctx context.Context, tx *sql.Tx) error {
		for _, id := range users {
			db.history.displaced.remove(id)
			if _, err := tx.ExecContext(ctx, "DELETE FROM erasing WHERE user = ?", int64(id)); err != nil {
				return err
			}
		}
		return nil
	})
}

// eraseFromLog strips entries under the floor too: they may wait a while for
// the keeper.
func (db *DB) eraseFromLog(ctx context.Context, out func(r *row) bool) error {
	after, more := int64(0), true
	for more {
		if err := db.change(ctx, func(ctx context.Context, tx *sql.Tx) error {
			entries, err := bodies(ctx, tx, "SELECT id, body FROM log WHERE id > ?1 AND id <= ("+lastEntry+") ORDER BY id",
				after, math.MaxInt64, stepEntries, db.o.stepRows, math.MaxInt64)
			more = len(entries) > 0
			if err != nil || !more {
				return err
			}
			after = entries[len(entries)-1].id
			_, err = db.stripEntries(ctx, tx, entries, out)
			return err
		}); err != nil {
			return err
		}
	}
	return nil
}

// allRuns lists all runs, also those that queries do not see. Runs that begin
// later get no row of an erased user (Q5).
func (db *DB) allRuns(ctx context.Context) (ids []int64, err error) {
	ids, err = sqlstore.ScanColumn[int64](ctx, db.read, "SELECT id FROM run")
	return ids, mapped(ctx, err)
}

func (db *DB) eraseFromRun(ctx context.Context, id presence.UserID, run int64) error {
	for more := true; more; {
		if err := db.change(ctx, func(ctx context.Context, tx *sql.Tx) error {
			packs, err := bodies(ctx, tx, `SELECT id, body FROM (
				SELECT id, first_user, body FROM pack WHERE run = ? AND last_user >= ?
				ORDER BY last_user, last_ts, id LIMIT ?) WHERE first_user <= ?`, run, int64(id), sweepPacks, int64(id))
			if err != nil {
				return err
			}
			lost, err := db.stripPacks(ctx, tx, packs, func(r *row) bool { return r.user == id })
			// A pack may span the user without holding a row of theirs.
			more = lost > 0
			return err
		}); err != nil {
			return err
		}
	}
	return nil
}
