package scenarios

import (
	"fmt"
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/node/config"
)

var wideRules = model.Strangers{Wide: true}

func wideCentre(t *testing.T) geo.Point { return geo.NewGrid(4000).Snap(point(t, 37.5, 127)) }

// wideEdge returns the last point of a wide cell in one direction from its centre.
func wideEdge(centre geo.Point, bearing float64) geo.Point {
	metres := 0.0
	for wideRules.Snap(geo.Offset(centre, metres+10, bearing)) == wideRules.Snap(centre) && metres < 2800 {
		metres += 10
	}
	return geo.Offset(centre, metres, bearing)
}

// Others are told the same wherever in a 4 km cell a person is, and however accurate the fix.
func TestAttack_Wide_OneCell(t *testing.T) {
	type fix struct{ bearing, accuracy float64 }
	onOneNodeOrMore(t, func(t *testing.T, tw *town) {
		centre := wideCentre(t)
		requireAlike(tw, sample([]fix{{45, 15}, {135, 2000}, {315, 15}, {225, 3000}}), func(g *ground, f fix) []string {
			g.gather(centre, nil, "spy0", "spy1", "spy2")
			g.enrol(lingering, "target")
			g.dropBy("target", geo.Offset(centre, 1900, f.bearing), f.accuracy)
			return g.survey(centre, 100, 3000, 4500, 6000, 7500)
		}, wideCells, func(c *config.Config) { c.Strangers.MinPeople = 1 })
	})
}

// Approximate fixes that fall on both sides of an edge do not make the cell alternate, which
// would put the person near that edge.
func TestAttack_Wide_Edge(t *testing.T) {
	onOneNodeOrMore(t, func(t *testing.T, tw *town) {
		g := newGround(tw, wideCells, func(c *config.Config) { c.Strangers.MinPeople = 1 })
		centre := wideCentre(t)
		g.enrol(lingering, "target")
		g.gather(geo.Offset(centre, 4000, 270), nil, "spy")
		for visit := range 4 {
			g.dropBy("target", geo.Offset(wideEdge(centre, 90), 800, 270+180*float64(visit)), 2000)
			g.tick()
			require.Equal(t, map[string]string{"target": "<5"}, g.names("spy"), breach)
			if visit == 2 {
				g.restart()
				g.at("spy", geo.Offset(centre, 4000, 270))
			}
		}
	})
}

// After the operator has widened the cells, the stored 1 km cell of a person who lingers stays secret.
func TestAttack_Sizes_OneAfterTheOther(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		centre := wideCentre(t)
		requireAlike(tw, []float64{90, 270}, func(g *ground, bearing float64) []string {
			g.enrol(lingering, "a")
			g.dropBy("a", geo.Offset(centre, 1200, bearing), 15)
			g.tick()
			wideCells(&g.cfg)
			g.restart()
			g.gather(centre, nil, "target", "spy0", "spy1", "spy2")
			return g.survey(centre, 100, 4000, 5500)
		}, func(c *config.Config) {
			c.Strangers.MinPeople, c.Strangers.RadiusM = 1, 6000 // with one radius, both sizes share the geohash cells
		})
	})
}

// While the members of a cluster differ in size, no node lists anybody, so there are no two
// answers to subtract.
func TestAttack_Sizes_InOneCluster(t *testing.T) {
	if !attacking() && os.Getenv("KITH_WITHOUT") == "" {
		t.Skip("runs in make attack")
	}
	t.Parallel()
	g := newGround(planTown(t, 3, nil), func(c *config.Config) { c.Strangers.MinPeople = 1 })
	g.drain(2)
	wideCells(&g.cfg)
	g.open(2)
	var people []*caller
	for village := range 12 { // so that nodes of both sizes own some of the cells
		lat, lng := geo.Offset(wideCentre(t), float64(village)*50_000, 90).Degrees()
		for i := range 4 {
			c := g.as(fmt.Sprint("v", village, "-", i), i%2*2)
			c.ok("PUT", "/v1/me/strangers", msg{"linger": true})
			c.connect("phone").fix(1, lat, lng)
			people = append(people, c)
		}
	}
	g.later(time.Second)
	g.tick()
	for _, c := range people {
		require.Empty(t, c.listPages()[0].Near, breach)
	}
}
