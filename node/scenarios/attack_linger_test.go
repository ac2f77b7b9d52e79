package scenarios

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/presence"
)

var lingering = msg{"linger": true}

// survey has three spies look from places at growing distances, and returns all their pages.
func (g *ground) survey(middle geo.Point, distances ...float64) (observed []string) {
	g.t.Helper()
	for _, far := range distances {
		where := map[string]geo.Point{}
		for ray := range rays {
			where[fmt.Sprint("spy", ray)] = geo.Offset(middle, far, float64(ray)*120+10)
		}
		g.surely(where)
		g.tick()
		for ray := range rays {
			observed = append(observed, g.everything(fmt.Sprint("spy", ray)))
		}
	}
	require.Contains(g.t, fmt.Sprint(observed), "target")
	return observed
}

// Wherever in a cell a person went offline, all pages of a pool are the same, with their cards
// and cursors, before and after a restart.
func TestAttack_Linger_OneCell(t *testing.T) {
	onOneNodeOrMore(t, func(t *testing.T, tw *town) {
		cell := presence.AreaGrid.Snap(point(t, 37.5, 127))
		optIn := msg{"linger": true, "pool": "red", "card": msg{"text": "hello"}}
		requireAlike(tw, sample(corners(cell)), func(g *ground, target geo.Point) []string {
			g.gather(cell, optIn, "a", "b", "c", "spy0", "spy1", "spy2")
			g.enrol(optIn, "target")
			g.dropBy("target", target, 15)
			observed := g.survey(cell, 100, 1000, 2000)
			require.Contains(t, observed[0], `"more"`)
			g.restart()
			return append(observed, g.survey(cell, 1900, 2400)...)
		}, func(c *config.Config) { c.Strangers.Most, c.Strangers.MinPeople = 2, 1 })
	})
}

// sample returns all secrets for `make attack`, and otherwise the first and the last.
func sample[S any](secrets []S) []S {
	if attacking() {
		return secrets
	}
	return []S{secrets[0], secrets[len(secrets)-1]}
}

// A viewer cannot get a second observation within a tick, by looking late from a new place,
// by reconnecting or through a restart. The target's change stays secret until the tick.
func TestAttack_Restart_ShowsNothingEarly(t *testing.T) {
	west := presence.AreaGrid.Snap(point(t, 37.5, 127))
	east := presence.AreaGrid.Snap(geo.Offset(west, 1000, 90))
	changes := []func(g *ground){
		func(g *ground) { g.dropBy("target", west, 15) },
		func(g *ground) { g.enrol(msg{"name": "Robin", "card": msg{"text": "new"}}, "target") },
		func(g *ground) { g.gather(west, lingering, "newcomer") },
		func(g *ground) { g.dropBy("target", east, 15) },
	}
	onOneNodeOrMore(t, func(t *testing.T, tw *town) {
		requireAlike(tw, changes, func(g *ground, change func(*ground)) (observed []string) {
			g.gather(west, lingering, "a", "b", "c", "spy")
			g.gather(east, lingering, "d", "e", "f")
			g.at("late", west)
			g.enrol(lingering, "target")
			g.dropBy("target", west, 15)
			g.tick()
			g.later(time.Minute)
			change(g)
			look := func(spy string) {
				g.gather(west, nil, spy)
				g.later(10 * time.Second)
				g.at(spy, west)
				g.quiesce()
				observed = append(observed, g.everything(spy))
			}
			look("late")
			g.restart()
			look("spy")
			require.Contains(t, observed[1], `"a"`, "the list is back")
			return observed
		})
	})
}

// A person who lingers is gone by the next tick after a protective choice, and a restart does
// not bring them back.
func TestAttack_Linger_EndsWithConsent(t *testing.T) {
	onOneNodeOrMore(t, func(t *testing.T, tw *town) {
		g := newGround(tw)
		home := point(t, 37.5, 127)
		g.gather(home, lingering, "a", "b", "spy")
		g.enrol(msg{"linger": true, "for_s": 300}, "expires")
		g.enrol(lingering, "hides", "leaves", "erased", "blocks")
		for _, user := range []string{"expires", "hides", "leaves", "erased", "blocks"} {
			g.dropBy(user, home, 15)
		}
		g.tick()
		g.later(3 * time.Minute)
		require.Len(t, g.names("spy"), 7)
		g.share("hides", msg{"mode": "none"})
		g.ask("leaves", http.MethodDelete, "/v1/me/strangers", nil)
		g.ask("erased", http.MethodDelete, "/v1/me", nil)
		s := g.user("blocks")
		s.request(msg{"type": "friend", "op": "block", "user": "spy"})
		s.hangUp()
		g.syncChanges()
		for range 2 {
			g.tick()
			require.Equal(t, map[string]string{"a": "<1", "b": "<1"}, g.names("spy"), breach)
			g.restart()
			g.at("spy", home)
		}
	})
}

// The status, and the rest of an empty list, do not count the people who are too few to be shown.
func TestAttack_Status_CountsNobody(t *testing.T) {
	onOneNodeOrMore(t, func(t *testing.T, tw *town) {
		home := presence.AreaGrid.Snap(point(t, 37.5, 127))
		requireAlike(tw, []int{0, 1, 2}, func(g *ground, people int) (observed []string) {
			optIn := msg{"linger": true, "pool": "red"}
			for _, user := range []string{"a", "b"} {
				g.at(user, home)
			}
			g.gather(home, optIn, []string{"a", "b"}[:people]...)
			g.gather(geo.Offset(home, 1000, 90), optIn, "spy", "hidden")
			g.share("hidden", msg{"mode": "none"})
			g.enrol(optIn, "no_fix", "rough")
			g.user("no_fix")
			g.user("rough")
			g.dropBy("rough", home, 2000)
			g.tick()
			for _, user := range []string{"spy", "hidden", "no_fix", "rough"} {
				observed = append(observed, g.everything(user))
			}
			require.Contains(t, observed[0], `"status":"ok"`)
			return observed
		}, func(c *config.Config) { c.Strangers.Most = 1 })
	})
}
