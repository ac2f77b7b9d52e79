package sqlstore_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// No area is stored with an SOS while nobody has one, and the last known position may be older than the SOS.
func TestSOS_DoesNotGoBackWhenTheFirstAreaIsShared(t *testing.T) {
	earlier, present := geo.Point{Lat: 525e6, Lng: 134e6}, geo.Point{Lat: 526e6, Lng: 134e6}
	onBoth(t, func(t *testing.T, c *cleanup) {
		ctx, alerts, log, rules := t.Context(), c.db, c.db, store.AlertRules{Now: 900_000}
		for before, want := range map[presence.Mode][]geo.Point{
			presence.Exact: {presence.AreaGrid.Snap(present)},
			presence.None:  {{}}, // this friend has not seen the fix, so its cell waits for the sender's actor
		} {
			u := c.chooser()
			friendship, err := c.db.SetShare(ctx, u.me, u.friend, before, 0, nil)
			require.NoError(t, err)
			if before == presence.Exact {
				last := model.Sighting{Position: &presence.Position{At: earlier, TS: 2}, Heard: 2, Rev: friendship.Rev}
				c.ok(c.db.SaveLastKnown(ctx, []*model.LastKnown{{User: u.me, Taken: 2, Sightings: []model.Sighting{last}}}))
			}
			c.ok(alerts.SetSOS(ctx, &model.Observation{User: u.me, On: true, Fix: &presence.Position{At: present, TS: rules.Now}}, rules))
			c.ok(c.db.SetShare(ctx, u.me, u.friend, presence.Area, 0, nil))
			from, err := log.LastChange(ctx)
			require.NoError(t, err)

			c.ok(alerts.Observe(ctx, []*model.Observation{{Kind: model.SOSAlert, User: u.me}}, rules))

			entries, _, err := log.Changes(ctx, from)
			require.NoError(t, err)
			var told []geo.Point
			for _, entry := range entries {
				for _, change := range entry.Changes {
					if a := change.Alerted; a != nil && a.To[0] == u.friend {
						require.Equal(t, presence.Area, a.Alert.Precision)
						told = append(told, a.Alert.At)
					}
				}
			}
			require.Equal(t, want, told, "after %v", before)
		}
	})
}
