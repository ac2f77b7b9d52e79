package scenarios

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/feed"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/feed/feedtest"
	"github.com/kith-nearby/kith/internal/testkit/servers"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/presence"
)

func TestFeed_ScanOfAllChannels(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"MemoryOnly", "WithRedis"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			a, b := servers.StartRedis(t), servers.StartRedis(t)
			scanFeed(t, feedtest.Scan(t, a, b), newGround(planTown(t, 1, nil), func(c *config.Config) {
				c.Feed.Ring = []string{"redis://" + a.Addr, "redis://" + b.Addr}
				if name == "WithRedis" {
					c.Redis.URL = c.Feed.Ring[0]
				}
			}))
		})
	}
	t.Run("ClusterWithEtcd", func(t *testing.T) {
		t.Parallel()
		r := feedtest.Start(t, 4, 0)
		scanFeed(t, feedtest.Scan(t, r.Redis...), newGround(planTown(t, 3, nil), func(c *config.Config) { c.Feed.Etcd = r.Endpoints() }))
	})
}

func scanFeed(t *testing.T, scan func() []feedtest.Message, g *ground) {
	ctx, cancel := context.WithTimeout(t.Context(), 3*patience)
	defer cancel()
	square := presence.AreaGrid.Snap(point(t, 47.141, 9.521))
	inSquare, hamlet := geo.Offset(square, 200, 45), presence.AreaGrid.Snap(geo.Offset(square, 1500, 0))
	near, err := feed.Open(ctx, feed.Options{Ring: g.cfg.Feed.Ring, Etcd: g.cfg.Feed.Etcd})
	require.NoError(t, err)
	defer near.Close()
	_, err = near.FollowNear(hamlet.Degrees())
	require.NoError(t, err)
	require.NoError(t, near.Wait(ctx))
	require.Equal(t, 9, near.Stats().Channels)

	await := func(n int) {
		eventually(t, func() bool { return len(scan()) >= n })
		g.quiesce()
	}
	g.share("ghost", msg{"mode": "none"})
	g.share("area", msg{"mode": "area"})
	g.here(inSquare, "ann", "bob", "area", "ghost", "hides", "erased")
	g.here(hamlet, "few1", "few2")
	await(7)
	g.share("hides", msg{"mode": "none"})
	g.ask("erased", http.MethodDelete, "/v1/me", nil)
	g.later(time.Millisecond)
	g.each(map[string]geo.Point{"hides": inSquare, "ghost": inSquare})
	g.quiesce()
	g.tick()
	for range 3 {
		p, err := near.Next(ctx)
		require.NoError(t, err)
		require.Regexp(t, `^s~[\w-]{16}$`, p.User)
	}
	g.close() // flushes the feed
	await(11)

	found := map[string]int{}
	places := map[geo.Point]string{square: "cell centre", inSquare: "position", hamlet: "hamlet"}
	for _, m := range scan() {
		var p feed.Position
		require.NoError(t, json.Unmarshal([]byte(m.Payload), &p))
		user, _, _ := strings.Cut(p.User, "~")
		found[fmt.Sprint(m.Channel, " ", user, " ", p.Precision, " ", places[point(t, p.Lat, p.Lng)])]++
	}
	require.Equal(t, map[string]int{
		"kith:dev:loc:ann ann exact position":       1,
		"kith:dev:loc:bob bob exact position":       1,
		"kith:dev:loc:hides hides exact position":   1,
		"kith:dev:loc:erased erased exact position": 1,
		"kith:dev:loc:few1 few1 exact hamlet":       1,
		"kith:dev:loc:few2 few2 exact hamlet":       1,
		"kith:dev:loc:area area area cell centre":   2, // at once and at the tick
		"kith:dev:cell:u0qu0 s area cell centre":    3,
	}, found)
}
