package cli

import (
	"cmp"
	"context"
	"slices"
	"unique"

	"github.com/kith-nearby/kith/cmd/internal/trackfile"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

const (
	importCommit = 4000 // rows per commit, and per query of stored rows
	// importWindow rows are sorted together, in about 16 MB. A file in random order costs one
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
}

func (a *historyAppender) add(ctx context.Context, row trackfile.Row) error {
	if a.pending = append(a.pending, pendingRow{unique.Make(row.Device), row.Fix}); len(a.pending) < importWindow {
		return ctx.Err()
	}
	return a.flush(ctx)
}

func byIdentity(a, b pendingRow) int {
	return cmp.Or(cmp.Compare(a.Fix.TS, b.Fix.TS), cmp.Compare(a.device.Value(), b.device.Value()), cmp.Compare(a.Fix.Seq, b.Fix.Seq))
}

// flush commits the pending rows.
func (a *historyAppender) flush(ctx context.Context) error {
	slices.SortFunc(a.pending, func(a, b pendingRow) int {
		// Of two copies of a point, the one with an accuracy is kept: NaN compares lowest.
		return cmp.Or(byIdentity(a, b), cmp.Compare(b.Fix.Accuracy, a.Fix.Accuracy))
	})
	rows := slices.CompactFunc(a.pending, func(a, b pendingRow) bool { return byIdentity(a, b) == 0 })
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
	stored, err := a.findStored(ctx, rows)
	if err != nil {
		return err
	}
	var batches []*model.Batch
	var last *model.Batch
	for i, row := range rows {
		if stored[i] {
			continue
		}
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

// findStored reports which of rows, which are in time order, the history has. It skips
// the history between two rows when a page ends there.
func (a *historyAppender) findStored(ctx context.Context, rows []trackfile.Row) ([]bool, error) {
	stored := make([]bool, len(rows))
	q := store.HistoryQuery{User: a.user, Limit: importCommit}
	for next := 0; next < len(rows); {
		if q.Cursor == "" {
			q.From, q.To = rows[next].Fix.TS, rows[len(rows)-1].Fix.TS+1
		}
		page, err := a.history.Query(ctx, q)
		if err != nil {
			return nil, err
		}
		for _, have := range page.Rows {
			for next < len(rows) && rows[next].Fix.TS < have.Fix.TS {
				next++
			}
			for i := next; i < len(rows) && rows[i].Fix.TS == have.Fix.TS; i++ {
				stored[i] = stored[i] || rows[i].Repeats(have.Device, &have.Fix)
			}
		}
		if q.Cursor = page.Next; q.Cursor == "" {
			break
		}
		if n := len(page.Rows); n > 0 && next < len(rows) && page.Rows[n-1].Fix.TS < rows[next].Fix.TS {
			q.Cursor = ""
		}
	}
	return stored, nil
}
