package scenarios

import (
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/wire"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/node/nodetest"
	"github.com/kith-nearby/kith/presence"
)

func (s *rawClient) friend(op, user string) msg {
	return s.request(msg{"type": "friend", "op": op, "user": user})
}

func TestClientFriends_OffRefusesOnlyWhatMakesFriends(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.start()
		tw.befriend("alice", "bob", "carol")
		require.Equal(t, "ok", tw.user("dave").friend("request", "alice")["type"])
		tw.cfg.Auth.ClientFriends = new(false)
		tw.restart()
		alice := tw.user("alice")
		for _, answer := range []msg{
			alice.friend("accept", "dave"), alice.friend("request", "dave"), alice.friend("request", "nobody"),
		} {
			require.Equal(t, "forbidden", answer["code"], answer)
			require.Contains(t, answer["message"], "backend")
		}
		for _, do := range [][2]string{{"decline", "dave"}, {"remove", "bob"}, {"block", "carol"}, {"unblock", "carol"}} {
			require.Equal(t, "ok", alice.friend(do[0], do[1])["type"], do)
		}
		operator := tw.holder(nodetest.Key, anyNode)
		require.JSONEq(t, `{"friends":[]}`, operator.expect(200, "GET /v1/users/alice/friends", nil))
		operator.expect(204, "PUT /v1/users/alice/friends/bob?restore=true", nil)
	})
}

func TestReplaceFriends_AMalformedListChangesNothing(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.start().befriend("alice", "bob")
		operator := tw.holder(nodetest.Key, anyNode)
		operator.expect(201, "PUT /v1/users/carol", nil)
		before := operator.expect(200, "GET /v1/users/alice/friends", nil)
		for body, field := range map[string]string{
			`{"friends":["carol","a b"]}`: "friends[1]", `{"friends":["carol",""]}`: "friends[1]", `{"friends":["carol",7]}`: "friends[1]",
			`{"friends":[null]}`: "friends[0]", `{"friends":["carol","bob","alice"]}`: "friends[2]",
			`{"friends":null}`: "friends", `{"friends":"carol"}`: "friends", `{"friend":[]}`: "friends",
			`{"friends":[` + strings.Repeat(`"carol",`, store.MaxFriends) + `"carol"]}`: "friends",
		} {
			require.Contains(t, operator.expect(400, "PUT /v1/users/alice/friends", body), fmt.Sprintf(`"field":%q`, field))
		}
		for _, body := range []string{"", "null", "[]", `{"friends":[`} {
			operator.expect(400, "PUT /v1/users/alice/friends", body)
		}
		operator.expect(404, "PUT /v1/users/nobody/friends", `{"friends":[]}`)
		require.Equal(t, before, operator.expect(200, "GET /v1/users/alice/friends", nil))
		require.JSONEq(t, `{"added":1,"removed":1,"skipped":["nobody"]}`, operator.expect(200, "PUT /v1/users/alice/friends", `{"friends":["carol","nobody"]}`))
		require.JSONEq(t, `{"added":0,"removed":1,"skipped":[]}`, operator.expect(200, "PUT /v1/users/alice/friends", `{"friends":[]}`))
	})
}

func TestReplaceFriends_ANewFriendLearnsOfAnActiveSOS(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.start()
		alice, bob := tw.person("alice", "phone"), tw.person("bob", "phone")
		alice.at(0)
		bob.at(100)
		tw.ask("bob", http.MethodPost, "/v1/me/sos", msg{"on": true})
		tw.wait(time.Second)
		tw.holder(nodetest.Key, anyNode).ok(http.MethodPut, "/v1/users/alice/friends", `{"friends":["bob"]}`)
		alice.sees("sos bob true")
	})
}

