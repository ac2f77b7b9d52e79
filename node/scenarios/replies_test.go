package scenarios

import (
	"encoding/json"
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/gateway/httpapi"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/node/nodetest"
)

const greetingList = "/v1/me/greetings"

// listedGreeting is an entry of GET /v1/me/greetings.
type listedGreeting struct {
	ID, Name, State, User string
	Card                  msg
	Messages              []struct {
		Mine bool
		Text string
	}
}

// String has the state and the texts, with > before the user's own.
func (g listedGreeting) String() string {
	text := g.State
	for _, m := range g.Messages {
		text += map[bool]string{false: " ", true: " >"}[m.Mine] + m.Text
	}
	return text
}

func (tw *town) greetings(user string) []listedGreeting {
	return decodeAs[struct{ Greetings []listedGreeting }](tw.t, tw.ask(user, http.MethodGet, greetingList, nil)).Greetings
}

// reply answers the user's newest greeting.
func (tw *town) reply(status int, user string, body msg) string {
	tw.t.Helper()
	return tw.as(user, anyNode).expect(status, "POST "+greetingList+"/"+tw.greetings(user)[0].ID+"/reply", body)
}

// actOnGreeting calls /v1/strangers/{id}/action with the user's newest greeting.
func (tw *town) actOnGreeting(user, action string, body any) {
	tw.t.Helper()
	tw.as(user, anyNode).expect(204, "POST /v1/strangers/"+tw.greetings(user)[0].ID+"/"+action, body)
}

func (tw *town) requireGreetings(want string, users ...string) {
	tw.t.Helper()
	var got []listedGreeting
	for _, user := range users {
		got = append(got, tw.greetings(user)...)
	}
	require.Equal(tw.t, want, fmt.Sprint(got))
}

func (tw *town) openReports() (all []msg) {
	return decodeAs[struct{ Reports []msg }](tw.t, tw.holder(nodetest.Key, anyNode).expect(200, "GET /v1/reports", nil)).Reports
}

// withEvents adds events to the webhook of a square.
func (q *square) withEvents(events ...string) *square {
	q.cfg.Webhooks[0].Events = events
	q.restart()
	return q
}

func matchesLast(c *config.Config) { c.Strangers.MatchShare = "lasting" }

func TestReplies_PrecedeTheFriendship(t *testing.T) {
	onOneAndThreeNodes(t, func(t *testing.T, tw *town) {
		q := newSquare(tw, "ann bob cy")
		q.enrol(msg{"name": "Alex", "card": msg{"hat": "red"}}, "ann")
		ann, bob := q.user("ann"), q.user("bob")
		q.post(204, "ann", "greet", "bob", msg{"text": "Coffee?"})
		sent, received := q.greetings("ann")[0], q.greetings("bob")[0]
		require.Equal(t, []any{"bob", "Alex", msg{"hat": "red"}}, []any{sent.Name, received.Name, received.Card})
		bob.until(`"greetings":["` + received.ID + `"]`)
		ann.until(sent.ID)
		require.Contains(t, q.reply(409, "ann", msg{"text": "Hello?"}), `"conflict"`)
		for range 2 {
			q.reply(204, "bob", msg{"text": "Where?", "key": "k"})
		}
		ann.until(`{"type":"me","greetings":["` + sent.ID + `"]}`)
		q.reply(204, "ann", msg{"text": "<b>Hall</b>"})
		q.requireGreetings("[open >Coffee? Where? ><b>Hall</b> open Coffee? >Where? <b>Hall</b>]", "ann", "bob")
		require.NotContains(t, q.ask("ann", http.MethodGet, "/v1/me", nil), "bob")
		require.Empty(t, q.greetings("ann")[0].User)

		q.post(204, "bob", "greet", "ann", msg{"text": "Coming"})
		q.requireGreetings("[accepted >Coffee? Where? ><b>Hall</b> Coming]", "ann")
		received = q.greetings("bob")[0]
		require.Equal(t, []any{"ann", "Alex", msg{"hat": "red"}}, []any{received.User, received.Name, received.Card})
		require.NotRegexp(t, "Coffee|Where\\?|Hall|Coming|Alex", q.log.String())
	})
}

