package sqlite

import (
	"context"
	"database/sql"
	"slices"
	"time"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store/internal/sqlstore"
	"github.com/kith-nearby/kith/presence"
)

// DeleteHistory implements store.HistoryDeleter. It works in steps, with commits between
// them, and every step keeps the invariants, so a crash needs no recovery. The log comes
// first because rows move only from the log to runs. Marks remain valid upper bounds.
func (db *DB) DeleteHistory(ctx context.Context, user presence.UserID, from, to presence.Millis) error {
	return db.deleteRange(ctx, deletedRange{user: user, from: from, to: to})
}

// DeleteDeviceHistory implements store.DeviceHistoryDeleter.
func (db *DB) DeleteDeviceHistory(ctx context.Context, user presence.UserID, device model.DeviceID, from, to presence.Millis) error {
	return db.deleteRange(ctx, deletedRange{user: user, device: &device, from: from, to: to})
}

// deleteRange records the deletion last, so that no backup has both the record and the rows.
func (db *DB) deleteRange(ctx context.Context, r deletedRange) error {
	if err := db.deleteRows(ctx, &deletion{db: db, deletedRange: r}); err != nil || r.from >= r.to {
		return err
	}
	return db.change(ctx, func(ctx context.Context, tx *sql.Tx) error {
		var latest int64
		if err := tx.QueryRowContext(ctx, "SELECT coalesce(max(made), 0) FROM deleted_range WHERE user = ?", int64(r.user)).Scan(&latest); err != nil {
			return err
		}
		return r.record(ctx, tx, max(latest+1, time.Now().UnixMilli()))
	})
}

func (db *DB) deleteRows(ctx context.Context, d *deletion) error {
	defer func() {
		if d.found { // the WAL holds the former pages until the eraser truncates it
			db.eraser.traces.Add(1)
			db.eraser.woken.Notify()
		}
	}()
	if d.from >= d.to {
		return nil
	}
	for _, step := range [...]func(context.Context) (bool, error){d.stepLog, d.stepRuns} {
		for more := true; more; {
			var err error
			if more, err = step(ctx); err != nil {
				return err
			}
		}
	}
	return db.dropEmptyRuns(ctx)
}

// deletion is the progress of one DeleteHistory.
type deletion struct {
	db           *DB
	deletedRange // stepRuns advances from
	found        bool

	entry     int64 // log entries up to this one are done
	lastEntry int64 // the last one that can hold rows to delete; 0 = not yet known
}

// picker selects the user's rows from d.from to end. It adds the keys of displaced rows to
// keys, unless keys is nil.
func (d *deletion) picker(end presence.Millis, keys *[]key) func(*row) bool {
	return func(r *row) bool {
		if r.user != d.user || r.fix.TS < d.from || r.fix.TS >= end || d.device != nil && r.device != *d.device {
			return false
		}
		if d.found = true; keys != nil && r.displaced() {
			*keys = append(*keys, r.key())
		}
		return true
	}
}

// stepLog strips some log entries. It waits for a flush to end, which has a copy of their rows.
func (d *deletion) stepLog(ctx context.Context) (more bool, err error) {
	db, h := d.db, &d.db.history
	if err := db.acquireWhen(ctx, func() bool { return h.freezing == nil }); err != nil {
		return false, err
	}
	defer db.unlock()
	if err := db.settle(ctx); err != nil {
		return false, mapped(ctx, err)
	}
	var lost, displaced []key
	if err := db.commit(ctx, func(ctx context.Context, tx *sql.Tx) error {
		floor, err := logFloor(ctx, tx)
		if err != nil {
			return err
		}
		if d.lastEntry == 0 {
			d.lastEntry = floor
			if len(h.active.of(nil, since(d.user, d.from), since(d.user, d.to), 1)) > 0 {
				d.lastEntry = h.nextLog - 1
			}
		}
		entries, err := bodies(ctx, tx, "SELECT id, body FROM log WHERE id > ?1 AND id <= ("+lastEntry+") AND min_ts <= ?5 ORDER BY id",
			d.entry, d.lastEntry, stepEntries, db.o.stepRows, int64(d.to)-1)
		if more = len(entries) > 0; err != nil || !more {
			return err
		}
		d.entry = entries[len(entries)-1].id
		// Entries up to the floor are obsolete copies that the keeper has yet to delete.
		obsolete := 0
		for obsolete < len(entries) && entries[obsolete].id <= floor {
			obsolete++
		}
		if _, err := db.stripEntries(ctx, tx, entries[:obsolete], d.picker(d.to, nil)); err != nil {
			return err
		}
		if lost, err = db.stripEntries(ctx, tx, entries[obsolete:], d.picker(d.to, &displaced)); err != nil {
			return err
		}
		return deleteDisplaced(ctx, tx, displaced)
	}); err != nil {
		return false, err
	}
	h.forgetRows(lost)
	return more, nil
}

