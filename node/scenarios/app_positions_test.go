package scenarios

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/node"
	"github.com/kith-nearby/kith/presence"
)

func TestA4_HookObeysShares(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		centre := presence.AreaGrid.Snap(point(t, 47.141, 9.521))
		spot := geo.Offset(centre, 200, 45)
		places := map[geo.Point]string{centre: "centre", spot: "spot"}

		var mu sync.Mutex
		var heard []string
		cells := 0
		tw.opt.OnPosition = func(_ context.Context, _ *node.Node, p node.Position) {
			mu.Lock()
			defer mu.Unlock()
			if call := fmt.Sprint(p.User, " ", p.Precision, " ", places[p.At]); call == "area area centre" {
				cells++ // at ticks, not at fixes
			} else {
				heard = append(heard, call)
			}
		}
		g := newGround(tw)

		// expect checks all calls since the last time. The queue is in order, so a marker ends them.
		markers := 0
		expect := func(want ...string) {
			t.Helper()
			g.quiesce()
			markers++
			marker := fmt.Sprint("marker", markers)
			g.at(marker, spot)
			eventually(t, func() bool {
				mu.Lock()
				defer mu.Unlock()
				return slices.Contains(heard, marker+" exact spot")
			})
			mu.Lock()
			defer mu.Unlock()
			slices.Sort(heard)
			require.ElementsMatch(t, append(want, marker+" exact spot"), slices.Compact(heard))
			heard = nil
		}

		g.share("ghost", msg{"mode": "none"})
		g.share("area", msg{"mode": "area"})
		g.share("timed", msg{"mode": "exact", "until": dawn.Add(time.Minute).UnixMilli(), "then": "none"})
		g.here(spot, "ann", "hides", "banned", "area", "ghost", "timed")
		expect("ann exact spot", "hides exact spot", "banned exact spot", "timed exact spot")

		g.share("hides", msg{"mode": "none"})
		status, _ := g.operator(http.MethodPut, "/v1/users/banned/suspension", nil)
		require.Less(t, status, 300)
		g.later(time.Minute)
		expect()

		g.each(map[string]geo.Point{"ann": spot, "hides": spot, "ghost": spot, "timed": spot, "area": spot})
		g.quiesce()
		g.tick() // at which strangers are shown
		expect("ann exact spot")
		mu.Lock()
		defer mu.Unlock()
		require.Positive(t, cells)
	})
}