func TestReplies_RefuseInputPastALimit(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		q := newSquare(tw, "ann bob cy")
		q.post(204, "ann", "greet", "bob", nil)
		require.Contains(t, q.reply(400, "bob", msg{"text": strings.Repeat("x", 281)}), "280")
		require.Contains(t, q.reply(400, "bob", msg{"text": "x", "key": strings.Repeat("x", 65)}), "64")
		for _, text := range []string{"", " ", "\x1b[2J"} {
			require.Contains(t, q.reply(400, "bob", msg{"text": text}), `"field":"text"`)
		}
		for range 49 {
			q.later(time.Second)
			q.reply(204, "bob", msg{"text": strings.Repeat("🙂", 280)})
		}
		require.Contains(t, q.reply(429, "ann", msg{"text": "x"}), "50 messages")
		cy := q.as("cy", anyNode)
		for _, id := range []string{q.greetings("ann")[0].ID, "%00", "bob"} {
			cy.expect(404, "POST "+greetingList+"/"+id+"/reply", msg{"text": "x"})
			cy.expect(404, "DELETE "+greetingList+"/"+id, nil)
		}
		cy.expect(400, "GET "+greetingList+"?cursor=x", nil)
		q.holder(nodetest.Key, anyNode).expect(400, "GET /v1/reports?cursor=x", nil)
	})
}

func TestReplies_FollowClientFriendsUnlessConfigured(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		q := newSquare(tw, "ann bob cy", func(c *config.Config) { c.Auth.ClientFriends = new(false) })
		q.post(204, "ann", "greet", "bob", msg{"text": "hi"})
		q.caused(`stranger.greeted {"user":"bob","from":"ann","text":"hi"}`)
		require.Contains(t, q.ask("bob", http.MethodGet, greetingList, nil), `"match_share":"opt_in","replies":false`)
		q.reply(403, "bob", msg{"text": "hello"})
		q.cfg.Strangers.Replies = new(true)
		q.withEvents("stranger.replied").reply(204, "bob", msg{"text": "hello"})
		q.caused(`stranger.replied {"user":"ann","from":"bob","text":"hello"}`)
		q.holder(nodetest.Key, anyNode).ok(http.MethodPut, "/v1/users/ann/friends/bob", nil)
		q.requireGreetings("[accepted >hi hello]", "ann")
		require.Contains(t, q.ask("ann", http.MethodGet, "/v1/me", nil), `"share":{"mode":"area","until":`)
	})
}

func TestReplies_SurviveTheDeathOfANode(t *testing.T) {
	onNodes(t, 3, func(t *testing.T, tw *town) {
		q := newSquare(tw, "ann bob cy")
		q.post(204, "ann", "greet", "bob", msg{"text": "hi"})
		home, call := q.homeOf("bob"), "POST "+greetingList+"/"+q.greetings("bob")[0].ID+"/reply"
		q.as("bob", home).expect(204, call, msg{"text": "hello", "key": "k"})
		q.kill(home)
		q.wait(2 * time.Minute)
		q.requireGreetings("[open >hi hello]", "ann")
		q.as("bob", anyNode).expect(204, call, msg{"text": "hello", "key": "k"})
		q.requireGreetings("[open >hi hello open hi >hello]", "ann", "bob")
	})
}

func TestGreetings_NotifyByAliasAndWithoutTheText(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		q := newSquare(tw, "ann bob cy")
		q.ask("bob", http.MethodPut, "/v1/me", msg{"name": "Robert"})
		q.enrol(msg{"name": "<Fox>"}, "ann")
		q.withEvents("notification").here(point(t, 52.5, 13.4), "bob", "cy")
		q.at("ann", point(t, 52.5, 13.4))
		q.tick()
		notified := func(user, about, name, alias, event string) {
			t.Helper()
			q.wait(2 * time.Second)
			id := q.greetings(user)[0].ID
			q.mu.Lock()
			for i, body := range q.events {
				q.events[i] = regexp.MustCompile(`"ts":\d+,`).ReplaceAllString(strings.ReplaceAll(body, id, "ID"), "")
			}
			q.mu.Unlock()
			q.caused(fmt.Sprintf(`notification {"user":"%s","notification":{"type":"greeting","user":"%s","user_name":"%s","name":"%s","event":"%s","greeting":"ID"}}`, user, about, name, alias, event))
		}
		q.post(204, "ann", "greet", "bob", msg{"text": "secret"})
		notified("bob", "ID", `\u003cFox\u003e`, `\u003cFox\u003e`, "message")
		q.reply(204, "bob", msg{"text": "secret"})
		notified("ann", "ID", "bob", "bob", "message")
		q.actOnGreeting("bob", "greet", nil)
		notified("ann", "bob", "Robert", "bob", "accepted")
	})
}