// stepRuns strips the next part of the range from all runs in one transaction. A merge thus
// loses a row in its source and in its copy at once, and can continue; restarting merges, as
// Prune does, would let users keep a long merge from ever finishing.
func (d *deletion) stepRuns(ctx context.Context) (more bool, err error) {
	var end presence.Millis
	if err := d.db.change(ctx, func(ctx context.Context, tx *sql.Tx) error {
		runs, err := d.runs(ctx, tx)
		if err != nil {
			return err
		}
		if end, err = d.stepEnd(ctx, tx, runs); err != nil {
			return err
		}
		var displaced []key
		for id, state := range runs {
			packs, err := d.packs(ctx, tx, id, end)
			if err != nil {
				return err
			}
			out := d.picker(end, nil)
			if state == live {
				out = d.picker(end, &displaced)
			}
			if _, err := d.db.stripPacks(ctx, tx, packs, out); err != nil {
				return err
			}
		}
		return deleteDisplaced(ctx, tx, displaced)
	}); err != nil {
		return false, err
	}
	d.from = end
	return end < d.to, nil
}

// runs lists all runs except that of a flush. After stepLog, a flush has only rows that were
// appended during the deletion, and these are still in the log.
func (d *deletion) runs(ctx context.Context, tx *sql.Tx) (map[int64]runState, error) {
	runs := map[int64]runState{}
	err := sqlstore.ScanMap(ctx, tx, runs, "SELECT id, state FROM run")
	if flush := d.db.keeper.flush; flush != nil {
		delete(runs, flush.run.id)
	}
	return runs, err
}

// stepEnd returns the time before which about sweepPacks of the user's packs end.
func (d *deletion) stepEnd(ctx context.Context, tx *sql.Tx, runs map[int64]runState) (presence.Millis, error) {
	var ends []presence.Millis
	for id := range runs {
		some, err := sqlstore.ScanColumn[presence.Millis](ctx, tx,
			"SELECT last_ts FROM pack WHERE run = ? AND last_user = ? AND last_ts >= ? AND last_ts < ? ORDER BY last_ts LIMIT ?",
			id, int64(d.user), int64(d.from), int64(d.to), sweepPacks)
		if err != nil {
			return 0, err
		}
		ends = append(ends, some...)
	}
	if len(ends) < sweepPacks {
		return d.to, nil
	}
	slices.Sort(ends)
	return ends[sweepPacks-1] + 1, nil
}

// packs returns the packs of a run that end between d.from and end, and the next pack if it
// can begin there.
func (d *deletion) packs(ctx context.Context, tx *sql.Tx, run int64, end presence.Millis) ([]body, error) {
	return bodies(ctx, tx, `SELECT id, body FROM pack WHERE run = ?1 AND last_user = ?2 AND last_ts >= ?3 AND last_ts < ?4
		UNION ALL SELECT id, body FROM pack WHERE first_user <= ?2 AND min_ts < ?4 AND max_ts >= ?3 AND id = (
			SELECT id FROM pack WHERE run = ?1 AND (last_user, last_ts) >= (?2, ?4)`+orderPack+`)`,
		run, int64(d.user), int64(d.from), int64(end))
}

// deleteDisplaced lets the rows with these keys be appended again.
func deleteDisplaced(ctx context.Context, tx *sql.Tx, keys []key) error {
	for _, k := range keys {
		if _, err := tx.ExecContext(ctx, "DELETE FROM displaced WHERE user = ? AND stamp = ? AND seq = ? AND device = ?",
			int64(k.user), int64(k.stamp), int64(k.seq), string(k.device)); err != nil {
			return err
		}
	}
	return nil
}
