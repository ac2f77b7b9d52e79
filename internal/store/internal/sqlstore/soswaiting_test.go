package sqlstore_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/fence"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

func TestSOS_SendsAWaitingFixToEachFriendOnce(t *testing.T) {
	shown := &presence.Position{At: geo.Point{Lat: 525e6, Lng: 134e6}, TS: 1000}
	waiting := &presence.Position{At: geo.Point{Lat: 535e6, Lng: 134e6}, TS: 2000}
	onBoth(t, func(t *testing.T, c *cleanup) {
		ctx, alerts, log, rules := t.Context(), c.db, c.db, store.AlertRules{Now: 3000}
		for name, test := range map[string]struct {
			hides, noticed bool // noticed: the SOS is spread during the hide
			active         geo.Point
			atOnce, later  []geo.Point
		}{
			"without a restriction": {active: shown.At, later: []geo.Point{waiting.At}},
			"after a hide":          {hides: true, noticed: true, active: waiting.At, atOnce: []geo.Point{waiting.At}},
			"after a brief hide":    {hides: true, active: waiting.At, later: []geo.Point{waiting.At}},
		} {
			u := c.chooser()
			observe := func(fix, waiting *presence.Position) (told []geo.Point) {
				from, err := log.LastChange(ctx)
				require.NoError(t, err)
				c.ok(alerts.Observe(ctx, []*model.Observation{{Kind: model.SOSAlert, User: u.me, Fix: fix, Waiting: waiting}}, rules))
				entries, _, err := log.Changes(ctx, from)
				require.NoError(t, err)
				for _, entry := range entries {
					for _, change := range entry.Changes {
						if a := change.Alerted; a != nil && a.To[0] == u.friend {
							told = append(told, a.Alert.At)
						}
					}
				}
				return told
			}
			c.ok(alerts.SetSOS(ctx, &model.Observation{User: u.me, On: true, Fix: shown}, rules))
			require.Empty(t, observe(shown, waiting), name)
			if test.hides {
				c.ok(c.db.SetShare(ctx, u.me, u.friend, presence.None, 0, nil))
				if test.noticed {
					require.Empty(t, observe(nil, nil), name)
				}
				c.ok(c.db.SetShare(fence.WithChoice(ctx, fence.Choice{Read: time.UnixMilli(3000)}), u.me, u.friend, presence.Exact, 0, nil))
			}

			require.Equal(t, test.atOnce, observe(nil, nil), name)
			active, err := alerts.ActiveSOS(ctx, u.friend, rules.Now)
			require.NoError(t, err)
			require.Len(t, active, 1, name)
			require.True(t, active[0].At == test.active, name)
			require.Equal(t, test.later, observe(waiting, nil), name)
		}
	})
}
