package worlds

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// Bob goes from Home to School, which is on a Campus, and disconnects at once.
func TestAlerts_TheStoreEndsTheWaitsOfAnOfflineUser(t *testing.T) {
	t.Parallel()
	onBothStores(t, func(t *testing.T, db lastDB) {
		for seed, far := range []bool{true, false} {
			w := newAlertWorld(t, db, uint64(seed), 4)
			w.cfg.Far, w.cfg.Dwell = far, 3*time.Minute
			bob, near, distant, shownLater := w.people[0], w.people[1], w.people[2], w.people[3]
			confirmAfter := func(d time.Duration) int {
				w.RunFor(d)
				n, err := w.db.ConfirmCrossings(t.Context(), w.now(), w.rules())
				w.done(err)
				return n
			}
			w.choose(near, model.AlertChoice{Friend: bob.name, Places: true})
			w.place(bob, "Home", 0)
			w.place(bob, "School", 1)
			w.put(bob, model.Geofence{ID: "Campus", Name: "Campus", At: geo.Offset(lastHome, 1000, 0), Radius: 300})
			bob.share(shownLater.name, presence.None, 0, nil)
			near.fix(0)
			distant.fix(30)
			shownLater.fix(0)
			bob.fix(0)
			w.RunFor(7 * time.Minute)
			bob.fixAt(1, 0)
			bob.disconnect()
			require.Zero(t, confirmAfter(179*time.Second))
			require.False(t, w.Running(bob.address()))

			bob.share(shownLater.name, presence.Exact, 0, nil)
			require.Equal(t, 3, confirmAfter(2*time.Second))
			const all = "place false Home, place true Campus, place true School"
			require.Equal(t, all, w.heard(near))
			require.Equal(t, map[bool]string{true: all}[far], w.heard(distant))
			require.Empty(t, w.heard(shownLater))
			require.Equal(t, "place false Home, place true School", w.pushedTo(near))
			require.Zero(t, confirmAfter(2*time.Hour))
		}
	})
}

// A node of release 0.5 changes the side of a place, and leaves the pending crossing in the row.
func TestAlerts_AnOutdatedPendingCrossingIsDropped(t *testing.T) {
	t.Parallel()
	onBothStores(t, func(t *testing.T, db lastDB) {
		w := newAlertWorld(t, db, 1, 1)
		bob := w.people[0]
		w.place(bob, "Home", 0)
		bob.fix(0)
		stored := func() model.Fence {
			list, err := w.db.Watchlist(t.Context(), bob.id)
			require.NoError(t, err)
			return list.Fences[0]
		}
		f := stored()
		w.done(w.db.Observe(t.Context(), []*model.Observation{
			{Kind: model.PlaceAlert, User: bob.id, Place: f.ID, Rev: f.Rev, On: true, TS: f.TS, Stays: true, Pending: f.TS, Due: f.TS},
		}, w.rules()))
		require.Equal(t, []presence.Millis{0, f.TS}, []presence.Millis{stored().Pending, stored().Due})
		n, err := w.db.ConfirmCrossings(t.Context(), w.now(), w.rules())
		w.done(err)
		require.Zero(t, n)
		require.Zero(t, stored().Due)
		require.Empty(t, w.heard(bob))
	})
}
