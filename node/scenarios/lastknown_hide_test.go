package scenarios

import (
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/presence"
)

func TestLastKnown_AHideWithdrawsThePositionAndItsPlace(t *testing.T) {
	t.Parallel()
	const lasts = 2 * time.Second
	for how, share := range map[string]struct {
		friend presence.PublicID
		timed  bool
	}{
		"she hides from him": {"max", false}, "she hides from everyone": {"", false},
		"her share with him ends": {"max", true}, "her share with everyone ends": {"", true},
	} {
		for where, c := range map[string]struct {
			metres float64
			leaves bool
		}{"near": {2000, false}, "far": {100_000, false}, "offline": {100_000, true}} {
			t.Run(how+", "+where, func(t *testing.T) {
				nodes := 1
				if share.friend != "" && !share.timed {
					nodes = 3
				}
				onNodes(t, nodes, func(t *testing.T, tw *town) {
					tw.start(keepingLastKnown, instantPlaces).befriend("max", "kim", "lee")
					tw.placeClinic(c.metres)
					open, kim, lee := tw.watcher("max"), tw.person("kim", "phone"), tw.person("lee", "phone")
					lee.at(200_000)
					kim.at(c.metres)
					tw.wait(2 * time.Second)
					if c.leaves {
						kim.leave()
						tw.wait(time.Minute)
					}
					key := (&alertTown{town: tw}).appKey("max")
					choose := func(mode presence.Mode, until presence.Millis) {
						require.NoError(t, tw.node.Accounts.Share(t.Context(), tw.id("kim"), share.friend, mode, until, new(presence.None)))
					}
					require.Contains(t, tw.ask("max", http.MethodGet, "/v1/visits", nil), "Clinic")

					if share.timed {
						choose(presence.Exact, presence.Millis(tw.now.now().Add(lasts).UnixMilli()))
						tw.wait(lasts)
					} else {
						choose(presence.None, 0)
					}
					tw.wait(tw.cfg.Presence.OfflineGrace + endsWithin)
					tw.requireKimOnTheMap(open, key, false)

					kim.leave()
					tw.wait(time.Minute)
					tw.requireKimOnTheMap(open, key, false)

					choose(presence.Exact, 0)
					tw.wait(time.Minute)
					tw.requireKimOnTheMap(open, key, true)
				})
			})
		}
	}
}

func TestLastKnown_AMapThatOpensDuringTheGracePeriodLosesThePositionAtItsEnd(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.start(keepingLastKnown).befriend("max", "kim")
		kim := tw.person("kim", "phone")
		kim.at(100_000)
		tw.wait(time.Second)
		require.NoError(t, kim.Share(t.Context(), "max", "none", 0))
		tw.wait(tw.cfg.Presence.OfflineGrace - 5*time.Second)
		watcher := tw.watcher("max")
		tw.wait(2 * time.Second)
		require.Equal(t, []string{"kim"}, farUsers(watcher))
		tw.wait(4 * time.Second)
		require.Empty(t, farUsers(watcher))
	})
}
