package scenarios

import (
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/presence"
)

const blockList = "/v1/me/strangers/blocks"

// departures are the ways in which the target leaves the spy's list. After the last two, the
// target has no public alias.
var departures = []func(g *ground){
	func(g *ground) {
		g.ask("target", http.MethodPost, "/v1/strangers/"+g.idFor("target", "spy")+"/block", msg{})
	},
	func(g *ground) { g.at("target", point(g.t, 38, 127)) },
	func(g *ground) { g.share("target", msg{"mode": "none"}) },
	func(g *ground) { g.ask("target", http.MethodDelete, "/v1/me/strangers", nil) },
	func(g *ground) { g.enrol(inRed, "target") },
	func(g *ground) { g.ask("target", http.MethodDelete, "/v1/me", nil) },
}

// afterDeparture returns the spy's id of a target who has since left the list.
func (g *ground) afterDeparture(depart func(*ground)) string {
	g.t.Helper()
	g.gather(point(g.t, 37.5, 127), nil, "target", "spy", "a", "b")
	g.tick()
	id := g.idFor("spy", "target")
	depart(g)
	g.tick()
	require.Len(g.t, g.names("spy"), 2)
	return id
}

// The sender cannot tell whether a greeting arrived, also not by what is left of the daily limit.
func TestAttack_Greeting_AnswerIsAlwaysTheSame(t *testing.T) {
	onOneNodeOrMore(t, func(t *testing.T, tw *town) {
		requireAlike(tw, sample(departures), func(g *ground, depart func(*ground)) (observed []string) {
			ids := []string{g.afterDeparture(depart)}
			for i := range 20 {
				tick := g.node.Strangers.TickAt(presence.Millis(g.now.now().UnixMilli()))
				ids = append(ids, g.node.Strangers.ID(g.id("spy"), presence.UserID(1000+i), tick).String()) // as of erased users
			}
			for _, id := range ids {
				g.later(time.Second)
				observed = append(observed, g.outcome("spy", http.MethodPost, "/v1/strangers/"+id+"/greet", msg{"text": "hello"}))
			}
			require.Equal(t, "204 ", observed[0])
			require.Contains(t, observed[len(observed)-1], "too_many", breach)
			return append(observed, g.ask("spy", http.MethodGet, "/v1/me", nil), g.everything("spy"))
		})
	})
}

// A greeting carries the alias, and never the name of the account.
func TestAttack_Alias_HidesTheAccount(t *testing.T) {
	onOneNodeOrMore(t, func(t *testing.T, tw *town) {
		g := newGround(tw)
		g.gather(point(t, 37.5, 127), nil, "spy", "a", "b")
		g.gather(point(t, 37.5, 127), msg{"name": "Robin"}, "target")
		g.ask("target", http.MethodPut, "/v1/me", msg{"name": "Real Name"})
		g.tick()
		s := g.user("spy")
		g.ask("target", http.MethodPost, "/v1/strangers/"+g.idFor("target", "spy")+"/greet", msg{"text": "hello"})
		observed := s.until(`"type":"request"`)
		require.Contains(t, observed, "Robin")
		for _, op := range []string{"block", "unblock", "request"} {
			observed += g.ask("spy", http.MethodGet, "/v1/me", nil)
			require.Equal(t, "ok", s.request(msg{"type": "friend", "op": op, "user": "target"})["type"])
		}
		observed += g.ask("spy", http.MethodGet, "/v1/me", nil) + fmt.Sprint(s.seen)
		require.NotContains(t, observed, "Real Name", breach)
	})
}

// An id is of no use to an accomplice.
func TestAttack_Ids_WorkOnlyForTheirViewer(t *testing.T) {
	onOneNodeOrMore(t, func(t *testing.T, tw *town) {
		g := newGround(tw)
		g.gather(point(t, 37.5, 127), nil, "target", "spy", "accomplice")
		g.tick()
		id := g.idFor("spy", "target")
		for _, op := range []string{"greet", "block", "report"} {
			path := "/v1/strangers/" + id + "/" + op
			require.Contains(t, g.outcome("accomplice", http.MethodPost, path, msg{}), "not_found", breach)
			g.ask("spy", http.MethodPost, path, msg{})
		}
	})
}

// Neither a report nor the list of blocks shows who the stranger is, why they left, or which
// alias they have taken since.
func TestAttack_Blocks_ListIsTheCallersOwn(t *testing.T) {
	report := func(g *ground, depart func(*ground)) []string {
		id := g.afterDeparture(depart)
		answer := g.outcome("spy", http.MethodPost, "/v1/strangers/"+id+"/report", msg{"reason": "rude"})
		list := g.blocksOf("spy")
		require.Len(g.t, list, 1)
		require.NotEqual(g.t, "Robin", list[0].Name, breach)
		return []string{
			answer, g.ask("spy", http.MethodGet, blockList, nil), g.ask("spy", http.MethodGet, "/v1/me", nil),
			g.outcome("spy", http.MethodDelete, blockList+"/"+list[0].ID, nil),
		}
	}
	blockAndRename := func(g *ground) {
		departures[0](g)
		g.enrol(msg{"name": "Robin"}, "target")
	}
	onOneNodeOrMore(t, func(t *testing.T, tw *town) {
		requireAlike(tw, sample(departures[:4]), report)
		requireAlike(tw, sample([]func(*ground){blockAndRename, departures[4], departures[5]}), report)
	})
}

