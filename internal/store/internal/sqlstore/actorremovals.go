package sqlstore

import (
	"context"
	"database/sql"

	"github.com/kith-nearby/kith/internal/actor/durable"
	"github.com/kith-nearby/kith/internal/domain/storedactor"
)

// Deleting a row fences the copies that know of it. A copy that has found no row is fenced only
// by the row of another, so the deletion would let it save again, under a lower tenure. A removal
// therefore leaves a tenure in durable_removal, which a copy without a row must exceed.

const (
	// removalSlots bounds the rows of a kind in durable_removal. A removal also fences the rare
	// other actor of its slot that is running without a row, which then loads again.
	removalSlots = 1 << 16
	allSlots     = -1

	maxRemoved = maxDurableWeight / opWeight // rows in one transaction
)

func slotOf(key string) int64 { return int64(durable.Number(key) % removalSlots) }

// readRemovals gives each step without a row the tenure of its last removal, which a Load exceeds.
func (db *DB) readRemovals(ctx context.Context, tx Tx, steps []*durableStep) error {
	var slots batch
	for i, s := range steps {
		if s.id == 0 {
			slots.add(i, s.Kind, slotOf(s.Key), allSlots)
		}
	}
	if len(slots) == 0 {
		return nil
	}
	return ScanAll(ctx, tx, func(rows *sql.Rows) error {
		var n int
		var tenure uint64
		err := rows.Scan(&n, &tenure)
		steps[n].tenure = tenure
		return err
	}, db.withBatch("n", "kind TEXT", "own", "every")+
		"SELECT n, (SELECT coalesce(max(tenure), 0) FROM durable_removal r WHERE r.kind = b.kind AND r.slot IN (b.own, b.every)) FROM batch b", slots.json())
}

// precedesRemoval reports whether a copy without a row has loaded before a removal.
func (s *durableStep) precedesRemoval() bool { return s.tenure != 0 && s.Tenure <= s.tenure }

// RemoveDurable deletes an actor's row, if it has one, and fences all of its copies.
func (db *DB) RemoveDurable(ctx context.Context, kind, key string) (storedactor.Removal, error) {
	return db.removeDurable(ctx, kind, slotOf(key), "SELECT "+removedColumns+" FROM durable_actor WHERE kind = ?1 AND key = ?2", kind, key)
}

// RemoveDurableKind deletes the first rows of a kind whose keys are greater than after, as many as
// suit one transaction. It fences their copies, and all copies of the kind that have no row.
func (db *DB) RemoveDurableKind(ctx context.Context, kind, after string) (storedactor.Removal, error) {
	return db.removeDurable(ctx, kind, allSlots, pageOfKind(removedColumns), kind, after, maxRemoved+1)
}

const removedColumns = "id, kind, key, tenure, length(state), listed"

// removeDurable deletes the first rows of a query.
func (db *DB) removeDurable(ctx context.Context, kind string, slot int64, query string, args ...any) (r storedactor.Removal, err error) {
	// The lock excludes ApplyDurable on all nodes. With an owner, it does not exclude hides and blocks.
	w := Write{Lock: Everything, Owners: ofUsers().andName(kind).owners, Bulk: true}
	err = db.backend.Write(ctx, w, func(ctx context.Context, tx Tx) error {
		steps, err := ScanRows(ctx, tx, func(s **durableStep) []any {
			*s = &durableStep{Op: &durable.Op{Action: durable.Delete}}
			return []any{&(*s).id, &(*s).Kind, &(*s).Key, &(*s).tenure, &(*s).size, &(*s).listed}
		}, query, args...)
		if err != nil {
			return err
		}
		removed := oneTransaction(steps)
		r = storedactor.Removal{Count: len(removed)}
		if len(removed) < len(steps) {
			r.Next = &storedactor.Cursor{Key: removed[len(removed)-1].Key}
		}
		if r.Tenure, err = db.removalTenure(ctx, tx, kind, removed); err != nil {
			return err
		}
		var ids batch
		for _, s := range removed {
			ids.add(s.id)
		}
		writes := loggedTx{Tx: tx}
		writes.later(db.withBatch("id")+"DELETE FROM durable_actor WHERE id "+db.inBatch(), ids.json())
		if slot == allSlots {
			writes.later("DELETE FROM durable_removal WHERE kind = ?", kind)
		}
		writes.later(`INSERT INTO durable_removal (kind, slot, tenure) VALUES (?, ?, ?)
			ON CONFLICT (kind, slot) DO UPDATE SET tenure = excluded.tenure`, kind, slot, int64(r.Tenure))
		return writes.flush(ctx)
	})
	return r, err
}

// removalTenure returns a tenure that no copy of the removed actors exceeds. The next of the
// sequence is not enough if the sequence was copied without its value: loads then count on from
// the tenure of a row, or from that of an earlier removal.
func (db *DB) removalTenure(ctx context.Context, tx Tx, kind string, removed []*durableStep) (uint64, error) {
	next, err := db.nextTenures(ctx, tx, 1)
	if err != nil {
		return 0, err
	}
	var earlier uint64
	err = tx.QueryRowContext(ctx, "SELECT coalesce(max(tenure), 0) FROM durable_removal WHERE kind = ?", kind).Scan(&earlier)
	tenure := max(next[0], earlier+1)
	for _, s := range removed {
		tenure = max(tenure, s.tenure)
	}
	return tenure, err
}
