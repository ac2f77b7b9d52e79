package postgres

import (
	"math"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/testkit/pgtest"
	"github.com/kith-nearby/kith/presence"
)

func TestLoadKeepsArrivalsAndWhoMaySeeThem(t *testing.T) {
	ctx, db := t.Context(), open(t, pgtest.URL(t), Options{})
	from, _ := source(t)
	const ann = 1
	dan := newUser(t, from, "dan")
	must(from.Do(ctx, store.Befriend, ann, dan, now))
	_, _, err := from.PutGeofence(ctx, dan, model.Geofence{ID: "gym", Name: "Gym", Radius: 50}, &model.Fence{Side: model.Outside}, now)
	require.NoError(t, err)
	rev, rules := must(from.Watchlist(ctx, dan)).Fences[0].Rev, store.AlertRules{Now: now, KeepArrivals: true}
	for i, arrives := range []bool{true, false} {
		require.NoError(t, from.SharePlaceEvents(ctx, dan, !arrives, now))
		require.NoError(t, from.Observe(ctx, []*model.Observation{{
			Kind: model.PlaceAlert, User: dan, Place: "gym", Rev: rev, On: arrives, TS: now + presence.Millis(i), Shares: model.ShareRev(rev), Everywhere: true,
		}}, rules))
	}

	must(db.Load(ctx, from, noProgress))
	for viewer, want := range map[presence.UserID]int{ann: 1, dan: 2} {
		events, err := db.PlaceEvents(ctx, viewer, "dan", 0, math.MaxInt64, 10, rules)
		require.NoError(t, err)
		require.Len(t, events, want)
		require.Equal(t, model.Alert{Kind: model.PlaceAlert, User: "dan", Place: "gym", Name: "Gym", TS: now + 1}, events[0])
	}
}
