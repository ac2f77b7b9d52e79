package scenarios

import (
	"fmt"
	"net/http"
	"os"
	"slices"
	"sort"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/presence"
)

// The attacks on strangers, as docs/privacy.md numbers the promises. Attackers speak the
// public protocol to a real node.

// attacking says that `make attack` runs the whole suite; else it is a sample.
func attacking() bool { return os.Getenv("KITH_ATTACK") != "" }

// breach marks the assertions that must fail when a defence is removed.
const breach = "the attack succeeds"

// P1: wherever in a cell somebody is, others are told the same, byte for byte.
func TestAttack_P1_OneCell(t *testing.T) {
	onOneNodeOrMore(t, func(t *testing.T, tw *town) {
		rounds := 1
		if attacking() {
			rounds = 5
		}
		cell := presence.AreaGrid.Snap(point(t, 37.5, 127))
		var first []string
		targets := append(corners(cell), cell)
		for i, target := range targets {
			g := newGround(tw.another())
			g.here(cell, "a", "b")
			g.here(target, "target")
			g.here(cell, "spy0", "spy1", "spy2")
			var said []string
			for round := range rounds {
				for far := 250.0; far <= 4000; far *= 1.5 {
					where := map[string]geo.Point{"target": target}
					for ray := range 3 {
						where[fmt.Sprintf("spy%d", ray)] = geo.Offset(cell, far+float64(round)*30, float64(ray)*120+10)
					}
					g.surely(where)
					g.tick()
					for ray := range 3 {
						_, raw := g.sees(fmt.Sprintf("spy%d", ray))
						said = append(said, raw)
					}
					s := g.user("spy0")
					said = append(said, s.until(`"type":"strangers"`))
					s.hangUp()
				}
			}
			require.Contains(t, strings.Join(said, ""), "target")
			if i == 0 {
				first = said
			}
			require.Equal(t, first, said)
			g.close()
		}
	})
}

// corners are a metre inside the corners of a cell.
func corners(cell geo.Point) (all []geo.Point) {
	edge := func(move func(p *geo.Point, by int32)) int32 {
		return int32(sort.Search(1<<24, func(by int) bool {
			p := cell
			move(&p, int32(by))
			return presence.AreaGrid.Snap(p) != cell
		}))
	}
	lat := func(by int32) int32 { return by * (edge(func(p *geo.Point, n int32) { p.Lat += by * n }) - 90) }
	lng := func(by int32) int32 { return by * (edge(func(p *geo.Point, n int32) { p.Lng += by * n }) - 120) }
	for _, up := range []int32{-1, 1} {
		for _, right := range []int32{-1, 1} {
			all = append(all, geo.Point{Lat: cell.Lat + lat(up), Lng: cell.Lng + lng(right)})
		}
	}
	return all
}

// P4: the moment at which somebody is shown elsewhere is that of a tick, whenever they
// went there.
func TestAttack_P4_Timing(t *testing.T) {
	onOneNodeOrMore(t, func(t *testing.T, tw *town) {
		g := newGround(tw)
		west := presence.AreaGrid.Snap(point(t, 37.5, 127))
		east := presence.AreaGrid.Snap(geo.Offset(west, 1000, 90))
		g.here(west, "a", "b", "spy")
		g.here(east, "c", "d", "e")
		began := geo.Offset(west, 300, 90)
		g.here(began, "early", "late")
		g.tick()
		was := g.names("spy")
		require.Equal(t, was["early"], was["late"])
		moved := map[string][]time.Duration{}
		for second := 0; second < 900; second += 10 {
			g.later(10 * time.Second)
			if second%30 == 0 {
				g.each(map[string]geo.Point{
					"early": geo.Offset(began, 1.4*float64(second+10), 90), "late": geo.Offset(began, 1.4*float64(second), 90),
				})
			}
			is := g.names("spy")
			for _, name := range []string{"early", "late"} {
				if is[name] != was[name] {
					moved[name] = append(moved[name], g.now.now().Sub(dawn)%(5*time.Minute))
				}
			}
			was = is
		}
		require.Len(t, moved["early"], 1)
		require.Equal(t, moved["early"], moved["late"], breach)
		require.Less(t, moved["early"][0], time.Minute, "soon after the tick")
	})
}

// P8: nobody is shown alone, nor two.
func TestAttack_P8_TooFew(t *testing.T) {
	onOneNodeOrMore(t, func(t *testing.T, tw *town) {
		g := newGround(tw)
		home := presence.AreaGrid.Snap(point(t, 37.5, 127))
		away := presence.AreaGrid.Snap(geo.Offset(home, 1800, 90))
		g.here(away, "spy")
		g.here(home, "a")
		g.tick()
		require.Empty(t, g.names("spy"), breach)
		g.here(home, "b")
		g.tick()
		require.Empty(t, g.names("spy"))
		require.Empty(t, g.names("a"))
		g.here(home, "c")
		require.Empty(t, g.names("spy"), "not before the tick")
		g.tick()
		require.Equal(t, map[string]string{"a": "1-2", "b": "1-2", "c": "1-2"}, g.names("spy"))
		require.Equal(t, map[string]string{"b": "<1", "c": "<1"}, g.names("a"), "who looks counts")
		s := g.user("b")
		s.request(msg{"type": "strangers", "on": false})
		s.until(`"near":[]`)
		s.hangUp()
		require.Empty(t, g.names("b"), "at once")
		g.tick()
		require.Empty(t, g.names("spy"))
		require.Empty(t, g.names("a"))
	})
}

