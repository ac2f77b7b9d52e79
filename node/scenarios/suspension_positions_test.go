package scenarios

import (
	"database/sql"
	"maps"
	"net/http"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/node/nodetest"
)

// setSuspended suspends a user or lifts the suspension, and lets five seconds pass.
func (tw *town) setSuspended(user string, on bool) {
	tw.t.Helper()
	method := http.MethodDelete
	if on {
		method = http.MethodPut
	}
	tw.holder(nodetest.Key, anyNode).ok(method, "/v1/users/"+user+"/suspension", nil)
	tw.wait(5 * time.Second)
}

// placeClinic gives kim a place some metres north.
func (tw *town) placeClinic(metres float64) {
	tw.ask("kim", http.MethodPut, "/v1/me/places/clinic", msg{"name": "Clinic", "lat": latNorth(metres), "lng": 13.4, "radius_m": 100})
	tw.syncChanges()
}

func farUsers(p *person) []string { return slices.Sorted(maps.Keys(p.Far())) }

// requireKimOnTheMap checks each of max's routes to kim's position at the clinic. Lee's is always there.
func (tw *town) requireKimOnTheMap(open *person, key string, shown bool) {
	t := tw.t
	t.Helper()
	check, friends := require.NotContains, []string{"lee"}
	if shown {
		check, friends = require.Contains, []string{"kim", "lee"}
	}
	require.Equal(t, friends, farUsers(open), "an open socket")
	fresh := tw.person("max", "tablet")
	defer fresh.leave()
	require.NoError(t, fresh.WatchFar(t.Context(), true))
	tw.wait(2 * time.Second)
	require.Equal(t, friends, farUsers(fresh), "a new socket")
	require.Empty(t, fresh.View())
	require.NotContains(t, tw.ask("max", http.MethodGet, "/v1/nearby", nil), `"kim"`)
	check(t, tw.ask("max", http.MethodGet, "/v1/visits", nil), "Clinic")
	require.NotRegexp(t, `"lat"|Clinic`, tw.ask("max", http.MethodGet, "/v1/me", nil))
	_, answer := tw.call(http.MethodPost, "/in/"+key, "", msg{"_type": "location", "lat": 52.5, "lon": 13.4, "tst": tw.now.now().Unix()})
	check(t, answer, "kim")
}

func TestSuspension_WithholdsTheLastKnownPosition(t *testing.T) {
	for name, c := range map[string]struct {
		metres float64
		hides  bool
		before func(*town, *person)
	}{
		"online and far":  {100_000, false, func(*town, *person) {}},
		"online and near": {2000, false, func(*town, *person) {}},
		"in the grace":    {100_000, false, func(_ *town, kim *person) { kim.leave() }},
		"offline": {100_000, false, func(tw *town, kim *person) {
			kim.leave()
			tw.wait(time.Minute)
		}},
		"hidden": {100_000, true, func(tw *town, kim *person) {
			require.NoError(tw.t, kim.Share(tw.t.Context(), "", "none", 0))
			tw.wait(time.Minute)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			onOneAndThreeNodes(t, func(t *testing.T, tw *town) {
				tw.start(keepingLastKnown, instantPlaces, shortGrace).befriend("max", "kim", "lee")
				tw.placeClinic(c.metres)
				open, kim, lee := tw.watcher("max"), tw.person("kim", "phone"), tw.person("lee", "phone")
				lee.at(200_000)
				kim.at(c.metres)
				tw.wait(2 * time.Second)
				c.before(tw, kim)
				key := (&alertTown{town: tw}).appKey("max")

				tw.setSuspended("kim", true)
				tw.requireKimOnTheMap(open, key, false)
				tw.wait(time.Minute) // past the grace and a periodic read
				tw.requireKimOnTheMap(open, key, false)
				kim.leave()
				tw.setSuspended("kim", false)
				tw.requireKimOnTheMap(open, key, !c.hides)
			})
		})
	}
}

