package sqlstore

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

func TestWhichCellOfAnSOSWinsATie(t *testing.T) {
	const tick = presence.Millis(1_800_000_000_000)
	home := geo.Point{Lat: 525_000_000, Lng: 134_000_000}
	away := geo.Offset(home, 6000, 0)
	observation := func(fix, cell geo.Point, taken presence.Millis) *model.Observation {
		return &model.Observation{
			Fix:  &presence.Position{At: fix, TS: tick + taken},
			Cell: &presence.Position{At: presence.AreaGrid.Snap(cell), TS: tick, Precision: presence.Area},
		}
	}
	for name, test := range map[string]struct {
		stored, next *model.Observation
	}{
		"that of the later fix":             {observation(home, home, 10_000), observation(away, away, 40_000)},
		"even if that fix was stored first": {observation(away, away, 40_000), observation(home, home, 10_000)},
		// The cell was stored while the fix was an unconfirmed jump.
		"that of the same fix, which a restart has dated earlier": {observation(away, home, 40_000), observation(away, away, 10_000)},
	} {
		row := sosRow{}.movedBy(test.stored).movedBy(test.next)
		require.True(t, decodeFix(row.cell, "").At == presence.AreaGrid.Snap(away), name)
	}
}

func TestTheCellOfAnSOSDoesNotDependOnWhoReadsHistoryFirst(t *testing.T) {
	const tick = presence.Millis(1_800_000_000_000)
	home := geo.Point{Lat: 525_000_000, Lng: 134_000_000}
	fromHistory := func(fix, cell geo.Point, accuracy float32) *model.Observation {
		return &model.Observation{
			Fix:  &presence.Position{At: fix, TS: tick + 60_000, Accuracy: 1500, State: presence.Offline},
			Cell: &presence.Position{At: presence.AreaGrid.Snap(cell), TS: tick, Accuracy: accuracy, State: presence.Offline},
		}
	}
	session := fromHistory(home, home, 2000)
	for name, confirmed := range map[string]geo.Point{"the same cell": home, "the next cell": geo.Offset(home, 1000, 0)} {
		repair, want := fromHistory(home, confirmed, presence.Unset()), encodeFix(session.Cell)
		require.Equal(t, want, sosRow{}.movedBy(session).movedBy(repair).cell, name)
		require.Equal(t, want, sosRow{}.movedBy(repair).movedBy(session).cell, name)
	}

	away := geo.Offset(home, 6000, 0)
	laterFix := fromHistory(away, away, presence.Unset())
	laterFix.Fix.TS++
	require.Equal(t, encodeFix(laterFix.Cell), sosRow{}.movedBy(session).movedBy(laterFix).cell)
}