// P7: who leaps sees what they saw before, and nobody looks from more cells than a day
// has, whatever they begin anew.
func TestAttack_P7_Teleport(t *testing.T) {
	onOneNodeOrMore(t, func(t *testing.T, tw *town) {
		g := newGround(tw, func(c *config.Config) { c.Strangers.CellsPerDay = 4 })
		var homes []geo.Point
		for i := range 6 {
			homes = append(homes, presence.AreaGrid.Snap(geo.Offset(point(t, 37.5, 127), float64(i)*16_000, 90)))
			n := strconv.Itoa(i)
			g.here(homes[i], "a"+n, "b"+n, "c"+n)
		}
		g.here(homes[0], "spy")
		g.tick()
		first := g.names("spy")
		require.Len(t, first, 3)

		g.at("spy", homes[1])
		g.tick()
		require.Equal(t, first, g.names("spy"), "%s with one report", breach)
		g.at("spy", homes[1])
		g.tick()
		require.Contains(t, g.names("spy"), "a1")
		for _, i := range []int{2, 3} {
			g.surely(map[string]geo.Point{"spy": homes[i]})
			g.tick()
			require.Contains(t, g.names("spy"), "a"+strconv.Itoa(i))
		}
		last := map[string]string{} // the last answer is of people who are now out of range
		g.surely(map[string]geo.Point{"spy": homes[4]})
		g.tick()
		require.Equal(t, last, g.names("spy"), "%s from one cell too many", breach)
		g.meet("spy")
		require.Equal(t, last, g.names("spy"), "turning it on again is no help")
		g.restart()
		where := map[string]geo.Point{"spy": homes[4]}
		for i := range 6 {
			for _, one := range []string{"a", "b", "c"} {
				where[one+strconv.Itoa(i)] = homes[i]
			}
		}
		g.surely(where)
		g.tick()
		require.Equal(t, last, g.names("spy"), "nor is a restart")
		g.surely(map[string]geo.Point{"spy": homes[1]})
		g.tick()
		require.Contains(t, g.names("spy"), "a1", "where they looked from today they may look again")
	})
}

// P10: viewers who compare do not find out that they see the same person, and from one
// day to the next nobody knows who is who.
func TestAttack_P10_Ids(t *testing.T) {
	onOneNodeOrMore(t, func(t *testing.T, tw *town) {
		g := newGround(tw)
		g.here(point(t, 37.5, 127), "target", "a", "b", "c")
		ids := map[string]string{}
		for range 3 { // days
			g.tick()
			for _, viewer := range []string{"a", "b"} {
				near, _ := g.sees(viewer)
				require.Len(t, near, 3)
				for _, one := range near {
					require.Empty(t, ids[one.ID], breach)
					ids[one.ID] = one.Name
				}
			}
			g.later(12 * time.Hour)
			g.here(point(t, 37.5, 127), "target", "a", "b", "c")
			g.later(12 * time.Hour)
			g.here(point(t, 37.5, 127), "target", "a", "b", "c")
		}
	})
}

// P6: a block looks like an account that ended, and so does hiding from strangers.
func TestAttack_P6_Block(t *testing.T) {
	onOneAndThreeNodes(t, func(t *testing.T, tw *town) {
		home := point(t, 37.5, 127)
		transcript := func(act func(g *ground, id string)) []msg {
			g := newGround(tw.another())
			defer g.close()
			g.here(home, "target", "a", "b", "c", "victim")
			g.tick()
			s := g.user("victim")
			s.until(`"near":[{`)
			var id string
			near, _ := g.sees("victim")
			for _, one := range near {
				if one.Name == "target" {
					id = one.ID
				}
			}
			require.NotEmpty(t, id)
			record := func(m msg) {
				s.request(m)
				s.seen = append(s.seen, msg{"answer": s.last})
			}
			act(g, id)
			g.syncChanges() // on SQLite, an erasure trims the log, and other nodes would skip what follows
			for round := range 2 {
				_, raw := g.sees("victim")
				s.seen = append(s.seen, msg{"response": raw})
				record(msg{"type": "friend", "op": "request", "stranger": id})
				if round == 0 { // its id is random, and it may precede or follow the answer
					listed := s.await("me", func(m msg) bool { return m["greetings"] != nil })
					s.seen = append(s.seen, msg{"listed": withoutGreetingIDs([]string{fmt.Sprint(listed)})})
				}
				for _, on := range []bool{true, false, true} { // looks again before the tick
					record(msg{"type": "strangers", "on": on})
					s.until(`"type":"strangers"`)
				}
				g.later(time.Second)
				record(msg{"type": "radius", "radius_m": 2000})
				g.tick()
				s.until(`"type":"strangers"`)
			}
			require.NotContains(t, g.names("victim"), "target", breach)
			s.hangUp()
			return slices.DeleteFunc(s.seen, func(m msg) bool { // empty views of friends come at any time
				return m["type"] == "friends" && m["full"] == true && len(m["near"].([]any))+len(m["gone"].([]any)) == 0
			})
		}
		erased := transcript(func(g *ground, _ string) { g.ask("target", http.MethodDelete, "/v1/me", nil) })
		blocked := transcript(func(g *ground, _ string) {
			s := g.user("target")
			near, _ := g.sees("target")
			for _, one := range near {
				if one.Name == "victim" {
					s.request(msg{"type": "friend", "op": "block", "stranger": one.ID})
				}
			}
			g.quiesce()
			require.NotContains(t, g.names("target"), "victim", "for who blocks it holds at once")
			s.hangUp()
		})
		require.Equal(t, erased, blocked)
	})
}
