package scenarios

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/gateway/httpapi"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/node/nodetest"
)

// listed describes the people in one list of a response, as "ID" or "ID via ID".
func listed(t *testing.T, body, list string) (all []string) {
	people, _ := decodeAs[map[string]any](t, body)[list].([]any)
	for _, p := range people {
		person := p.(map[string]any)
		all = append(all, strings.TrimSuffix(fmt.Sprint(person["user"], " via ", person["via"]), " via <nil>"))
	}
	return all
}

func (c *caller) people(list string) []string {
	path := map[bool]string{false: "/v1/me", true: "/v1/me/introductions"}[list == "introductions"]
	return listed(c.tw.t, c.ok(http.MethodGet, path, nil), list)
}

func secretOf(invite httpapi.OwnInviteBody) string {
	_, secret, _ := strings.Cut(invite.URL, "/#signin=")
	return secret
}

func TestIntroductions_AnInviteSendsTheTickedRequests(t *testing.T) {
	onOneAndThreeNodes(t, func(t *testing.T, tw *town) {
		ann, anybody := tw.start(memberInvites).browserOf("ann"), tw.holder("", anyNode)
		for _, friend := range []string{"ben", "dora", "emil", "late"} {
			tw.befriend("ann", friend)
		}
		tw.ask("ben", http.MethodPut, "/v1/me", msg{"name": "Ben"})
		ben := tw.user("ben").at(0)
		invite := ann.invite(`{"name":"Clara","introduce":["ben","dora","emil","ben"]}`)
		clara := string(invite.User)
		ann.expect(204, "DELETE /v1/me/friends/emil", nil)
		ann.expect(204, "POST /v1/me/introductions", msg{"a": clara, "b": "late"})
		preview := anybody.expect(200, "POST /v1/signin/preview", msg{"invite": secretOf(invite)})
		require.ElementsMatch(t, []string{"ben via ann", "dora via ann"}, listed(t, preview, "introduce"))
		require.Contains(t, preview, `"name":"Ben"`)
		require.Empty(t, tw.as("ben", anyNode).people("requests"))

		redeemed := anybody.expect(201, "POST /v1/signin/redeem", msg{"invite": secretOf(invite), "introduce": []string{"ben", "emil", "late"}})
		browser := tw.holder(decodeAs[struct{ Key string }](t, redeemed).Key, anyNode)
		require.Equal(t, []string{"ben"}, browser.people("asked"))
		require.Equal(t, []string{"late via ann"}, browser.people("introductions"), "the preview did not show it")
		require.Equal(t, "ann", ben.await("request", nil)["via"])
		require.Equal(t, "ann", tw.as("ben", anyNode).connect("tablet").await("request", nil)["via"])
		require.Equal(t, []string{clara + " via ann"}, tw.as("ben", anyNode).people("requests"))

		phone := browser.connect("phone").at(100)
		require.Empty(t, browser.near())
		require.Empty(t, tw.as("ben", anyNode).near())
		tw.ask("ben", http.MethodPut, "/v1/me/friends/"+clara, nil)
		phone.sees("ben", 100)
		ben.sees(clara, 100)

		require.Equal(t, []string{"dora"}, tw.redeem(ann.invite(`{"name":"Fay","introduce":["dora"]}`), 201).people("asked"), "by default, all are ticked")
		none := anybody.expect(201, "POST /v1/signin/redeem", msg{"invite": secretOf(ann.invite(`{"name":"Gus","introduce":["dora"]}`)), "introduce": []string{}})
		require.Empty(t, tw.holder(decodeAs[struct{ Key string }](t, none).Key, anyNode).people("asked"))
		tw.ask("dora", http.MethodPost, "/v1/me/choices", msg{"choice": msg{"type": "friend", "op": "remove", "user": "ann"}})
		require.Empty(t, tw.as("dora", anyNode).people("requests"), "ann is no longer her friend")
	})
}

