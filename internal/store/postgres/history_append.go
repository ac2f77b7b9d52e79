package postgres

import (
	"context"
	"fmt"
	"slices"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store/internal/sqlstore"
	"github.com/kith-nearby/kith/presence"
)

// Append implements store.History. It does not look users up, so it keeps the rows of an
// id that has not been given out yet.
func (db *DB) Append(ctx context.Context, batches []*model.Batch) (err error) {
	h := db.history
	buffers, ok := h.buffers.Get().(*appendBuffers)
	if !ok {
		buffers = &appendBuffers{}
	}
	defer func() {
		if err == nil { // after a failure the driver may still be reading them
			h.buffers.Put(buffers)
		}
	}()
	rows := rowsOf(batches, buffers.rows[:0])
	buffers.rows = rows
	if displaced := displacedOf(rows); len(displaced) > 0 {
		stored, err := h.findStored(ctx, displaced)
		if err != nil {
			return err
		}
		rows = stored.remove(rows)
	}
	return h.server.write(ctx, h.server.appendPool, transact(func(t *tx) error { return h.appendFresh(t, rows, &buffers.packs) }, durableCommit...))
}

// appendBuffers is the memory that one Append leaves to the next.
type appendBuffers struct {
	rows  []row
	packs packs
}

// rowsOf fills rows with the first copy of each valid fix, in the order of history.
func rowsOf(batches []*model.Batch, rows []row) []row {
	for _, b := range batches {
		device := model.DeviceID(sqlstore.CleanText(string(b.Device)))
		for i := range b.Fixes {
			if f := &b.Fixes[i]; f.At.Valid() && b.User != 0 && b.User <= presence.MaxUserID {
				rows = append(rows, row{User: b.User, Device: device, Fix: *f})
			}
		}
	}
	if slices.ContainsFunc(rows, isDisplaced) {
		seen := make(identities, len(rows))
		rows = slices.DeleteFunc(rows, func(r row) bool {
			id := identityOf(&r)
			again := seen[id]
			seen[id] = true
			return again
		})
	}
	return ordered(rows)
}

// appendFresh stores rows without looking for earlier copies. Queries and packing drop those.
func (h *history) appendFresh(t *tx, rows []row, p *packs) error {
	users := make([]int64, len(rows))
	for i := range rows {
		users[i] = int64(rows[i].User)
	}
	var part int32
	var revision int64
	var erased []int64
	t.exec(h.server.lockSQL(shared, appendKey))
	// The subquery hides the array from the planner, which would otherwise plan each call.
	t.scan(`SELECT open_part, nextval('history_revision'),
		ARRAY(SELECT "user" FROM history_erased WHERE "user" = ANY ((SELECT $1::bigint[])::bigint[])) FROM history_state`,
		args{slices.Compact(users)}, &part, &revision, &erased)
	if err := t.flush(); err != nil {
		return err
	}
	if len(erased) > 0 {
		rows = slices.DeleteFunc(rows, func(r row) bool { return slices.Contains(erased, int64(r.User)) })
	}
	if displaced := displacedOf(rows); len(displaced) > 0 {
		first := t.noteDisplaced(displaced)
		if err := t.flush(); err != nil {
			return err
		}
		rows = slices.DeleteFunc(rows, func(r row) bool { return isDisplaced(r) && !first[identityOf(&r)] })
	}
	if len(rows) == 0 {
		return nil
	}
	p.data = p.data[:0]
	p.add(rows, revision, inPart(part))
	return t.copy(freshTable(part), p, "COMMIT") // a commit that has written waits for the standby
}

func freshTable(part int32) string { return fmt.Sprint("history_fresh_", part) }

// noteDisplaced records the identities of displaced rows. The result has those that are new.
// A recorded identity hides every copy that is not displaced.
func (t *tx) noteDisplaced(rows []row) identities {
	// Two nodes may insert the same resent fixes. A common order avoids deadlocks.
	slices.SortFunc(rows, compareIdentities)
	added := identities{}
	added.collect(t, `INSERT INTO history_displaced ("user", stamp, seq, device, ts)
		SELECT * FROM unnest($1::bigint[], $2::bigint[], $3::bigint[], $4::text[], $5::bigint[])
		ON CONFLICT DO NOTHING RETURNING "user", stamp, seq, device`, identityColumns(rows)...)
	return added
}

// findStored returns those displaced rows that are stored at their stamp.
// A device's clock is ahead when the stamp is in the future, so this does not reach the
// archive unless an append has been delayed beyond the end of that day.
func (h *history) findStored(ctx context.Context, displaced []row) (identities, error) {
	wanted, stored := identities{}, identities{}
	for i := range displaced {
		wanted[identityOf(&displaced[i])] = true
	}
	note := func(r *row) {
		if id := identityOf(r); wanted[id] {
			stored[id] = true
		}
	}
	if phase(h.phase.Load()) != converted {
		if err := h.awaitConversion(ctx); err != nil {
			return nil, err
		}
	}
	var archived []span
	err := h.server.use(ctx, h.server.appendPool, transact(planned(func(t *tx) error {
		var e expiry
		var a span
		s := spansOf(displaced, (*model.Fix).Stamp)
		t.readExpiry(&e)
		t.eachRow(freshInSpans, s.args(), &e, note)
		t.eachPacked(&s, &e, note)
		t.each(`SELECT s.id, s.first, s.last`+fromSpans+`(SELECT FROM history_bucket
			WHERE bucket = s.id / 4096 AND day = s.day AND get_bit(users, s.id % 4096) = 1 OFFSET 0) b`, s.args(),
			args{(*uint64)(&a.user), (*int64)(&a.first), (*int64)(&a.last)}, func() error {
				archived = append(archived, a)
				return nil
			})
		return nil
	}), "COMMIT"))
	for _, s := range archived {
		if err == nil {
			err = h.scan(ctx, s, h.step, func(r *row) bool {
				note(r)
				return true
			})
		}
	}
	return stored, err
}