func TestGreetings_CanBeWithdrawnAfterAnOptOut(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		q := newSquare(tw, "kim lee cy")
		lee := q.user("lee")
		q.post(204, "kim", "greet", "lee", msg{"text": "hi"})
		q.ask("kim", http.MethodDelete, "/v1/me/strangers", nil)
		q.ask("kim", http.MethodDelete, greetingList+"/"+q.greetings("kim")[0].ID, nil)
		id := q.greetings("lee")[0].ID
		lee.until(`"requests":[{"user":"` + id + `","removed":true}]`)
		require.Equal(t, "not_found", lee.friend("accept", id)["code"])
		q.requireGreetings("[open hi]", "kim", "lee")
	})
}

// farList returns what a map that is opened now shows.
func (tw *town) farList(user, device string) (*rawClient, string) {
	s := tw.as(user, anyNode).connect(device)
	s.request(msg{"type": "far", "on": true})
	tw.later(2 * time.Second)
	list, err := json.Marshal(s.await("far", nil))
	require.NoError(tw.t, err)
	return s, string(list)
}

func TestMatches_EndWithTheOptIn(t *testing.T) {
	optOut := func(q *square) { q.ask("kim", http.MethodDelete, "/v1/me/strangers", nil) }
	for name, end := range map[string]func(*square){
		"opt-out": optOut,
		"expiry":  func(q *square) { q.enrol(msg{"for_s": 60}, "kim"); q.later(time.Minute) },
	} {
		t.Run(name, func(t *testing.T) {
			onOneAndThreeNodes(t, func(t *testing.T, tw *town) {
				q := newSquare(tw, "kim lee cy", keepingLastKnown)
				fair, home := point(t, 52.5, 13.4), point(t, 48.1, 11.6)
				q.post(204, "kim", "greet", "lee", nil)
				q.actOnGreeting("lee", "greet", nil)
				q.surely(map[string]geo.Point{"kim": fair, "lee": home})
				q.tick()
				q.at("kim", fair)
				q.tick()
				open, list := q.farList("lee", "open")
				require.Contains(t, list, `"user":"kim"`)

				end(q)
				q.wait(5 * time.Second)
				q.later(2 * time.Minute)
				q.enrol(nil, "kim")
				q.surely(map[string]geo.Point{"kim": geo.Offset(home, 50_000, 0)})
				q.tick()
				q.tick()
				frames := open.takeUnread()
				var last string
				for _, frame := range frames {
					if typeOf(frame) == "far" {
						last = frame
					}
				}
				require.Contains(t, last, `"far":[],"gone":[{"user":"kim"`, frames)
				_, list = q.farList("lee", "new")
				require.NotContains(t, list, "kim")
				require.Zero(t, q.lastKnownOf("kim", "lee"))

				q.share("kim", msg{"user": "lee", "mode": "area"})
				optOut(q)
				q.surely(map[string]geo.Point{"kim": fair})
				q.tick()
				q.tick()
				_, list = q.farList("lee", "later")
				require.Contains(t, list, `"user":"kim"`, "she has chosen to keep sharing")
			})
		})
	}
}

func TestMatches_ShareNothingAfterAnOptOut(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		q := newSquare(tw, "kim lee cy", keepingLastKnown)
		q.post(204, "kim", "greet", "lee", nil)
		q.ask("kim", http.MethodDelete, "/v1/me/strangers", nil)
		q.surely(map[string]geo.Point{"kim": point(t, 48.1, 11.6)})
		require.Equal(t, "ok", q.user("lee").friend("accept", "kim")["type"])
		q.tick()
		q.at("kim", point(t, 48.1, 11.6))
		q.tick()
		_, list := q.farList("lee", "map")
		require.NotContains(t, list, "kim")
	})
}