func TestIntroductions_OfTwoFriends(t *testing.T) {
	onOneAndThreeNodes(t, func(t *testing.T, tw *town) {
		tw.start(memberInvites).befriend("ann", "ben")
		tw.befriend("ann", "clara")
		ann, ben, clara := tw.as("ann", anyNode), tw.as("ben", anyNode), tw.as("clara", anyNode)
		socket := ben.connect("phone")
		introduce := func() {
			require.Empty(t, ann.expect(204, "POST /v1/me/introductions", msg{"a": "ben", "b": "clara"}))
		}
		choose := func(c *caller, op, user string) {
			s := c.connect("laptop")
			defer s.hangUp()
			require.Equal(t, "ok", s.request(msg{"type": "friend", "op": op, "user": user})["type"])
		}
		introduce()
		introduce()
		socket.await("me", func(m msg) bool { return m["introductions"] == true })
		require.Equal(t, []string{"clara via ann"}, ben.people("introductions"))
		require.Empty(t, append(clara.people("introductions"), clara.people("requests")...))
		ben.expect(204, "DELETE /v1/me/introductions/nobody", nil)

		for blocker, other := range map[*caller]string{ben: "clara", clara: "ben"} {
			choose(blocker, "block", other)
			introduce()
			require.Empty(t, ben.people("introductions"))
			choose(blocker, "unblock", other)
		}

		choose(ben, "request", "clara")
		require.Equal(t, []string{"ben via ann"}, clara.people("requests"))
		clara.expect(204, "DELETE /v1/me/friends/ben", nil)
		require.Empty(t, ben.people("introductions"), "a declined request is not offered again")

		introduce()
		tw.befriend("ben", "clara")
		require.Empty(t, ben.people("introductions"))
		clara.expect(204, "DELETE /v1/me/friends/ben", nil)
		require.Empty(t, ben.people("introductions"), "nor is a friendship that has ended")

		introduce()
		tw.holder(nodetest.Key, anyNode).ok(http.MethodDelete, "/v1/users/ann", nil)
		require.Empty(t, ben.people("introductions"))
	})
}

func TestIntroductions_LimitsAndRefusals(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		ann := tw.start(memberInvites).browserOf("ann")
		tw.befriend("ann", "ben")
		tw.befriend("ben", "stranger")
		var many []string
		for i := range 21 {
			many = append(many, crowdUser(i))
			tw.befriend("ann", many[i])
			ann.expect(204, "POST /v1/me/introductions", msg{"a": "ben", "b": many[i]})
			tw.wait(time.Second)
		}
		tw.restart()
		offered := tw.as("ben", anyNode).people("introductions")
		require.Equal(t, []any{20, "u0020 via ann", "u0001 via ann"}, []any{len(offered), offered[0], offered[19]})

		friends := ann.people("friends")
		ann.expect(400, "POST /v1/me/invites", msg{"name": "Clara", "introduce": many})
		ann.expect(400, "POST /v1/me/invites", msg{"introduce": []string{"ben"}})
		ann.expect(400, "POST /v1/me/introductions", msg{"a": "ben", "b": "ben"})
		for _, other := range []string{"stranger", "nobody", "ann"} {
			require.Contains(t, ann.expect(404, "POST /v1/me/invites", msg{"name": "Clara", "introduce": []string{"ben", other}}), "only your own friends")
			require.Contains(t, ann.expect(404, "POST /v1/me/introductions", msg{"a": "ben", "b": other}), "only your own friends")
		}
		tw.holder(tw.pixelKey(anyNode, "ann"), anyNode).expect(403, "POST /v1/me/introductions", msg{"a": "ben", "b": many[0]})
		refused := func(status int, why string) {
			require.Contains(t, ann.expect(status, "POST /v1/me/invites", msg{"name": "Clara", "introduce": []string{"ben"}}), why)
			require.Contains(t, ann.expect(status, "POST /v1/me/introductions", msg{"a": "ben", "b": many[0]}), why)
		}
		for why, change := range map[string]func(*config.Auth){
			"auth.member_invites": func(a *config.Auth) { a.MemberInvites, a.ClientFriends = false, nil },
			"backend":             func(a *config.Auth) { a.MemberInvites, a.ClientFriends = true, new(false) },
		} {
			change(&tw.cfg.Auth)
			tw.restart()
			refused(403, why)
		}
		require.Equal(t, friends, ann.people("friends"), "a refused invite creates nobody")
		tw.later(30 * 24 * time.Hour)
		require.Empty(t, tw.as("ben", anyNode).people("introductions"))
	})
}