// On one node the limit of 1 s is in virtual time, so it shows that no timer or retry is needed.
// On three nodes the test logs the real time.
func TestReplaceFriends_AFullListChangesLiveViews(t *testing.T) {
	onOneNodeOrMore(t, func(t *testing.T, tw *town) {
		tw.start()
		var lists [2][]string
		for i := range store.MaxFriends {
			lists[0], lists[1] = append(lists[0], fmt.Sprint("old", i)), append(lists[1], fmt.Sprint("new", i))
		}
		_, err := tw.node.Store.ImportFriends(t.Context(), func(yield func(store.Pair, error) bool) {
			for i := 0; i < store.MaxFriends && yield(store.Pair{A: presence.PublicID(lists[0][i]), B: presence.PublicID(lists[1][i])}, nil); i++ {
			}
		}, 1, nil)
		require.NoError(t, err)
		alice, old, fresh := tw.person("alice", "phone"), tw.person("old4999", "phone"), tw.person("new4998", "phone")
		for i, p := range []*person{alice, old, fresh} {
			p.at(float64(100 * i))
		}
		replace := func(list []string, want string, views func()) {
			began := time.Now()
			require.JSONEq(t, want, tw.holder(nodetest.Key, anyNode).ok(http.MethodPut, "/v1/users/alice/friends", msg{"friends": list}))
			views()
			t.Logf("%s reached the views in %v", want, time.Since(began))
			require.True(t, tw.clustered() || time.Since(began) < time.Second)
		}
		replace(lists[0], `{"added":5000,"removed":0,"skipped":[]}`, func() {
			alice.sees("near old4999")
			old.sees("near alice")
		})
		replace(lists[1], `{"added":5000,"removed":5000,"skipped":[]}`, func() {
			alice.seesAt("new4998", 200)
			alice.sees("gone old4999 unfriended")
			old.sees("gone alice unfriended")
			fresh.sees("near alice")
		})
		seen := alice.has()
		replace(lists[1], `{"added":0,"removed":0,"skipped":[]}`, tw.quiesce)
		require.Equal(t, seen, alice.has())
		require.Empty(t, alice.disconnects())
	})
}

func TestFriendshipWebhooks_ReportTheChangesOfUsers(t *testing.T) {
	onOneNodeOrMore(t, func(t *testing.T, tw *town) {
		plain, bodies := newBackend(tw), make(chan string, 100)
		url := tw.serve(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			if text, err := io.ReadAll(r.Body); err == nil {
				bodies <- string(text)
			}
		}))
		tw.start(plain.hooks, func(c *config.Config) {
			c.Webhooks = append(c.Webhooks, config.Webhook{URL: url, Secret: c.Webhooks[0].Secret, Private: true, Events: []string{wire.FriendshipStarted, wire.FriendshipEnded}})
		})
		hears := func(kind, user, friend string) {
			eventually(t, func() bool { return len(bodies) > 0 }, kind)
			require.Regexp(t, fmt.Sprintf(`^\{"type":%q,"timestamp":"[-\dT:.]+Z","data":\{"user":%q,"friend":%q,"n":\d+\}\}$`, kind, user, friend), <-bodies)
		}
		alice, bob := tw.user("alice"), tw.user("bob")
		for _, end := range []string{"remove", "block"} {
			alice.friend("request", "bob")
			bob.friend("accept", "alice")
			hears(wire.FriendshipStarted, "bob", "alice")
			alice.friend(end, "bob")
			hears(wire.FriendshipEnded, "alice", "bob")
		}
		alice.friend("unblock", "bob")
		tw.befriend("alice", "bob")
		alice.at(0)
		bob.at(100)
		plain.hears(wire.FriendNear, "alice", "bob")
		tw.ask("bob", http.MethodDelete, "/v1/me", nil)
		hears(wire.FriendshipEnded, "bob", "alice")
		plain.hears(wire.FriendGone, "alice", "bob")
		plain.mu.Lock()
		defer plain.mu.Unlock()
		require.False(t, slices.ContainsFunc(plain.all, func(e wire.Event) bool { return !strings.HasPrefix(e.Type, "friend.") }), "a webhook without events got a new type")
	})
}

func TestReplaceFriends_AnOutdatedIfMatchChangesNothing(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.start().befriend("alice", "bob", "carol")
		const path = "/v1/users/alice/friends"
		operator := tw.holder(nodetest.Key, anyNode)
		read := func() (tag, list string) {
			resp, list := operator.do(http.MethodGet, path, nil)
			return resp.Header.Get("ETag"), list
		}
		put := func(body string, ifMatch ...string) int {
			r, err := http.NewRequestWithContext(t.Context(), http.MethodPut, operator.url+path+"?restore=true", strings.NewReader(body))
			require.NoError(t, err)
			r.Header = http.Header{"Authorization": {"Bearer " + operator.token}, "If-Match": ifMatch}
			resp, err := operator.http.Do(r)
			require.NoError(t, err)
			require.NoError(t, resp.Body.Close())
			return resp.StatusCode
		}
		const both = `{"friends":["bob","carol"]}`
		old, _ := read()
		require.Equal(t, "ok", tw.user("bob").friend("remove", "alice")["type"])
		require.Equal(t, 412, put(both, old))
		current, list := read()
		require.NotContains(t, list, "bob")
		require.Regexp(t, `^"[0-9a-f]+"$`, current)
		for _, other := range []string{"", "W/" + current, strings.Trim(current, `"`)} {
			require.Equal(t, 412, put(both, other), other)
		}

		require.Equal(t, 200, put(both, old, `"other", `+current))
		require.Equal(t, 412, put(`{"friends":[]}`, current))
		require.Equal(t, 200, put(`{"friends":[]}`, "*"))
		empty, _ := read()
		require.Equal(t, 200, put(both, empty))
	})
}