func TestReports_HaveTheTextsWhateverNamesTheOffender(t *testing.T) {
	for name, report := range map[string]func(q *square){
		"the greeting": func(q *square) {
			q.actOnGreeting("bob", "block", nil)
			q.actOnGreeting("ann", "report", msg{"reason": "rude"})
		},
		"the list": func(q *square) { q.post(204, "ann", "report", "bob", msg{"reason": "rude"}) },
		"a former match": func(q *square) {
			q.actOnGreeting("bob", "greet", nil)
			q.user("bob").friend("block", "ann")
			q.as("ann", anyNode).expect(204, "POST /v1/strangers/bob/report", msg{"reason": "rude"})
		},
	} {
		t.Run(name, func(t *testing.T) {
			onOneNode(t, func(t *testing.T, tw *town) {
				q := newSquare(tw, "ann bob cy")
				q.post(204, "ann", "greet", "bob", msg{"text": "hi"})
				q.reply(204, "bob", msg{"text": "insult"})
				report(q)
				all := q.openReports()
				require.Len(t, all, 1)
				require.Subset(t, all[0], msg{"user": "bob", "by": "ann", "reason": "rude", "name": "bob", "text": "insult"})
				require.Regexp(t, `^\[map\[from:ann text:hi ts:\S+\] map\[from:bob text:insult ts:\S+\]\]$`, fmt.Sprint(all[0]["messages"]))
				q.wait(2 * time.Second)
				q.mu.Lock()
				defer q.mu.Unlock()
				require.Regexp(t, `"stranger.reported".*"text":"insult","messages":\[{"from":"ann"`, q.events[len(q.events)-1])
				require.NotRegexp(t, "insult|rude", q.log.String())
			})
		})
	}
}

func TestReports_AreKeptWithoutAWebhookAndNeedTheirScope(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		moderator := tw.scopedKey("moderator", "reports")
		earlier := tw.scopedKey("earlier", "users", "presence", "rooms", "history.read", "history.delete")
		g := newGround(tw)
		g.gather(point(t, 52.5, 13.4), nil, "ann", "bob", "cy")
		g.tick()
		g.ask("ann", http.MethodPost, "/v1/strangers/"+g.idFor("ann", "bob")+"/report", msg{"reason": "rude"})
		path := fmt.Sprint("/v1/reports/", g.openReports()[0]["id"])
		g.holder(earlier, anyNode).expect(403, "GET /v1/reports", nil)
		g.holder(earlier, anyNode).expect(403, "DELETE "+path, nil)
		g.holder(earlier, anyNode).expect(201, "POST /v1/users/ann/invites", "{}")
		g.as("ann", anyNode).expect(401, "GET /v1/reports", nil)
		health := g.admin(0).ok(http.MethodGet, "/v1/health", nil)
		require.Regexp(t, ` 1 open report; read it with kith reports\.".*"open_reports":1`, health)
		require.NotContains(t, health, "rude")
		g.holder(moderator, anyNode).expect(204, "DELETE "+path, nil)
		require.NotContains(t, g.admin(0).ok(http.MethodGet, "/v1/health", nil), "open report")
		g.holder(moderator, anyNode).expect(404, "DELETE "+path, nil)
		require.JSONEq(t, `{"reports":[]}`, g.holder(moderator, anyNode).expect(200, "GET /v1/reports", nil))
	})
}