// The account is claimed before the requests are sent, so they may fail on their own.
func TestIntroductions_ARequestThatFailsStaysOnOffer(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		ann := tw.start(memberInvites).browserOf("ann")
		tw.befriend("ann", "ben")
		invite := ann.invite(`{"name":"Clara","introduce":["ben"]}`)
		free := tw.refuseChoices()
		clara := tw.redeem(invite, 201)
		free()
		require.Equal(t, []string{"ben via ann"}, clara.people("introductions"))
	})
}

func TestIntroductions_RequestsEndWithTheIntroducersFriendship(t *testing.T) {
	onOneAndThreeRealNodes(t, func(t *testing.T, tw *town) {
		memberInvites(&tw.cfg)
		tw.startOnEitherStore()
		ann, operator := tw.browserOf("ann"), tw.holder(nodetest.Key, anyNode)
		tw.befriend("ann", "ben", "dora", "emil")
		ben, dora, socket := tw.as("ben", anyNode), tw.as("dora", anyNode), tw.user("ben")
		genuine := ann.invite(`{"name":"Clara","introduce":["ben"]}`)
		tw.redeem(genuine, 201)
		var impostor *caller
		for i, end := range []func(id string){
			func(id string) { ann.choose(msg{"type": "friend", "op": "block", "user": id}) },
			func(id string) { ann.expect(204, "DELETE /v1/me/friends/"+id, nil) },
			func(string) { impostor.choose(msg{"type": "friend", "op": "block", "user": "ann"}) },
			func(id string) { operator.ok(http.MethodDelete, "/v1/users/ann/friends/"+id, nil) },
			func(id string) { operator.ok(http.MethodPut, "/v1/users/"+id+"/friends", msg{"friends": []string{}}) },
		} {
			invite := ann.invite(`{"name":"Grandma","introduce":["ben"]}`)
			id := string(invite.User)
			impostor = tw.redeem(invite, 201)
			impostor.expect(204, "PUT /v1/me/friends/emil", nil)
			ann.expect(204, "POST /v1/me/introductions", msg{"a": "dora", "b": id})
			dora.expect(204, "PUT /v1/me/friends/"+id, nil)

			end(id)
			require.Equal(t, []string{string(genuine.User) + " via ann"}, ben.people("requests"), i)
			require.Empty(t, dora.people("asked"), "the impostor could accept it")
			require.Equal(t, []string{"emil"}, impostor.people("asked"), "nobody introduced this one")
			socket.await("me", func(m msg) bool { return strings.Contains(fmt.Sprint(m), "removed:true user:"+id) })
			require.Equal(t, "not_found", socket.friend("accept", id)["code"])
		}
	})
}

func TestIntroductions_ARefusalLasts(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.start(memberInvites)
		for _, user := range []string{"ben", "carl", "dora"} {
			tw.befriend("ann", "ira", user)
		}
		introduce := func(via string) {
			for _, pair := range []msg{{"a": "ben", "b": "carl"}, {"a": "carl", "b": "ben"}, {"a": "ben", "b": "dora"}} {
				tw.as(via, anyNode).expect(204, "POST /v1/me/introductions", pair)
			}
		}
		offers := func() []string {
			return append(tw.as("ben", anyNode).people("introductions"), tw.as("carl", anyNode).people("introductions")...)
		}
		introduce("ann")
		require.Len(t, offers(), 3)
		tw.ask("carl", http.MethodPut, "/v1/me/friends/ben", nil)
		for range 2 {
			tw.ask("ben", http.MethodDelete, "/v1/me/friends/carl", nil)
			tw.ask("ben", http.MethodDelete, "/v1/me/introductions/dora", nil)
		}
		require.Empty(t, offers())
		introduce("ann")
		require.Empty(t, offers())
		pass := func(days time.Duration) {
			tw.close()
			tw.wait(days * 24 * time.Hour)
			tw.open()
			tw.wait(10 * time.Minute) // for the deletion of expired rows
		}
		pass(360)
		introduce("ira")
		require.Empty(t, offers())

		tw.ask("ben", http.MethodPut, "/v1/me/friends/dora", nil)
		require.Equal(t, []string{"ben"}, tw.as("dora", anyNode).people("requests"), "he can change his mind")
		pass(6)
		require.Empty(t, offers())
		introduce("ann")
		require.Len(t, offers(), 2)
	})
}
