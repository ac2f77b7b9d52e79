package scenarios

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/sdk/go/kith"
)

func keepingLastKnown(c *config.Config) {
	c.Presence.Far, c.Presence.LastKnown = true, 168*time.Hour
}

// lastSeen waits until the far list is exactly these friends, by kilometres, all offline.
func (tw *town) lastSeen(p *person, want map[string]float64) {
	tw.t.Helper()
	polls, leapAt := 0, 6
	eventually(tw.t, func() bool {
		pins := p.Far()
		done := len(pins) == len(want)
		for _, pin := range pins {
			done = done && pin.Offline()
		}
		if polls++; !done && polls == leapAt { // past the grace, but too seldom to reach staleness
			leapAt *= 2
			tw.later(tw.cfg.Presence.OfflineGrace)
		}
		return done
	}, "%v", want)
	p.pinned(want)
}

func (tw *town) watcher(name string) *person {
	p := tw.person(name, "phone")
	p.at(0)
	require.NoError(tw.t, p.WatchFar(tw.t.Context(), true))
	return p
}

func TestLastKnown_SurvivesARollingRestart(t *testing.T) {
	t.Parallel()
	tw := newCluster(t, keepingLastKnown, onPostgres(t))
	tw.befriend("ann", "bob", "cy")
	ann, bob, cy := tw.watcher("ann"), tw.person("bob", "phone"), tw.watcher("cy")
	bob.at(100_000)
	ann.pinned(map[string]float64{"bob": 100})
	require.NoError(t, bob.Share(t.Context(), "ann", "none", 0))
	tw.lastSeen(ann, nil)
	for i := range len(tw.slots) {
		tw.drain(i)
		tw.open(i)
	}
	bob.at(102_000)
	cy.at(0)
	cy.pinned(map[string]float64{"bob": 102})
	bob.leave()
	tw.lastSeen(cy, map[string]float64{"bob": 102})
	require.Empty(t, ann.Far())
	require.NoError(t, tw.node.Accounts.Share(t.Context(), tw.id("bob"), "ann", presence.Exact, 0, nil))
	for p, km := range map[*person]float64{ann: 100, cy: 102} {
		require.NoError(t, p.WatchFar(t.Context(), false))
		require.NoError(t, p.WatchFar(t.Context(), true))
		tw.lastSeen(p, map[string]float64{"bob": km})
	}
}

func TestLastKnown_StaysUntilRemoved(t *testing.T) {
	onOneAndThreeNodes(t, func(t *testing.T, tw *town) {
		tw.start(keepingLastKnown)
		ctx := t.Context()
		tw.befriend("ann", "bob", "cy", "di")
		ann, bob, cy, di := tw.watcher("ann"), tw.person("bob", "phone"), tw.person("cy", "phone"), tw.person("di", "phone")
		bob.at(2000)
		cy.at(100_000)
		di.at(200_000)
		ann.seesAt("bob", 2000)
		ann.pinned(map[string]float64{"cy": 100, "di": 200})
		bob.leave()
		di.leave()
		cy.leave()
		all := map[string]float64{"bob": 2, "cy": 100, "di": 200}
		tw.lastSeen(ann, all)
		ann.sees("gone bob offline")

		cy = tw.person("cy", "phone")
		ann.leave()
		ann = tw.watcher("ann")
		tw.lastSeen(ann, all)

		require.NoError(t, cy.Friend(ctx, "block", "ann"))
		tw.operator(http.MethodDelete, "/v1/users/ann/friends/bob", nil)
		ann.pinned(map[string]float64{"di": 200})
		require.NoError(t, cy.Friend(ctx, "unblock", "ann"))
		tw.befriend("ann", "bob", "cy")
		ann.leave()
		ann = tw.watcher("ann")
		tw.lastSeen(ann, map[string]float64{"di": 200})
		tw.operator(http.MethodDelete, "/v1/users/di", nil)
		ann.pinned(nil)
	})
}

func TestLastKnown_AnOpenMapReadsOnlyAfterAChangeOfAShare(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.start(keepingLastKnown)
		tw.befriend("ann", "bob", "cy")
		ann, bob := tw.watcher("ann"), tw.person("bob", "phone")
		bob.at(100_000)
		ann.pinned(map[string]float64{"bob": 100})
		bob.leave()
		tw.lastSeen(ann, map[string]float64{"bob": 100})

		// Only a read of the store can bring this position to the map.
		now := presence.Millis(tw.now.now().UnixMilli())
		unseen := model.Sighting{Position: &presence.Position{TS: now}, Heard: now, Rev: 1 << 30}
		require.NoError(t, tw.node.Store.SaveLastKnown(t.Context(), []*model.LastKnown{{User: tw.id("cy"), Taken: now, Sightings: []model.Sighting{unseen}}}))
		tw.wait(3 * time.Minute)
		require.Len(t, ann.Far(), 1)
		require.NoError(t, tw.node.Accounts.Share(t.Context(), tw.id("bob"), "", presence.Area, 0, nil))
		tw.wait(time.Minute)
		require.Len(t, ann.Far(), 2)
		require.Equal(t, "area", ann.Far()["bob"].Precision)
	})
}

func TestLastKnown_SurvivesRestartsUntilTurnedOff(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.start(keepingLastKnown)
		tw.befriend("ann", "bob")
		ann, bob := tw.phone("ann", false), tw.phone("bob", false)
		bob.moves(111_195)
		bob.send()
		answered := func(lat string) {
			eventually(t, func() bool {
				tw.later(time.Second)
				ann.moves(1)
				return strings.Contains(ann.send(), `"topic":"owntracks/bob/kith","lat":`+lat+",")
			})
		}
		answered("53.5")
		tw.later(time.Minute)
		bob.moves(1111.95)
		bob.send()
		answered("53.51")
		tw.close()
		tw.now.by.Add(int64(24 * time.Hour))
		tw.open()
		answered("53.51")

		tw.close()
		tw.cfg.Presence.LastKnown = 0
		tw.open()
		viewer, err := tw.node.Store.User(t.Context(), "ann")
		require.NoError(t, err)
		eventually(t, func() bool {
			stored, err := tw.node.Store.LastKnown(t.Context(), viewer.ID, 0, presence.Millis(tw.now.now().UnixMilli()))
			return err == nil && len(stored) == 0
		})
	})
}

func TestFar_APhoneWithOnlyCoarseFixes(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.start(farFriends)
		tw.befriend("ann", "bob")
		ann, bob := tw.watcher("ann"), tw.person("bob", "phone")
		_, err := bob.Fix(kith.Fix{Lat: latNorth(7000), Lng: 13.4, Accuracy: new(2500.)}) // not clearly near
		require.NoError(t, err)
		require.NoError(t, bob.WatchFar(t.Context(), true))
		ann.pinned(map[string]float64{"bob": 7})
		bob.pinned(map[string]float64{"ann": 7})
		require.Equal(t, 2500., *ann.Far()["bob"].Accuracy)
		require.Equal(t, 2500., ann.Far()["bob"].ErrorM)
		require.Empty(t, ann.View())
	})
}