func TestSuspension_WithholdsWhatTheUserHasSent(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		q := newSquare(tw, "ann bob cy", memberInvites)
		q.befriend("bob", "cy")
		q.befriend("bob", "dee")
		q.ask("bob", http.MethodPost, "/v1/me/introductions", msg{"a": "cy", "b": "dee"})
		q.ask("bob", http.MethodPut, "/v1/me/places/bar", msg{"name": "Bar", "lat": 1, "lng": 1, "radius_m": 100})
		q.ask("bob", http.MethodPut, "/v1/me/places/bar/offers/cy", nil)
		q.post(204, "bob", "greet", "ann", msg{"text": "insult"})
		ann, operator := q.user("ann"), q.holder(nodetest.Key, anyNode)
		offered := func() (all []bool) {
			for _, call := range [][2]string{{"ann", "/v1/me"}, {"ann", greetingList}, {"cy", "/v1/me/introductions"}, {"cy", "/v1/me/places"}} {
				all = append(all, strings.Contains(q.ask(call[0], http.MethodGet, call[1], nil), "bob"))
			}
			return all
		}
		id := q.greetings("ann")[0].ID
		operator.expect(204, "PUT /v1/users/bob/suspension", nil)
		require.NotContains(t, offered(), true)
		ann.until(`"requests":[{"user":"` + id + `","removed":true}]`)
		for _, sender := range []string{id, "bob"} {
			require.Equal(t, "not_found", ann.friend("accept", sender)["code"])
		}
		operator.expect(204, "DELETE /v1/users/bob/suspension", nil)
		require.NotContains(t, offered(), false)
		ann.until(`"requests":[{"user":"` + id + `","stranger":true,"name":"bob","text":"insult"}]`)
	})
}

func TestInvites_AdmitBrowsersToPools(t *testing.T) {
	onOneAndThreeNodes(t, func(t *testing.T, tw *town) {
		operator := newGround(tw).holder(nodetest.Key, anyNode)
		const invite = "POST /v1/users/ann/invites"
		require.Contains(t, operator.expect(400, invite, msg{"pools": []string{"a\nb"}}), "pools[0]")
		browser := tw.redeem(decodeAs[httpapi.OwnInviteBody](t, operator.expect(201, invite, msg{"pools": []string{"fair"}})), 201)
		operator.expect(201, invite, "{}")
		require.Contains(t, browser.ok(http.MethodGet, "/v1/me", nil), `"pools":["fair"]`)
		browser.expect(200, "PUT /v1/me/strangers", msg{"pool": "fair"})
		browser.expect(403, "PUT /v1/me/strangers", msg{"pool": "club"})
		require.Equal(t, "ok", browser.connect("tablet").request(msg{"type": "strangers", "on": true, "pool": "fair"})["type"])
		tw.as("ann", anyNode).expect(403, "PUT /v1/me/strangers", msg{"pool": "fair"})
		operator.expect(201, invite, msg{"pools": []string{}})
		browser.expect(403, "PUT /v1/me/strangers", msg{"pool": "fair"})
	})
}

func TestStrangers_OneFixInANewCellAsksForAnother(t *testing.T) {
	for name, meanwhile := range map[string]func(*ground){
		"in a new session":    func(g *ground) { g.restart() },
		"in the same session": func(g *ground) { g.later(time.Minute) },
	} {
		t.Run(name, func(t *testing.T) {
			onOneNode(t, func(t *testing.T, tw *town) {
				g, before := newGround(tw), point(t, 52.5, 13.4)
				there := geo.Offset(before, 4400, 0)
				g.gather(before, nil, "ann")
				g.tick()
				meanwhile(g)
				g.gather(there, nil, "a", "b", "c")
				g.at("ann", there)
				g.tick()
				g.tick()
				require.Contains(t, g.everything("ann"), `"status":"no_fix","cause":"unconfirmed"`)
				g.at("ann", there)
				g.quiesce()
				require.Contains(t, g.everything("ann"), `"status":"ok"`)
				g.tick()
				require.Len(t, g.names("ann"), 3)
			})
		})
	}
}

func TestGreetings_ListCostsTheSameWithTenTimesAsManyUsers(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		meter := newGrowth(tw)
		g, cell := newGround(tw), point(t, 52.5, 13.4)
		var users []string
		cost := func(n int) int64 {
			first := len(users)
			for i := first; i < n; i++ {
				users = append(users, fmt.Sprint("u", i))
			}
			g.gather(cell, nil, users[first:]...)
			g.tick()
			for i := first; i < n; i += 2 {
				g.ask(users[i], http.MethodPost, "/v1/strangers/"+g.idFor(users[i], users[i+1])+"/greet", nil)
			}
			g.quiesce()
			before := meter.counters["SQL steps"]()
			require.Len(t, g.greetings("u1"), 1)
			return meter.counters["SQL steps"]() - before
		}
		few := cost(6)
		require.InEpsilon(t, few, cost(60), 0.1)
	})
}
