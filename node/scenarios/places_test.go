package scenarios

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/node/config"
)

func instantPlaces(c *config.Config) { c.Presence.Dwell = 0 }

// Bob enters Work, and something interrupts his session during the dwell time.
func TestPlaces_APendingArrivalOutlastsTheSession(t *testing.T) {
	t.Parallel()
	for name, interrupt := range map[string]func(*town, *rawClient){
		"a closed socket": func(tw *town, bob *rawClient) {
			bob.hangUp()
			eventually(tw.t, func() bool {
				return strings.Contains(tw.ask("bob", http.MethodGet, "/v1/me", nil), `"connected":false`)
			})
		},
		"another node": func(tw *town, bob *rawClient) {
			next := tw.as("bob", len(tw.slots)-1).connect("phone")
			require.Equal(tw.t, tw.clustered(), next.hello["node"] != bob.hello["node"])
		},
		"a rolling restart": func(tw *town, _ *rawClient) {
			for i := range tw.slots {
				tw.drain(i)
				tw.open(i)
			}
		},
	} {
		for ending, passes := range map[string]bool{"he stays": false, "he passes": true} {
			t.Run(name+", "+ending, func(t *testing.T) {
				onOneAndThreeNodes(t, func(t *testing.T, tw *town) {
					tw.start(func(c *config.Config) { c.Presence.Far, c.Presence.OfflineGrace = true, 30*time.Second }).befriend("ann", "bob")
					stored := func() model.Fence {
						list, err := tw.slots[0].Store.Watchlist(t.Context(), tw.id("bob"))
						require.NoError(t, err)
						return list.Fences[0]
					}
					ann, bob := tw.user("ann").at(0), tw.as("bob", 0).connect("phone").at(100)
					ann.sees("bob", 100)
					tw.as("bob", 0).ok(http.MethodPut, "/v1/me/places/work", msg{"name": "Work", "lat": latNorth(2000), "lng": 13.4, "radius_m": 100})
					tw.syncChanges()
					eventually(t, func() bool { return stored().Side == model.Outside })
					tw.later(time.Second)
					bob.at(2000)
					ann.sees("bob", 2000)
					tw.later(20 * time.Second)
					second := tw.now.now().UnixMilli()
					bob.at(2010)
					ann.sees("bob", 2010)

					interrupt(tw, bob)
					tw.later(40 * time.Second)
					ann = tw.user("ann").at(0)
					require.Equal(t, model.Outside, stored().Side, "the arrival is not early")
					if passes {
						tw.as("bob", anyNode).connect("phone").at(2500)
						ann.sees("bob", 2500)
						eventually(t, func() bool { return stored().Due == 0 })
					}
					tw.later(2*time.Minute + 2*time.Second)
					if passes {
						require.Equal(t, model.Outside, stored().Side)
						return
					}
					event := ann.await("place", nil)
					require.Equal(t, "arrived", event["event"])
					require.Less(t, event["ts"], float64(second), "it is dated from the first fix")
				})
			})
		}
	}
}

func TestPlaces_TheDwellTimeIsASetting(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.start(func(c *config.Config) { c.Presence.Dwell = 20 * time.Second })
		bob := tw.user("bob").at(0)
		tw.ask("bob", http.MethodPut, "/v1/me/places/work", msg{"name": "Work", "lat": latNorth(2000), "lng": 13.4, "radius_m": 100})
		for i, metres := range []float64{2000, 0} {
			tw.wait(time.Second)
			bob.at(metres)
			tw.wait(19 * time.Second)
			require.Len(t, bob.all("place"), i)
			tw.wait(2 * time.Second)
			require.Len(t, bob.all("place"), i+1)
		}
	})
}

func TestPlaces_APlaceThatIsAddedWhileTheUserIsOffline(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.start()
		tw.user("bob").at(1000).hangUp()
		tw.wait(time.Second)
		tw.later(5 * time.Hour)
		tw.ask("bob", http.MethodPut, "/v1/me/places/work", msg{"name": "Work", "lat": latNorth(2000), "lng": 13.4, "radius_m": 100})
		bob := tw.user("bob").at(2000)
		tw.later(3 * time.Minute)
		require.Equal(t, "arrived", bob.await("place", nil)["event"])
	})
}

func TestPlacesForBackends(t *testing.T) {
	onOneAndThreeNodes(t, func(t *testing.T, tw *town) {
		key := tw.scopedKey("places", "places")
		tw.start(instantPlaces, func(c *config.Config) { c.Presence.MaxSpeedMPS = 0 }).befriend("ann", "bob")
		backend, ann, bob := tw.holder(key, anyNode), tw.user("ann").at(0), tw.user("bob").at(0)
		ann.sees("bob", 0)
		place := func(metres float64) msg {
			return msg{"name": "School", "lat": latNorth(metres), "lng": 13.4, "radius_m": 150}
		}
		require.NotContains(t, backend.expect(201, "PUT /v1/users/bob/places/school", place(0)), "since")
		require.NotContains(t, backend.expect(200, "GET /v1/users/bob/places", nil), "since")
		backend.expect(200, "PUT /v1/users/bob/places/school", place(2000))
		backend.expect(400, "PUT /v1/users/bob/places/school", msg{"name": "School", "lat": 1, "lng": 1, "radius_m": 1})
		backend.expect(404, "PUT /v1/users/nobody/places/school", place(0))
		require.Contains(t, tw.ask("bob", http.MethodGet, "/v1/me/places", nil), `"id":"school"`)
		tw.syncChanges()
		eventually(t, func() bool {
			bob.at(10)
			list, err := tw.slots[0].Store.Watchlist(t.Context(), tw.id("bob"))
			return err == nil && list.Fences[0].Side != 0
		})
		tw.later(time.Second)
		bob.at(2000)
		require.Equal(t, "arrived", ann.await("place", nil)["event"])
		require.NotContains(t, backend.expect(200, "GET /v1/users/bob/places", nil), "since")

		tw.ask("bob", http.MethodDelete, "/v1/me/places/school", nil)
		backend.expect(404, "DELETE /v1/users/bob/places/school", nil)
		tw.ask("bob", http.MethodPut, "/v1/me/places/own", place(0))
		backend.expect(204, "DELETE /v1/users/bob/places/own", nil)
		require.JSONEq(t, `{"places":[]}`, backend.expect(200, "GET /v1/users/bob/places", nil))
	})
}