func (g *ground) blocksOf(user string) []one {
	return decodeAs[struct{ Blocks []one }](g.t, g.ask(user, http.MethodGet, blockList, nil)).Blocks
}

// Calls by public id do not test a guess of who a blocked stranger is.
func TestAttack_Guess_ByPublicID(t *testing.T) {
	onOneNodeOrMore(t, func(t *testing.T, tw *town) {
		requireAlike(tw, []string{"guess", "other"}, func(g *ground, target string) (observed []string) {
			for _, user := range []string{"guess", "other"} {
				g.at(user, point(t, 37.5, 127))
			}
			g.gather(point(t, 37.5, 127), nil, "spy", "a", "b")
			g.gather(point(t, 37.5, 127), msg{"name": "Robin"}, target)
			g.tick()
			g.ask("spy", http.MethodPost, "/v1/strangers/"+g.idFor("spy", "Robin")+"/block", msg{})
			list, s := g.blocksOf("spy"), g.user("spy")
			for _, op := range []string{"unblock", "block", "unblock"} {
				s.request(msg{"type": "friend", "op": op, "user": "guess"})
				g.tick()
				observed = append(observed, s.last, g.ask("spy", http.MethodGet, "/v1/me", nil), g.everything("spy"))
				require.Equal(t, list, g.blocksOf("spy"), breach)
			}
			return observed
		})
	})
}

// Lifting a block shows the person under the next day's id, so one account can link only five a day.
func TestAttack_Lifting_LinksFewIds(t *testing.T) {
	onOneNodeOrMore(t, func(t *testing.T, tw *town) {
		g := newGround(tw)
		home, people := point(t, 37.5, 127), []string{"spy", "a", "b", "t0", "t1", "t2", "t3", "t4", "t5", "t6"}
		g.gather(home, nil, people...)
		g.tick()
		for _, name := range people[3:] {
			g.ask("spy", http.MethodPost, "/v1/strangers/"+g.idFor("spy", name)+"/block", msg{})
		}
		g.later(24 * time.Hour)
		for range 2 {
			for _, block := range g.blocksOf("spy") {
				g.outcome("spy", http.MethodDelete, blockList+"/"+block.ID, nil)
			}
			g.ask("spy", http.MethodDelete, "/v1/me/strangers", nil)
			g.restart()
			g.gather(home, nil, people...)
			g.tick()
			require.Len(t, g.names("spy"), 2+5, breach)
		}
	})
}

// The spy greets Robin, and later somebody under another id. Nothing shows whether that is Robin again.
func TestAttack_Conversations_LinkNoIds(t *testing.T) {
	const greet = "/v1/strangers/%s/greet"
	for name, change := range map[string]func(*ground) (fields msg){
		"days":  func(g *ground) msg { g.later(24 * time.Hour); return msg{} },
		"pools": func(*ground) msg { return msg{"pool": "red"} },
	} {
		t.Run(name, func(t *testing.T) {
			onOneAndThreeNodes(t, func(t *testing.T, tw *town) {
				requireAlike(tw, []string{"target", "other"}, func(g *ground, second string) (observed []string) {
					home := point(t, 37.5, 127)
					g.gather(home, nil, "spy", "a", "b", "c", "other", "target")
					g.tick()
					g.ask("spy", http.MethodPost, fmt.Sprintf(greet, g.idFor("spy", "target")), msg{"text": "first"})
					fields := change(g)
					g.gather(home, fields, "spy", "a", "b", "c")
					fields["name"] = "Robin"
					g.gather(home, fields, second)
					g.tick()
					g.tick()
					again, spy := fmt.Sprintf(greet, g.idFor("spy", "Robin")), g.user("spy")
					g.newsOf(spy)
					observe := func() {
						observed = append(append(observed, g.observeGreetings("spy")...), g.newsOf(spy)...)
					}
					for range 2 {
						observed = append(observed, g.outcome("spy", http.MethodPost, again, msg{"text": "second"}))
						observe()
						g.reply(204, "target", msg{"text": "hello"})
						observe()
						observed = append(observed, g.outcome("spy", http.MethodDelete, greetingList+"/"+g.greetings("spy")[0].ID, nil))
						g.letFramesPass()
					}
					g.ask("spy", http.MethodPost, again, msg{"text": "third"})
					g.outcome("target", http.MethodPost, fmt.Sprintf(greet, g.greetings("target")[0].ID), nil)
					observed = append(observed, g.observeGreetings("spy")...)
					require.Contains(t, observed[len(observed)-1], `"state":"accepted"`, breach)
					return regexp.MustCompile(`"ts":\d+|\n`).Split(strings.Join(withoutGreetingIDs(observed), "\n"), -1)
				})
			})
		})
	}
}
