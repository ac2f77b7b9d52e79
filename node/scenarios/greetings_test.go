package scenarios

import (
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/presence"
)

// square is a ground on which users see each other as strangers, with a webhook for their events.
type square struct {
	*ground
	ids map[string]string // by "viewer>user"

	mu     sync.Mutex
	events []string
}

func newSquare(tw *town, users string, changes ...func(*config.Config)) *square {
	q := &square{ids: map[string]string{}}
	hook := config.Webhook{URL: tw.serve(q), Secret: []config.Secret{webhookSecret}, Private: true, Events: []string{"stranger.greeted", "stranger.reported"}}
	q.ground = newGround(tw, append(changes, func(c *config.Config) { c.Webhooks = []config.Webhook{hook} })...)
	q.here(point(tw.t, 52.5, 13.4), strings.Fields(users)...)
	q.tick()
	for _, viewer := range strings.Fields(users) {
		near, _ := q.sees(viewer)
		for _, s := range near {
			q.ids[viewer+">"+s.Name] = s.ID
		}
	}
	return q
}

func (q *square) ServeHTTP(_ http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	q.mu.Lock()
	defer q.mu.Unlock()
	q.events = append(q.events, string(body))
}

// caused checks all events since the last call. Each is its type, a space and its data.
func (q *square) caused(want ...string) {
	q.t.Helper()
	q.wait(2 * time.Second)
	q.mu.Lock()
	defer q.mu.Unlock()
	var got []string
	for _, body := range q.events {
		e := decodeAs[struct{ Type string }](q.t, body)
		_, data, _ := strings.Cut(body, `"data":`)
		got = append(got, e.Type+" "+strings.TrimSuffix(data, "}"))
	}
	require.ElementsMatch(q.t, want, got)
	q.events = nil
}

// post calls /v1/strangers/{id}/action with the id by which from was shown to.
func (q *square) post(status int, from, action, to string, body any) string {
	q.t.Helper()
	return q.as(from, anyNode).expect(status, "POST /v1/strangers/"+q.ids[from+">"+to]+"/"+action, body)
}

func (q *square) blocks(user string) []struct{ ID, Name string } {
	return decodeAs[struct{ Blocks []struct{ ID, Name string } }](q.t, q.ask(user, http.MethodGet, "/v1/me/strangers/blocks", nil)).Blocks
}

func (q *square) requests(user string) []msg {
	return decodeAs[struct{ Requests []msg }](q.t, q.ask(user, http.MethodGet, "/v1/me", nil)).Requests
}

func (s *rawClient) stranger(op, id string, more ...any) msg {
	m := msg{"type": "friend", "op": op, "stranger": id}
	for pair := range slices.Chunk(more, 2) {
		m[pair[0].(string)] = pair[1]
	}
	return s.request(m)
}

func TestGreetings_S4_ShowOnlyTheAliasUntilAccepted(t *testing.T) {
	onOneAndThreeNodes(t, func(t *testing.T, tw *town) {
		q := newSquare(tw, "ann bob cy")
		rename := func(name string) { q.ask("ann", http.MethodPut, "/v1/me", msg{"name": name, "color": "#abcdef"}) }
		rename("Secret")
		ann, bob, cy := q.user("ann"), q.user("bob"), q.user("cy")
		require.Equal(t, "ok", ann.request(msg{"type": "strangers", "on": true, "name": "Fox"})["type"])
		for _, to := range []string{"bob", "cy"} {
			require.Equal(t, "ok", ann.stranger("request", q.ids["ann>"+to], "text", `<b>"hi"`)["type"])
		}
		want := msg{"type": "request", "user": q.greetings("bob")[0].ID, "stranger": true, "name": "Fox", "text": `<b>"hi"`}
		live, again := bob.await("request", nil), q.as("bob", anyNode).connect("tablet")
		replayed := again.await("request", nil)
		rename("Secret again")
		listed := q.requests("bob")
		require.Equal(t, "ok", cy.friend("block", "ann")["type"])
		rename("Secret still")
		blocked := q.ask("cy", http.MethodGet, "/v1/me", nil)
		require.Equal(t, "ok", cy.friend("request", "ann")["type"])
		asked := q.ask("cy", http.MethodGet, "/v1/me", nil)
		q.quiesce()
		for _, s := range []*rawClient{bob, again, cy} {
			s.request(msg{"type": "radius", "radius_m": 2000}) // reads all earlier frames
		}
		require.NotRegexp(t, "Secret|abcdef", fmt.Sprint(bob.seen, again.seen, cy.seen, listed, blocked, asked))
		require.Equal(t, []msg{want, want}, []msg{live, replayed})
		delete(want, "type")
		require.Equal(t, []msg{want}, listed)
		require.Contains(t, blocked, `"blocked":[{"user":"ann","name":"Fox","stranger":true}]`)
		require.NotContains(t, q.ask("ann", http.MethodGet, "/v1/me", nil), "bob")

		require.Equal(t, "ok", bob.friend("accept", q.greetings("bob")[0].ID)["type"])
		require.Contains(t, fmt.Sprint(bob.await("people", nil)), "Secret still")
	})
}

