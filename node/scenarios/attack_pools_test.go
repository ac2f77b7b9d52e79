package scenarios

import (
	"fmt"
	"net/http"
	"net/url"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/presence"
)

var inRed, inBlue = msg{"pool": "red", "linger": true}, msg{"pool": "blue", "linger": true}

// Outsiders cannot tell whether a pool has members, and do not count towards its minimum.
func TestAttack_Pool_IsClosed(t *testing.T) {
	onOneNodeOrMore(t, func(t *testing.T, tw *town) {
		home := point(t, 37.5, 127)
		requireAlike(tw, []int{0, 2, 3}, func(g *ground, members int) []string {
			g.gather(home, nil, "spy", "a", "b")
			g.gather(home, inBlue, "blue", "c")
			g.gather(home, inRed, []string{"x", "y", "z"}[:members]...)
			require.Contains(t, g.outcome("spy", http.MethodPut, "/v1/me/strangers", inRed), "forbidden", breach)
			g.inPools("spy", "blue").expect(http.StatusForbidden, "PUT /v1/me/strangers", inRed)
			require.Equal(t, "forbidden", g.user("spy").request(msg{"type": "strangers", "on": true, "pool": "red"})["code"])
			g.as("blue", anyNode).expect(http.StatusForbidden, "PUT /v1/me/strangers", msg{"for_s": 86400})
			g.tick()
			require.Len(t, g.names("spy"), 2, breach)
			require.Empty(t, g.names("blue"), breach)
			return []string{g.everything("spy"), g.everything("blue")}
		})
	})
}

// A viewer who changes pool sees one pool in a tick, and cannot match the ids of two pools.
// Others see the change only at the tick, and then in one pool.
func TestAttack_Hopping_GivesOneListATick(t *testing.T) {
	onOneNodeOrMore(t, func(t *testing.T, tw *town) {
		g := newGround(tw)
		home := point(t, 37.5, 127)
		g.gather(home, inRed, "spy", "target", "red1", "red2")
		g.gather(home, inBlue, "blue1", "blue2", "blue3")
		g.tick()
		id, red, blue := g.idFor("spy", "target"), g.everything("red1"), g.everything("blue1")
		g.enrol(inBlue, "target")
		for _, again := range []func(){
			func() {},
			func() { g.ask("spy", http.MethodDelete, "/v1/me/strangers", nil) },
			func() {
				require.Equal(t, red+blue, g.everything("red1")+g.everything("blue1"))
				g.restart()
			},
		} {
			again()
			g.gather(home, inBlue, "spy")
			g.later(10 * time.Second)
			require.NotContains(t, g.names("spy"), "blue1", breach)
		}
		g.at("red1", home)
		g.tick()
		require.NotEqual(t, id, g.idFor("spy", "target"), breach)
		require.NotContains(t, g.names("red1"), "target")
	})
}

// The daily limit of cells is one for all pools, and a person beyond it is not listed where they were.
func TestAttack_Limit_IsSharedByPools(t *testing.T) {
	onOneNodeOrMore(t, func(t *testing.T, tw *town) {
		g := newGround(tw, func(c *config.Config) { c.Strangers.CellsPerDay = 2 })
		for i, pool := range []msg{{"pool": ""}, inRed, inBlue} {
			at := presence.AreaGrid.Snap(geo.Offset(point(t, 37.5, 127), float64(i)*16_000, 90))
			g.gather(at, pool, fmt.Sprint("a", i), fmt.Sprint("b", i), fmt.Sprint("c", i))
			g.enrol(pool, "spy")
			g.surely(map[string]geo.Point{"spy": at})
			g.tick()
			_, sees := g.names("spy")[fmt.Sprint("a", i)]
			require.Equal(t, i < 2, sees, "%s at place %d", breach, i)
		}
		require.Contains(t, g.everything("spy"), `"status":"limit"`)
		require.NotContains(t, g.names("a1"), "spy")
	})
}

// A cursor from any source shows only people on the caller's own pages.
func TestAttack_Cursor_GrantsNothing(t *testing.T) {
	onOneNodeOrMore(t, func(t *testing.T, tw *town) {
		g := newGround(tw, func(c *config.Config) { c.Strangers.Most = 2 })
		home := presence.AreaGrid.Snap(point(t, 37.5, 127))
		g.gather(home, inRed, "spy", "moves", "leaves", "hides", "a", "b", "c", "blocker")
		g.gather(geo.Offset(home, 1000, 90), inRed, "alone")
		g.gather(home, inBlue, "blue")
		g.gather(home, nil, "public", "d", "e", "f", "g")
		g.user("blocker").request(msg{"type": "friend", "op": "block", "user": "spy"})
		g.tick()
		cursors := []string{"0", "1", "2", "-1", "AAAAAAAAAAAAAAAA"}
		for _, user := range []string{"spy", "moves", "leaves", "hides", "alone"} {
			pages := g.as(user, anyNode).listPages()
			require.Greater(t, len(pages), 2)
			for _, page := range pages[:len(pages)-1] {
				cursors = append(cursors, page.More)
			}
		}
		g.enrol(msg{"pool": ""}, "leaves")
		g.share("hides", msg{"mode": "none"})
		g.surely(map[string]geo.Point{"moves": geo.Offset(home, 16_000, 90)})
		g.tick()
		require.ElementsMatch(t, []string{"a", "b", "c"}, namesIn(g.as("spy", anyNode).listPages()), breach)
		require.Len(t, namesIn(g.as("public", anyNode).listPages()), 2, "%s: the public has only one page", breach)
		for _, user := range []string{"spy", "moves", "leaves", "hides", "blue", "public"} {
			allowed := namesIn(g.as(user, anyNode).listPages())
			for _, cursor := range cursors {
				g.later(time.Second / 4) // stays within the rate limit
				status, body := g.call(http.MethodGet, "/v1/strangers?cursor="+url.QueryEscape(cursor), g.token(user), nil)
				require.Contains(t, []int{http.StatusOK, http.StatusBadRequest}, status, body)
				if status == http.StatusOK {
					require.Subset(t, allowed, namesIn([]listPage{decodeAs[listPage](t, body)}), "%s for %s", breach, user)
				}
			}
		}
	})
}

// A cell in which everybody is offline starts when somebody looks. The spy chooses that moment,
// but still gets the cards of the tick.
func TestAttack_Card_ChangesAtTheTick(t *testing.T) {
	onOneNodeOrMore(t, func(t *testing.T, tw *town) {
		g := newGround(tw)
		home := point(t, 37.5, 127)
		g.enrol(msg{"linger": true, "card": msg{"text": "old"}}, "target", "a")
		g.dropBy("target", home, 15)
		g.dropBy("a", home, 15)
		g.tick()
		g.later(time.Hour)
		g.enrol(msg{"card": msg{"text": "new"}}, "target")
		for _, spy := range []string{"spy", "accomplice"} {
			g.later(time.Minute)
			g.gather(home, nil, spy)
			g.quiesce()
			require.NotContains(t, g.everything(spy), `"new"`, breach)
			require.Contains(t, g.everything(spy), `"old"`)
		}
		g.tick()
		require.Contains(t, g.everything("spy"), `"new"`)
	})
}