func TestSuspension_WithholdsThePositionAfterARestart(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.start(keepingLastKnown).befriend("max", "kim")
		tw.user("kim").at(100_000)
		tw.wait(time.Second)
		tw.setSuspended("kim", true)
		tw.restart()
		watcher := tw.watcher("max")
		tw.wait(2 * time.Second)
		require.Empty(t, farUsers(watcher))
		tw.setSuspended("kim", false)
		require.Equal(t, []string{"kim"}, farUsers(watcher))
	})
}

// A node that has missed entries of the change log only makes its users read the store again.
func TestSuspension_ReachesAnOpenMapWithoutTheChangeLog(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.start(keepingLastKnown, shortGrace).befriend("max", "kim")
		watcher := tw.watcher("max")
		kim := tw.user("kim").at(100_000)
		tw.wait(time.Second)
		kim.hangUp()
		tw.lastSeen(watcher, map[string]float64{"kim": 100})
		db, err := sql.Open("sqlite", filepath.Join(tw.cfg.Node.Data, "kith.db")+"?_pragma=busy_timeout(5000)")
		require.NoError(t, err)
		defer func() { require.NoError(t, db.Close()) }()
		_, err = db.ExecContext(t.Context(), "UPDATE user SET suspended = 1 WHERE public = 'kim'")
		require.NoError(t, err)
		tw.node.Host.Resync(time.Second)
		tw.wait(5 * time.Second)
		require.Empty(t, farUsers(watcher))
	})
}

func TestSuspension_WithholdsArrivalsAndARunningSOS(t *testing.T) {
	onOneAndThreeNodes(t, func(t *testing.T, tw *town) {
		tw.start(keepingLastKnown, instantPlaces, func(c *config.Config) { c.Presence.KeepArrivals = time.Hour }).befriend("max", "kim")
		tw.placeClinic(2000)
		tw.ask("kim", http.MethodPut, "/v1/me", msg{"share_arrivals": true})
		key, kim := (&alertTown{town: tw}).appKey("max"), tw.user("kim").at(1000)
		tw.wait(time.Minute)
		kim.at(2000)
		tw.ask("kim", http.MethodPost, "/v1/me/sos", nil)
		tw.wait(2 * time.Second)
		for _, suspended := range []bool{true, false} {
			tw.setSuspended("kim", suspended)
			check := require.Contains
			if suspended {
				check = require.NotContains
			}
			check(t, tw.ask("max", http.MethodGet, "/v1/me/arrivals?user=kim", nil), "Clinic")
			_, answer := tw.call(http.MethodPost, "/in/"+key, "", msg{"_type": "location", "lat": 52.5, "lon": 13.4, "tst": tw.now.now().Unix()})
			check(t, answer, `"_type":"transition"`)
			viewer := tw.person("max", "phone")
			tw.wait(2 * time.Second)
			check(t, viewer.has(), "sos kim true")
			viewer.leave()
		}
	})
}

func TestSuspension_APendingArrivalIsNotAnnounced(t *testing.T) {
	for name, suspended := range map[string]bool{"suspended": true, "control": false} {
		t.Run(name, func(t *testing.T) {
			onOneNode(t, func(t *testing.T, tw *town) {
				tw.start(keepingLastKnown).befriend("max", "kim")
				tw.placeClinic(2000)
				viewer, kim := tw.watcher("max"), tw.user("kim").at(1800)
				tw.wait(time.Minute)
				kim.at(2000)
				tw.wait(time.Second)
				kim.hangUp()
				tw.wait(time.Minute)
				tw.setSuspended("kim", suspended)
				tw.wait(6 * time.Minute)
				require.Equal(t, !suspended, slices.Contains(viewer.has(), "arrived kim Clinic"), viewer.has())
			})
		})
	}
}

func TestSuspension_EndsPositionsInKeptRoomsAndFollowLinks(t *testing.T) {
	onOneAndThreeNodes(t, func(t *testing.T, tw *town) {
		bob := walk(tw.start(keepingLastKnown))
		link := tw.as("alice", anyNode).createLink(nil)
		require.NotEmpty(t, link.secret)
		tw.setSuspended("alice", true)
		bob.follow("alice", func(e msg) bool { return e["lat"] == nil })
		tw.setSuspended("alice", false)
		require.Empty(t, tw.as("alice", anyNode).links())
	})
}
