package scenarios

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/presence"
)

func TestHealth_NamesANodeThatKeepsOtherData(t *testing.T) {
	t.Parallel()
	for key, change := range map[string]func(*config.Config){
		"presence.last_known":    func(c *config.Config) { c.Presence.LastKnown = time.Hour },
		"presence.keep_arrivals": func(c *config.Config) { c.Presence.KeepArrivals = time.Hour },
		"store.retention":        func(c *config.Config) { c.Store.Retention = 24 * time.Hour },
		"history.enabled":        func(c *config.Config) { c.History.Enabled = new(false) },
	} {
		t.Run(key, func(t *testing.T) {
			onNodes(t, 3, func(t *testing.T, tw *town) {
				tw.start(keepingLastKnown)
				change(&tw.cfg)
				restart := func(slots ...int) {
					for _, slot := range slots {
						tw.drain(slot)
						tw.open(slot)
					}
				}
				restart(2)
				for slot := range tw.slots {
					h := tw.health(slot)
					require.Len(t, h.Warnings, 1)
					require.Contains(t, h.Summary, "node "+tw.slots[2].Instance().Name+" differs from other nodes in "+key)
				}
				restart(0, 1)
				require.Empty(t, tw.health(0).Warnings)
			})
		})
	}
}

// storeArrival stores an arrival of a user who is offline. count returns how many are stored.
func storeArrival(t *testing.T, tw *town, user presence.PublicID) (count func() int) {
	ctx, db, id := t.Context(), tw.node.Store, tw.id(string(user))
	now := presence.Millis(in(0))
	rules := store.AlertRules{Now: now, KeepArrivals: true}
	_, _, err := db.PutGeofence(ctx, id, model.Geofence{ID: "home", Name: "Home", Radius: 100}, &model.Fence{Side: model.Outside, TS: now - 1}, now-1)
	require.NoError(t, err)
	list, err := db.Watchlist(ctx, id)
	require.NoError(t, err)
	require.NoError(t, db.Observe(ctx, []*model.Observation{{
		Kind: model.PlaceAlert, User: id, Place: "home", Rev: list.Fences[0].Rev, On: true, TS: now,
		Shares: model.ShareRev(list.AsOf), AsOf: list.AsOf, Everywhere: true,
	}}, rules))
	count = func() int {
		events, err := db.PlaceEvents(ctx, id, user, 0, now+1, 10, rules)
		require.NoError(t, err)
		return len(events)
	}
	require.Equal(t, 1, count())
	return count
}

func TestSettings_ANodeThatKeepsLessLosesNothing(t *testing.T) {
	t.Parallel()
	tw := planTown(t, 2, nil)
	hook := newBackend(tw)
	tw.cfg.Presence.KeepArrivals = 168 * time.Hour
	tw.configure(onPostgres(t), keepingLastKnown, hook.hooks).open(0)
	tw.befriend("alice", "bob")
	ctx, db, alice, bob := t.Context(), tw.node.Store, tw.id("alice"), tw.id("bob")
	old := presence.Millis(in(-48 * time.Hour))
	require.NoError(t, db.Append(ctx, []*model.Batch{{User: bob, Device: "old", Fixes: []model.Fix{{Seq: 1, TS: old}}}}))
	seen := model.Sighting{Position: &presence.Position{TS: old}, Heard: old, Rev: 1 << 60, AllRev: 1 << 60}
	require.NoError(t, db.SaveLastKnown(ctx, []*model.LastKnown{{User: bob, Taken: old, Sightings: []model.Sighting{seen}}}))
	arrivals := storeArrival(t, tw, "bob")

	tw.cfg.Presence, tw.cfg.Webhooks, tw.cfg.Store.Retention = config.Default().Presence, nil, 24*time.Hour
	tw.open(1)
	eventually(t, func() bool {
		holder, _ := db.LeaseHolder(ctx, "retention")
		return holder != ""
	})
	<-time.After(time.Second) // for the first runs of its jobs

	t.Run("last known positions", func(t *testing.T) {
		known, err := db.LastKnown(ctx, alice, 0, presence.Millis(in(0)))
		require.NoError(t, err)
		require.Len(t, known, 1)
	})
	t.Run("history", func(t *testing.T) {
		page, err := db.Query(ctx, store.HistoryQuery{User: bob, Limit: 10})
		require.NoError(t, err)
		require.Len(t, page.Rows, 1)
	})
	t.Run("arrivals", func(t *testing.T) { require.Equal(t, 1, arrivals()) })
	tw.as("alice", 1).connect("default").at(0)
	tw.as("bob", 1).connect("default").at(100)
	require.Equal(t, 1, tw.homeOf("alice"))
	hook.hears("friend.near", "alice", "bob")
	require.Contains(t, tw.health(0).Summary, "in presence.far, presence.keep_arrivals, presence.last_known, store.retention and webhooks")
}
