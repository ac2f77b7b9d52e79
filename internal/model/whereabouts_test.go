package model

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/presence"
)

const day = presence.Millis(86_400_000)

// visit is an hour at a place, and which cell is told there.
func (w *Whereabouts) visit(at geo.Point, now presence.Millis) geo.Point {
	w.Fix(at, 10, now)
	cell, _ := w.Next(now + 3_600_000)
	return cell
}

// A user who goes somewhere else each day, for years, keeps the cell of their home,
// and is remembered at MaxPlaces places.
func TestWhereabouts_RemembersWhereOneIsMost(t *testing.T) {
	start := secret(t)
	home := start
	for presence.AreaGrid.Snap(home) == presence.AreaGrid.Snap(start) {
		home = geo.Offset(home, 1, 0)
	}
	var w Whereabouts
	w.visit(geo.Offset(home, 2000, 180), 0)
	first := w.visit(home, 0)
	for n := range 1000 {
		now := presence.Millis(n) * day
		w.visit(geo.Offset(home, 3000+300*float64(n), float64(n*90)), now)
		require.True(t, w.visit(home, now+day/2) == first, "day %d", n)
		require.LessOrEqual(t, len(w.Places), MaxPlaces)
	}
}

// Who moves on is told in the cell where they are, at the latest 100 m inside it.
func TestWhereabouts_FollowsWhoMoves(t *testing.T) {
	at := secret(t)
	var w Whereabouts
	w.visit(at, 0)
	for n := range 2000 {
		now := presence.Millis(n) * 10_000
		at = geo.Offset(at, 30, 70)
		w.Fix(at, 5, now)
		cell, _ := w.Next(now)
		require.Len(t, w.Places, 2, "passing is no place")
		require.LessOrEqual(t, presence.AreaGrid.Beyond(cell, at), float64(clearOf+stay+2*noise))
	}
}

// One inaccurate fix moves nobody out of the cell in which they rest.
func TestWhereabouts_IgnoresWhatIsVague(t *testing.T) {
	home := secret(t)
	var w Whereabouts
	cell := w.visit(home, 0)
	for n := range 100 {
		now := presence.Millis(n) * 60_000
		w.Fix(geo.Offset(home, 900, float64(n*77)), 600, now)
		w.Fix(home, 10, now+30_000)
		next, _ := w.Next(now + 30_000)
		require.True(t, next == cell)
	}
}

// A new session tells no other cell of somebody who has not moved, however short they
// have been there, or far from where they were when the place was remembered.
func TestWhereabouts_GoesOnFromTheCellToldLast(t *testing.T) {
	inside := presence.AreaGrid.Snap(secret(t))
	edge := inside
	for presence.AreaGrid.Snap(edge) == inside {
		edge = geo.Offset(edge, 1, 0)
	}
	home := geo.Offset(edge, 80, 0)
	var w Whereabouts
	w.Fix(inside, 10, 0)
	_, _ = w.Next(0)
	w.Fix(home, 10, 600_000)
	told, _ := w.Next(600_000)
	require.True(t, told == inside)
	again := Whereabouts{Places: slices.Clone(w.Places)}
	again.Fix(home, 10, 660_000)
	cell, _ := again.Next(660_000)
	require.True(t, cell == told, "she came a minute before the restart")

	w.visit(geo.Offset(home, 90, 180), 700_000)
	w.visit(home, day/2)
	again = Whereabouts{Places: slices.Clone(w.Places)}
	again.Places[0].Cell = geo.Point{}
	again.Fix(geo.Offset(home, 150, 0), 10, day)
	cell, _ = again.Next(day)
	require.True(t, cell == told, "the place is where she rests, not where she came from")
}
