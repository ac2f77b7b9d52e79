package cli

import (
	"cmp"
	"context"
	"slices"
	"unique"

	"github.com/kith-nearby/kith/cmd/internal/trackfile"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

const (
	importCommit = 4000 // rows per commit, and per query of stored rows
	// importWindow rows are sorted together, in about 20 MB. A file in random order costs one
	// scan of the user's history per window.
	importWindow = 64 * importCommit
)

// historyAppender adds the rows that a user's history lacks. Append alone would store an
// export of that history a second time, because imported rows have a device of their own.
type historyAppender struct {
	history store.History
	user    presence.UserID
	pending []pendingRow
	added   int
	copies  int // rows that repeat another of their window
	undo    importUndo
}

// pendingRow is the part of a row that is stored.
type pendingRow struct {
	device unique.Handle[model.DeviceID]
	Fix    model.Fix
	index  int32 // in its window
	ranked bool  // the file has no seq for it; see trackfile.Rank
}

func (a *historyAppender) add(ctx context.Context, row trackfile.Row) error {
	_, ranked := trackfile.Rank(&row.Fix)
	a.pending = append(a.pending, pendingRow{unique.Make(row.Device), row.Fix, int32(len(a.pending)), ranked})
	if len(a.pending) < importWindow {
		return ctx.Err()
	}
	return a.flush(ctx)
}

func byTimeAndDevice(a, b pendingRow) int {
	return cmp.Or(cmp.Compare(a.Fix.TS, b.Fix.TS), cmp.Compare(a.device.Value(), b.device.Value()))
}

// identity tells apart the rows of one time and device.
func (r *pendingRow) identity() (seq uint64, at geo.Point) {
	if r.ranked {
		return 0, r.Fix.At
	}
	return r.Fix.Seq, geo.Point{}
}

func byIdentity(a, b pendingRow) int {
	if order := byTimeAndDevice(a, b); order != 0 {
		return order
	}
	seqA, atA := a.identity()
	seqB, atB := b.identity()
	return cmp.Or(cmp.Compare(seqA, seqB), cmp.Compare(atA.Lat, atB.Lat), cmp.Compare(atA.Lng, atB.Lng))
}

// distinct removes the copies from rows, and sorts the rest by time, device and place in the input.
func distinct(rows []pendingRow) []pendingRow {
	slices.SortFunc(rows, func(a, b pendingRow) int {
		// Of two copies of a point, the one with an accuracy is kept: NaN compares lowest.
		return cmp.Or(byIdentity(a, b), cmp.Compare(b.Fix.Accuracy, a.Fix.Accuracy))
	})
	kept := rows[:0]
	for _, row := range rows {
		last := len(kept) - 1
		if last >= 0 && byIdentity(kept[last], row) == 0 {
			kept[last].index = min(kept[last].index, row.index)
		} else {
			kept = append(kept, row)
		}
	}
	slices.SortFunc(kept, func(a, b pendingRow) int { return cmp.Or(byTimeAndDevice(a, b), cmp.Compare(a.index, b.index)) })
	return kept
}

// flush commits the pending rows.
func (a *historyAppender) flush(ctx context.Context) error {
	rows := distinct(a.pending)
	a.copies, a.pending = a.copies+len(a.pending)-len(rows), a.pending[:0]
	var full []trackfile.Row
	for some := range slices.Chunk(rows, importCommit) {
		full = full[:0]
		for _, row := range some {
			full = append(full, trackfile.Row{Device: row.device.Value(), Fix: row.Fix})
		}
		if err := a.commit(ctx, full); err != nil {
			return err
		}
	}
	return nil
}

func (a *historyAppender) commit(ctx context.Context, rows []trackfile.Row) error {
	stored, ranks, err := a.findStored(ctx, rows)
	if err != nil {
		return err
	}
	var batches []*model.Batch
	var last *model.Batch
	for i, row := range rows {
		if stored[i] {
			continue
		}
		ranks.assign(&row)
		if last == nil || last.Device != row.Device || last.LastSeq() >= row.Fix.Seq { // seq rises within a batch
			last = &model.Batch{User: a.user, Device: row.Device}
			batches = append(batches, last)
		}
		last.Fixes = append(last.Fixes, row.Fix)
		a.added++
		a.undo.add(row.Device, row.Fix.TS)
	}
	if len(batches) == 0 {
		return nil
	}
	return a.history.Append(ctx, batches)
}

// moment is a time of one device.
type moment struct {
	device model.DeviceID
	ts     presence.Millis
}

// nextRanks has the first free rank of the moments of one commit. A new row follows the stored
// ones, so that the order also holds across commits, windows and files.
type nextRanks map[moment]uint64

func (n nextRanks) note(device model.DeviceID, stored *model.Fix) {
	rank, ranked := trackfile.Rank(stored)
	if ranked {
		m := moment{device, stored.TS}
		n[m] = max(n[m], rank+1)
	}
}

// assign keeps a higher rank, which a row of Kith's own export may have.
func (n nextRanks) assign(row *trackfile.Row) {
	rank, ranked := trackfile.Rank(&row.Fix)
	if ranked {
		trackfile.SetRank(&row.Fix, max(rank, n[moment{row.Device, row.Fix.TS}]))
		n.note(row.Device, &row.Fix)
	}
}

// findStored reports which of rows, which are in time order, the history has, and which ranks are
// free. It skips the history between two rows when a page ends there.
func (a *historyAppender) findStored(ctx context.Context, rows []trackfile.Row) ([]bool, nextRanks, error) {
	stored, ranks := make([]bool, len(rows)), nextRanks{}
	q := store.HistoryQuery{User: a.user, Limit: importCommit}
	for next := 0; next < len(rows); {
		if q.Cursor == "" {
			q.From, q.To = rows[next].Fix.TS, rows[len(rows)-1].Fix.TS+1
		}
		page, err := a.history.Query(ctx, q)
		if err != nil {
			return nil, nil, err
		}
		for _, have := range page.Rows {
			for next < len(rows) && rows[next].Fix.TS < have.Fix.TS {
				next++
			}
			for i := next; i < len(rows) && rows[i].Fix.TS == have.Fix.TS; i++ {
				stored[i] = stored[i] || rows[i].Repeats(have.Device, &have.Fix)
				if rows[i].Device == have.Device {
					ranks.note(have.Device, &have.Fix)
				}
			}
		}
		if q.Cursor = page.Next; q.Cursor == "" {
			break
		}
		if n := len(page.Rows); n > 0 && next < len(rows) && page.Rows[n-1].Fix.TS < rows[next].Fix.TS {
			q.Cursor = ""
		}
	}
	return stored, ranks, nil
}
