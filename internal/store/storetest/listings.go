package storetest

import (
	"context"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

func testListings(t *testing.T, s *fixture) {
	db := s.Database
	const tick = presence.Millis(1000)
	ctx, ann, ben, at := t.Context(), s.user(t).ID, s.user(t).ID, geo.Point{Lat: 1, Lng: 2}
	pools, _ := db.(interface {
		ListedInPool(ctx context.Context, cell geo.Cell, pool string, tick, online presence.Millis) ([]store.Listed, error)
	})
	optIn := func(id presence.UserID, when presence.Millis, c model.MeetingChange) {
		succeeds(t)(db.OptIn(ctx, id, store.OptIn{MeetingChange: c, Now: when + 1, Tick: when}))
	}
	listed := func(cell geo.Cell, when presence.Millis, online bool) (names string) {
		var since presence.Millis
		if online {
			since = when
		}
		all, err := db.Listed(ctx, cell, when, since)
		require.NoError(t, err)
		for _, l := range all {
			names += l.Name + l.Pool
		}
		for _, pool := range []string{"", "!"} {
			if pools != nil {
				some, err := pools.ListedInPool(ctx, cell, pool, when, since)
				require.NoError(t, err)
				require.ElementsMatch(t, slices.DeleteFunc(slices.Clone(all), func(l store.Listed) bool { return l.Pool != pool }), some)
			}
		}
		return names
	}
	optIn(ann, now, model.MeetingChange{Until: now + 9*tick, Name: new("a"), Linger: new(true)})
	optIn(ben, now, model.MeetingChange{Until: now + 9*tick, Name: new("b")})
	require.NoError(t, db.SaveListings(ctx, []model.Listing{
		{User: ann, Since: now + tick, Cell: 1, At: at, Heard: now}, {User: ann, Since: now + 3*tick, Cell: 3, At: at, Heard: now}, {User: ben, Since: now + tick, Cell: 2, At: at, Heard: now},
	}, []model.Looking{{User: ann, Tick: now}}))
	require.Equal(t, []string{"", "a", ""}, []string{listed(1, now, true), listed(1, now+2*tick, false), listed(1, now+3*tick, true)})
	require.Equal(t, []string{"b", "", ""}, []string{listed(2, now+tick, true), listed(2, now+tick, false), listed(2, now+2*tick, true)})

	optIn(ann, now+3*tick, model.MeetingChange{Until: now + 9*tick, Pool: new("!")})
	for range 2 { // the sweep must not assign the listing to one pool yet
		require.Equal(t, []string{"a", "a!"}, []string{listed(3, now+3*tick, false), listed(3, now+4*tick, false)})
		require.NoError(t, db.SweepListings(ctx, now+3*tick, now+4*tick))
	}
	returns(t, store.Vantage{From: at, Pool: "!", OK: true})(db.LookAt(ctx, store.Look{User: ann, From: at, Day: 9, Most: 9}, now+4*tick))
	returns(t, store.Vantage{From: at, Pool: "!", OK: true})(db.LookAt(ctx, store.Look{User: ann, Sure: true, Day: 9, Most: 9}, now+4*tick))

	require.NoError(t, db.SweepListings(ctx, now+5*tick, now+6*tick))
	require.Equal(t, []string{"", "a!"}, []string{listed(1, now+tick, true), listed(3, now+6*tick, false)})
	require.NoError(t, db.SweepListings(ctx, now+9*tick, now+10*tick))
	returns(t, model.Meeting{Lookout: at})(s.Meeting(ctx, ann))
}