func TestGreetings_S5_AnIDWorksFor48Hours(t *testing.T) {
	onOneAndThreeNodes(t, func(t *testing.T, tw *town) {
		q := newSquare(tw, "ann bob cy dee")
		q.restart()
		q.later(47 * time.Hour)
		ann := q.user("ann")
		require.Equal(t, "ok", ann.stranger("block", q.ids["ann>bob"])["type"])
		require.Equal(t, "not_found", ann.stranger("block", q.ids["bob>cy"])["code"], "another viewer's id")
		ann.hangUp()
		require.Len(t, q.blocks("ann"), 1)
		require.Equal(t, "not_found", q.user("bob").friend("request", "ann")["code"])
		q.meet("dee")
		q.post(204, "cy", "greet", "dee", nil)
		require.Len(t, q.requests("dee"), 1)

		q.later(26 * time.Hour)
		age := msg{"age_ms": 48 * time.Hour.Milliseconds()}
		q.post(404, "ann", "block", "cy", nil)
		q.post(404, "ann", "greet", "cy", age)
		q.post(204, "ann", "block", "cy", age)
		require.Equal(t, "not_found", q.user("cy").friend("request", "ann")["code"])
	})
}

func TestGreetings_S6_RepeatsAreDroppedAfterADecline(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		q := newSquare(tw, "ann bob cy")
		ann, bob := q.user("ann"), q.user("bob")
		require.Equal(t, "ok", ann.stranger("request", q.ids["ann>bob"], "text", "hi")["type"])
		require.Equal(t, "ok", bob.friend("decline", "ann")["type"])
		for range 10 {
			require.Equal(t, "ok", ann.stranger("request", q.ids["ann>bob"], "text", "hi again")["type"])
			require.Empty(t, q.requests("bob"))
		}
		q.as("bob", anyNode).expect(204, "POST /v1/strangers/ann/report", msg{"reason": "rude"})
		q.caused(`stranger.greeted {"user":"bob","from":"ann","text":"hi"}`, `stranger.reported {"user":"ann","by":"bob","reason":"rude","name":"ann","text":"hi"}`)
		require.Equal(t, "ok", bob.stranger("block", "ann")["type"])
		require.Len(t, q.blocks("bob"), 1)
		require.Contains(t, q.ask("bob", http.MethodGet, "/v1/me", nil), `"blocked":[]`)
		q.as("bob", anyNode).expect(404, "POST /v1/strangers/cy/report", nil)
	})
}

func TestGreetings_TheSenderLearnsNothing(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		q := newSquare(tw, "ann bob off hidden blocker erased")
		q.user("off").request(msg{"type": "strangers", "on": false})
		q.share("hidden", msg{"mode": "none"})
		q.post(204, "blocker", "block", "ann", nil)
		q.ask("erased", http.MethodDelete, "/v1/me", nil)
		before, others := q.ask("ann", http.MethodGet, "/v1/me", nil), strings.Fields("bob off hidden blocker erased")
		for _, to := range others {
			q.post(204, "ann", "greet", to, msg{"text": strings.Repeat("🙂", 280)})
		}
		q.user("ann").friend("remove", "bob") // withdraws the greeting
		rules := q.node.Strangers
		for i := range 16 { // ids from pools that bob has left
			q.ids["ann>pooled"] = rules.PoolID(q.id("ann"), q.id("bob"), fmt.Sprint(i), rules.TickAt(presence.Millis(q.now.now().UnixMilli()))).String()
			if i < 15 {
				q.post(204, "ann", "greet", "pooled", nil)
			}
		}
		require.Contains(t, q.post(429, "ann", "greet", "pooled", nil), "20 people a day")
		require.Equal(t, "too_many", q.user("ann").stranger("request", q.ids["ann>pooled"])["code"])
		q.caused(`stranger.greeted {"user":"bob","from":"ann","text":"` + strings.Repeat("🙂", 280) + `"}`)
		for _, to := range others[:4] {
			require.Empty(t, q.requests(to), to)
		}
		q.user("bob").request(msg{"type": "strangers", "on": true, "name": "a new alias"})
		q.post(204, "ann", "block", "pooled", nil)
		q.tick()
		require.Empty(t, q.names("ann"))
		for _, to := range others {
			q.post(204, "ann", "block", to, nil)
		}
		var names []string
		for _, b := range q.blocks("ann") {
			names = append(names, b.Name)
		}
		require.ElementsMatch(t, make([]string, 6), names)
		lists := func(me string) string { return me[:strings.Index(me, `"devices"`)] }
		require.Equal(t, lists(before), lists(q.ask("ann", http.MethodGet, "/v1/me", nil)))
	})
}

