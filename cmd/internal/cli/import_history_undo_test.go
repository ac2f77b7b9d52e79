package cli

import (
	"context"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// fixedHistory answers each query with the next of its rows.
type fixedHistory struct {
	store.History
	rows []store.HistoryRow
}

func (h *fixedHistory) Query(context.Context, store.HistoryQuery) (page store.HistoryPage, err error) {
	n := min(len(h.rows), 7)
	if page.Rows, h.rows = h.rows[:n], h.rows[n:]; len(h.rows) > 0 {
		page.Next = "more"
	}
	return page, nil
}

func TestImportUndo_SparesEarlierFixesWithinAnyLimit(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		rows := rapid.SliceOfN(rapid.Custom(func(t *rapid.T) store.HistoryRow {
			device := rapid.SampledFrom([]model.DeviceID{"import", "import:a"}).Draw(t, "device")
			return store.HistoryRow{Device: device, Fix: model.Fix{TS: presence.Millis(rapid.IntRange(1, 500).Draw(t, "time"))}}
		}), 0, 300)
		earlier, added, limit := rows.Draw(t, "earlier"), rows.Draw(t, "added"), rapid.IntRange(1, 300).Draw(t, "limit")
		slices.SortFunc(earlier, func(a, b store.HistoryRow) int { return int(a.Fix.TS - b.Fix.TS) })

		var u importUndo
		require.NoError(t, u.readEarlier(t.Context(), &fixedHistory{rows: earlier}, 1, period{1, 500}, limit))
		require.LessOrEqual(t, len(u.earlier["import"])+len(u.earlier["import:a"]), max(limit, 2))
		for _, row := range added {
			u.add(row.Device, row.Fix.TS)
		}
		deleted := func(row store.HistoryRow) bool {
			for gap, p := range u.calls {
				if gap.device == row.Device && p.first <= row.Fix.TS && row.Fix.TS <= p.last {
					return true
				}
			}
			return false
		}
		require.False(t, slices.ContainsFunc(earlier, deleted))
		require.Len(t, slices.DeleteFunc(added, deleted), u.uncovered)
		require.LessOrEqual(t, len(u.calls), maxUndoCalls)
	})
}
