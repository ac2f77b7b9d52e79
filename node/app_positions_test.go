package node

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
	"github.com/kith-nearby/kith/node/nodetest"
	"github.com/kith-nearby/kith/presence"
)

func TestA4_HookObeysShares(t *testing.T) {
	t.Parallel()
	centre := presence.AreaGrid.Snap(point(t, 47.141, 9.521))
	spot := geo.Offset(centre, 200, 45)
	places := map[geo.Point]string{centre: "centre", spot: "spot"}

	var mu sync.Mutex
	var heard []string
	cells := 0
	g := &ground{town: &town{t: t, cfg: nodetest.Config(t), log: &nodetest.Buffer{}}, http: &http.Client{Transport: &http.Transport{}}}
	g.now.from, g.cfg.Presence.StaleAfter = dawn, 24*time.Hour
	g.onPosition = func(_ context.Context, _ *Node, p Position) {
		mu.Lock()
		defer mu.Unlock()
		if call := fmt.Sprint(p.User, " ", p.Precision, " ", places[p.At]); call == "area area centre" {
			cells++ // at ticks, not at fixes
		} else {
			heard = append(heard, call)
		}
	}
	g.begin()
	t.Cleanup(g.http.CloseIdleConnections)

	// expect checks all calls since the last time. The queue is in order, so a marker ends them.
	markers := 0
	expect := func(want ...string) {
		t.Helper()
		quiesce(t, g.nodes())
		markers++
		marker := fmt.Sprint("marker", markers)
		g.at(marker, spot)
		require.Eventually(t, func() bool {
			mu.Lock()
			defer mu.Unlock()
			return slices.Contains(heard, marker+" exact spot")
		}, patience, poll)
		mu.Lock()
		defer mu.Unlock()
		slices.Sort(heard)
		require.ElementsMatch(t, append(want, marker+" exact spot"), slices.Compact(heard))
		heard = nil
	}
	share := func(user, fields string) {
		s := g.socket(user)
		require.Contains(t, s.call(`"type":"share",%s`, fields), `"ok"`)
		require.NoError(t, s.ws.CloseNow())
	}

	share("ghost", `"mode":"none"`)
	share("area", `"mode":"area"`)
	share("timed", fmt.Sprintf(`"mode":"exact","until":%d,"then":"none"`, dawn.Add(time.Minute).UnixMilli()))
	g.here(spot, "ann", "hides", "banned", "area", "ghost", "timed")
	expect("ann exact spot", "hides exact spot", "banned exact spot", "timed exact spot")

	share("hides", `"mode":"none"`)
	status, _ := g.operator(http.MethodPut, "/v1/users/banned/suspension", nil)
	require.Less(t, status, 300)
	g.pass(time.Minute)
	expect()

	g.each(map[string]geo.Point{"ann": spot, "hides": spot, "ghost": spot, "timed": spot, "area": spot})
	quiesce(t, g.nodes())
	g.tick() // at which strangers are shown
	expect("ann exact spot")
	mu.Lock()
	defer mu.Unlock()
	require.Positive(t, cells)
}