func TestGreetings_BlocksAreChoicesAndCanBeLifted(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		q := newSquare(tw, "ann bob cy dee")
		ann := q.as("ann", anyNode)
		lift := func(status int) { ann.expect(status, "DELETE /v1/me/strangers/blocks/"+q.blocks("ann")[0].ID, nil) }
		shown := func() bool { q.quiesce(); return q.names("ann")["bob"] != "" }
		for range 2 {
			q.post(204, "ann", "report", "bob", msg{"reason": "spam", "key": "k"})
		}
		q.caused(`stranger.reported {"user":"bob","by":"ann","reason":"spam","name":"bob"}`)
		q.wait(time.Minute) // the cleanup of expired rows must keep the key
		require.False(t, shown())
		lift(204)
		require.True(t, shown())
		q.post(204, "ann", "block", "bob", msg{"key": "k"})
		q.post(409, "ann", "block", "bob", msg{"age_ms": 1000})
		require.Empty(t, q.blocks("ann"))

		require.Equal(t, "ok", q.user("ann").friend("unblock", "cy")["type"])
		require.JSONEq(t, `{}`, ann.expect(200, "POST /v1/me/choices", msg{"choice": msg{"type": "friend", "op": "block", "stranger": q.ids["ann>cy"], "age_ms": 1000}}),
			"a conflict would reveal whose id it is")
		for range 4 {
			lift(204)
			q.post(204, "ann", "block", "bob", nil)
		}
		lift(429)
		ann.expect(404, "DELETE /v1/me/strangers/blocks/%00none", nil)
	})
}

func TestGreetings_AReportHasTheEntryThatWasShownOnAnyPage(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		q := newSquare(tw, "ann bob cy dee", func(c *config.Config) { c.Strangers.Most = 2 })
		for _, user := range strings.Fields("ann bob cy dee") {
			q.inPools(user, "club").expect(200, "PUT /v1/me/strangers", msg{"pool": "club", "name": user, "card": msg{"text": user}})
		}
		q.tick()
		q.tick()
		more := decodeAs[struct{ More string }](t, q.ask("ann", http.MethodGet, "/v1/strangers", nil)).More
		last := decodeAs[struct{ Near []one }](t, q.ask("ann", http.MethodGet, "/v1/strangers?cursor="+more, nil)).Near[0]
		q.ask(last.Name, http.MethodDelete, "/v1/me/strangers", nil)
		q.as("ann", anyNode).expect(204, "POST /v1/strangers/"+last.ID+"/report", nil)
		q.caused(fmt.Sprintf(`stranger.reported {"user":%q,"by":"ann","reason":"","name":%[1]q,"card":{"text":%[1]q}}`, last.Name))
		require.Equal(t, last.Name, q.blocks("ann")[0].Name)
	})
}

func TestGreetings_WithoutClientFriendsCauseOnlyTheWebhook(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		q := newSquare(tw, "ann bob cy", func(c *config.Config) { c.Auth.ClientFriends = new(false) })
		q.post(204, "ann", "greet", "bob", msg{"text": "hi"})
		require.Equal(t, "ok", q.user("bob").stranger("request", "ann")["type"])
		q.caused(`stranger.greeted {"user":"bob","from":"ann","text":"hi"}`, `stranger.greeted {"user":"ann","from":"bob","text":""}`)
		require.Contains(t, q.ask("bob", http.MethodGet, "/v1/me", nil), `"friends":[],"requests":[]`)
	})
}

func TestGreetings_RefuseBadInput(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		q := newSquare(tw, "ann bob cy")
		for _, text := range []string{strings.Repeat("x", 281), "a\x00"} {
			require.Contains(t, q.post(400, "ann", "greet", "bob", msg{"text": text}), `"field":"text"`)
			require.Equal(t, "text", q.user("ann").stranger("request", q.ids["ann>bob"], "text", text)["field"])
		}
		require.Contains(t, q.post(400, "ann", "report", "bob", msg{"reason": strings.Repeat("x", 501)}), `"field":"reason"`)
		q.as("ann", anyNode).expect(400, "POST /v1/strangers/s~short/block", nil)
		q.caused()
	})
}
