package leads

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
)

// history has the fixes of the device "tablet".
type history struct {
	store.Store
	fixes []model.Fix
}

func (h history) Query(_ context.Context, q store.HistoryQuery) (page store.HistoryPage, _ error) {
	for _, fix := range h.fixes {
		if fix.TS >= q.From && (q.To == 0 || fix.TS < q.To) {
			page.Rows = append(page.Rows, store.HistoryRow{Device: "tablet", Fix: fix})
		}
	}
	return page, nil
}

func TestLoad_FindsTheAnchorOfADeviceThatAStillHasRestarted(t *testing.T) {
	earlier, last := geo.Point{Lat: 1, Lng: 1}, geo.Point{Lat: 2, Lng: 2}
	anchor := func(accuracy float32) *model.Fix {
		db := history{fixes: []model.Fix{{At: earlier, TS: 1000, Accuracy: 10}, {At: last, TS: 2000, Accuracy: accuracy}}}
		var saved savedLeads
		devices := []model.LeadDevice{{ID: "phone"}, {ID: "tablet", AnchorTS: 5000, Sighting: model.DeviceSighting{TS: 2000, Vouched: 5000}}}
		require.NoError(t, save(t.Context(), &saved, []*model.Lead{{User: 1, Devices: devices}}))
		return Load(t.Context(), db, 1, saved.rows[0].State).Devices[1].Anchor
	}

	require.Equal(t, &model.Fix{At: last, TS: 5000, Accuracy: 10}, anchor(10))
	require.Nil(t, anchor(1500), "a coarse fix is no anchor, and the one before it may be withheld")
}

type savedLeads struct {
	store.Leads
	rows []store.Lead
}

func (s *savedLeads) SaveLeads(_ context.Context, rows []store.Lead) error {
	s.rows = rows
	return nil
}
