package storetest

import (
	"context"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

type arrivalStore interface {
	alertingStore
	store.PlaceOffers
	PlaceEvents(ctx context.Context, viewer presence.UserID, user presence.PublicID, from, to presence.Millis, limit int, rules store.AlertRules) ([]model.Alert, error)
}

// Any change of a circle ends its offers, its queued notifications and the observations of the
// old one. Only a new centre also deletes the arrivals.
func testChangedPlace(p *pushFixture) {
	t, ctx, db := p.t, p.t.Context(), p.db.(arrivalStore)
	rules := store.AlertRules{Now: now, Push: true, KeepArrivals: true}
	for name, c := range map[string]struct {
		at       geo.Point
		arrivals int
	}{"resized": {geo.Point{Lat: 1, Lng: 1}, 1}, "moved": {geo.Point{Lat: 2, Lng: 1}, 0}} {
		p.newFriends()
		before, err := db.Watchlist(ctx, p.bob.ID)
		require.NoError(t, err)
		cross := func(on bool, ts presence.Millis) {
			require.NoError(t, db.Observe(ctx, []*model.Observation{{
				Kind: model.PlaceAlert, User: p.bob.ID, Place: "home", Rev: before.Fences[0].Rev, On: on, TS: ts,
				Shares: model.ShareRev(before.AsOf), AsOf: before.AsOf, Everywhere: true,
			}}, rules))
		}
		cross(true, now)
		require.NoError(t, db.SetOffer(ctx, p.bob.ID, "home", p.ann.Public, true))

		changed := model.Geofence{ID: "home", Name: "Campus", At: c.at, Radius: 300}
		_, created, err := db.PutGeofence(ctx, p.bob.ID, changed, &model.Fence{Side: model.Inside, TS: now + 1}, now+1)
		require.NoError(t, err)
		require.False(t, created, name)
		cross(false, now+2)

		places, err := db.Geofences(ctx, p.bob.ID)
		require.NoError(t, err)
		require.Equal(t, []model.OwnPlace{{Geofence: changed, Since: now + 1}}, places, name)
		events, err := db.PlaceEvents(ctx, p.bob.ID, p.bob.Public, 0, now+oneDay, 10, rules)
		require.NoError(t, err)
		require.Len(t, events, c.arrivals, name)
		offers, err := db.Offers(ctx, p.ann.ID)
		require.NoError(t, err)
		require.Empty(t, offers, name)
		require.Empty(t, p.deliverable(now+10), name)
	}
}
