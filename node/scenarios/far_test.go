package scenarios

import (
	"fmt"
	"math"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/sdk/go/kith"
)

func farFriends(c *config.Config) { c.Presence.Far = true }

// pinned waits until the far friends are exactly these, by distance in kilometres.
func (p *person) pinned(want map[string]float64) {
	p.t.Helper()
	eventually(p.t, func() bool {
		pins := p.Far()
		for user, km := range want {
			if math.Abs(pins[user].DistanceM/1000-km) > 1 {
				return false
			}
		}
		return len(pins) == len(want)
	}, "%v", want)
}

func TestFar_SurvivesARollingRestart(t *testing.T) {
	t.Parallel()
	tw := newCluster(t, farFriends)
	tw.befriend("ann", "bob")
	ann, bob := tw.person("ann", "phone"), tw.person("bob", "phone")
	require.NoError(t, ann.WatchFar(t.Context(), true))
	for i := range len(tw.slots) {
		tw.drain(i)
		tw.open(i)
		km := float64(325 + 5*i)
		ann.at(0)
		bob.at(1000 * km)
		ann.pinned(map[string]float64{"bob": km})
	}
	require.Greater(t, ann.Stats().Connections, uint64(1))
}

func TestFar_PinsFollowSharing(t *testing.T) {
	onOneAndThreeNodes(t, func(t *testing.T, tw *town) {
		tw.start(farFriends)
		ctx := t.Context()
		tw.befriend("ann", "bob", "cy", "di")
		ann, bob, cy, di := tw.person("ann", "phone"), tw.person("bob", "phone"), tw.person("cy", "phone"), tw.person("di", "phone")
		ann.at(0)
		bob.at(325_000)
		cy.at(12_000)
		di.at(100)
		require.NoError(t, ann.WatchFar(ctx, true))
		ann.pinned(map[string]float64{"bob": 325, "cy": 12})
		require.InDelta(t, 16_250, ann.Far()["bob"].ErrorM, 1)

		bob.at(328_000)
		di.at(50_000)
		ann.pinned(map[string]float64{"bob": 328, "cy": 12, "di": 50})
		require.NoError(t, cy.Share(ctx, "ann", "area", 0))
		eventually(t, func() bool { return ann.Far()["cy"].Precision == "area" })
		require.NotEqual(t, 13.4, ann.Far()["cy"].Lng)
		require.Greater(t, ann.Far()["cy"].ErrorM, 700.)

		require.NoError(t, bob.Share(ctx, "", "none", 0))
		require.NoError(t, cy.Friend(ctx, "block", "ann"))
		require.NoError(t, di.Friend(ctx, "remove", "ann"))
		eventually(t, func() bool { return len(ann.Far()) <= 1 })
		tw.later(tw.cfg.Presence.OfflineGrace) // hiding looks like going offline
		ann.pinned(nil)
		require.NoError(t, bob.Share(ctx, "", "exact", 0))
		ann.pinned(map[string]float64{"bob": 328})
		bob.at(500)
		ann.seesAt("bob", 500)
		ann.pinned(nil)
	})
}

func TestFar_OwnTracks(t *testing.T) {
	onOneNodeOrMore(t, func(t *testing.T, tw *town) {
		tw.start(farFriends)
		tw.befriend("ann", "bob", "cy")
		bob, cy, ann := tw.person("bob", "phone"), tw.person("cy", "phone"), tw.phone("ann", false)
		bob.at(3 * 111_195)
		cy.at(100)
		answered := func(friends int) (answer string) {
			require.Eventually(t, func() bool {
				ann.moves(1)
				answer = ann.send()
				return strings.Count(answer, `"location"`) == friends
			}, patience, 200*time.Millisecond)
			return answer
		}
		require.Contains(t, answered(2), `"topic":"owntracks/bob/kith","lat":55.5,`)
		require.NoError(t, bob.Share(t.Context(), "ann", "none", 0))
		require.NotContains(t, answered(1), "bob")
	})
}

func TestFar_ALongListIsComplete(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.start(farFriends)
		want := map[string]float64{}
		ann := tw.person("ann", "phone")
		ann.at(0)
		for i := range 101 {
			name := fmt.Sprint("friend", i)
			friend := tw.phone(name, false)
			friend.moves(100_000)
			friend.send()
			tw.operator(http.MethodPut, "/v1/users/ann/friends/"+name, nil)
			want[name] = 100
		}
		require.NoError(t, ann.WatchFar(t.Context(), true))
		ann.pinned(want)
	})
}

func TestFar_IsOffByDefault(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.start()
		tw.befriend("ann", "bob")
		bob, ann := tw.person("bob", "phone"), tw.phone("ann", false)
		bob.at(325_000)
		var refused *kith.ServerError
		require.ErrorAs(t, bob.WatchFar(t.Context(), true), &refused)
		require.Equal(t, "unavailable", refused.Code)
		require.False(t, refused.Temporary)
		ann.moves(0)
		require.Equal(t, "[]", ann.send())
	})
}
