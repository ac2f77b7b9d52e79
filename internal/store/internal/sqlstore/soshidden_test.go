package sqlstore_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

func TestSOS_ReachesFriendsWithoutAPositionDuringAHideFromEveryone(t *testing.T) {
	fixAt := func(ts presence.Millis) *presence.Position {
		return &presence.Position{At: geo.Point{Lat: 525e6 + int32(ts), Lng: 134e6}, TS: ts}
	}
	onBoth(t, func(t *testing.T, c *cleanup) {
		ctx, alerts, log, rules := t.Context(), c.db, c.db, store.AlertRules{Now: 3000}
		u := c.chooser()
		describe := func(a *model.Alert) string {
			switch {
			case !a.On:
				return "ended"
			case a.Located:
				return "located"
			}
			return "unlocated"
		}
		from, err := log.LastChange(ctx)
		require.NoError(t, err)
		// requireFriendGets checks the frames since its last call, and those of a new connection.
		requireFriendGets := func(frames, atConnect []string, why string) {
			t.Helper()
			var told, listed []string
			entries, _, err := log.Changes(ctx, from)
			require.NoError(t, err)
			for _, entry := range entries {
				for _, change := range entry.Changes {
					if a := change.Alerted; a != nil && a.To[0] == u.friend {
						told = append(told, describe(&a.Alert))
					}
				}
			}
			from, err = log.LastChange(ctx)
			require.NoError(t, err)
			active, err := alerts.ActiveSOS(ctx, u.friend, rules.Now)
			require.NoError(t, err)
			for i := range active {
				listed = append(listed, describe(&active[i]))
			}
			require.Equal(t, [][]string{frames, atConnect}, [][]string{told, listed}, why)
		}
		spread := func(fix *presence.Position) {
			c.ok(alerts.Observe(ctx, []*model.Observation{{Kind: model.SOSAlert, User: u.me, Fix: fix}}, rules))
		}
		press := func(on bool) int {
			friends, err := alerts.SetSOS(ctx, &model.Observation{User: u.me, On: on, Fix: fixAt(1000)}, rules)
			require.NoError(t, err)
			return friends
		}
		withAll := func(mode presence.Mode) { c.ok(c.db.SetAll(ctx, u.me, mode, 0, nil)); spread(nil) }
		withFriend := func(mode presence.Mode) { c.ok(c.db.SetShare(ctx, u.me, u.friend, mode, 0, nil)); spread(nil) }
		located, unlocated := []string{"located"}, []string{"unlocated"}

		withAll(presence.None)
		require.Equal(t, 1, press(true))
		requireFriendGets(unlocated, unlocated, "it begins")
		recipients, err := c.db.SOSRecipients(ctx, u.me, rules.Now)
		require.NoError(t, err)
		require.Len(t, recipients, 1)
		spread(fixAt(2000))
		requireFriendGets(nil, unlocated, "a move must not show, even by its time")

		withFriend(presence.None)
		requireFriendGets(nil, nil, "a hide from this friend")
		withFriend(presence.Exact)
		requireFriendGets(unlocated, unlocated, "its end")

		withAll(presence.Exact)
		requireFriendGets(located, located, "the hide ends")
		withAll(presence.None)
		requireFriendGets(unlocated, unlocated, "a new hide withdraws the position")
		rules.Now += model.SOSRepeat
		press(true)
		requireFriendGets(unlocated, unlocated, "the SOS is repeated")
		press(false)
		requireFriendGets([]string{"ended"}, nil, "the SOS ends")
		require.Zero(t, press(false), "nobody is told of a second end")

		withFriend(presence.None)
		require.Zero(t, press(true))
		requireFriendGets(nil, nil, "an SOS during both hides")
	})
}
