package holds

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// oneRow is a history with one fix.
type oneRow struct {
	row store.HistoryRow
	err error
}

func (h oneRow) Query(_ context.Context, q store.HistoryQuery) (page store.HistoryPage, err error) {
	if h.err == nil && h.row.Fix.TS >= q.From {
		page.Rows = append(page.Rows, h.row)
	}
	return page, h.err
}

// The tablet's fix is withheld, and the hold ends two minutes later. Only history has the next fix.
func TestAnSOSTakesNoWithheldFixThatWasReplacedAfterTheHold(t *testing.T) {
	for name, c := range map[string]struct {
		sender, later model.DeviceID
		after         time.Duration
		err           error
		taken         bool
	}{
		"by the sender":                     {sender: "tablet", later: "tablet", after: 3 * time.Minute},
		"and the sender has no fix":         {sender: "laptop", later: "phone", after: 3 * time.Minute},
		"by another device than the sender": {sender: "tablet", later: "phone", after: 3 * time.Minute, taken: true},
		"by a fix that is withheld too":     {sender: "tablet", later: "tablet", after: time.Minute, taken: true},
		"in a history that cannot be read":  {sender: "tablet", later: "tablet", after: 3 * time.Minute, err: ports.ErrUnavailable, taken: true},
	} {
		table, now := newTable()
		require.ErrorIs(t, table.begin(t.Context(), 1, "a").end(t.Context(), true, ports.ErrUnavailable), ports.ErrHeld)
		require.False(t, report(table, "tablet"))
		next := model.Fix{At: geo.Point{Lat: 2, Lng: 2}, TS: table.now() + presence.Millis(c.after.Milliseconds())}
		*now = now.Add(2 * time.Minute)
		require.NoError(t, table.begin(t.Context(), 1, "a").end(t.Context(), true, nil))
		*now = now.Add(2 * time.Minute)

		fixes := table.current(t.Context(), oneRow{store.HistoryRow{Device: c.later, Fix: next}, c.err}, 1, c.sender)
		require.Equal(t, c.taken, len(fixes) == 1, name)
	}
}
