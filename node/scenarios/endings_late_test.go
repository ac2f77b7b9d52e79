package scenarios

import (
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/push"
	"github.com/kith-nearby/kith/internal/testkit/pushtest"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/node/nodetest"
)

// lateRequests begin before their credential ends, and reach the store afterwards. Those with the
// name of an accessRow make up the last column of the table.
var lateRequests = map[string]struct{ call, body string }{
	"App key":                    {"POST /v1/me/devices", `{"device":"late"}`},
	"Invite for another browser": {"POST /v1/me/invites", `{}`},
	"Invite for a new user":      {"POST /v1/me/invites", `{"name":"Ben"}`},
	"Room invite":                {"POST /v1/rooms/USER/invites", `{"role":"member"}`},
	"Follow link":                {"POST /v1/me/links", `{}`},
	"Push subscription":          {"PUT /v1/me/push", `BROWSER`},
	"ntfy topic":                 {"PUT /v1/me/push", `{"ntfy":"TOPIC"}`},
	"Push subscription or ntfy topic added with a user token": {"PUT /v1/me/push", `{"ntfy":"TOPIC"}`},
	"share": {"POST /v1/me/choices", `{"choice":{"type":"share","mode":"area"}}`},
	"SOS":   {"POST /v1/me/sos", `{}`},
	"name":  {"PUT /v1/me", `{"name":"Thief"}`},
}

// credentialEndings are the operator's calls, below /v1/users/USER, that end a browser key.
var credentialEndings = []struct {
	method, path string
	status       int
	endsTokens   bool
}{
	{http.MethodDelete, "/devices/tablet", 401, false},
	{http.MethodDelete, "/devices?all=true", 401, true},
	{http.MethodPost, "/disconnect", 401, true},
	{http.MethodPut, "/suspension", 403, true},
	{http.MethodDelete, "", 401, true},
}

// behind runs each call while the earlier ones wait for the store, so no node has heard of their effects.
func (tw *town) behind(calls ...func()) {
	var all sync.WaitGroup
	defer all.Wait()
	tw.stall(func() {
		for _, call := range calls {
			all.Go(call)
			tw.wait(10 * time.Millisecond)
		}
	})
}

func TestEndings_ALateRequestIsRefused(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		key := push.NewKey()
		s := pushtest.StartOn(t, push.PublicKey(key), tw.serve).NewBrowser().Subscription
		fill := strings.NewReplacer("TOPIC", tw.serve(http.NotFoundHandler())+"/topic",
			"BROWSER", fmt.Sprintf(`{"endpoint":%q,"keys":{"p256dh":%q,"auth":%q}}`, s.Endpoint, s.P256DH, s.Auth))
		tw.start(memberInvites, func(c *config.Config) { c.Push.PrivateKey, c.Push.Private = config.Secret(key), true })
		operator, users := tw.holder(nodetest.Key, anyNode), 0
		for name, r := range lateRequests {
			for _, e := range credentialEndings {
				users++
				user := crowdUser(users)
				c := tw.browserOf(user)
				if strings.HasSuffix(name, "token") {
					if c = tw.as(user, anyNode); !e.endsTokens {
						continue
					}
				}
				operator.ok(http.MethodPut, "/v1/rooms/"+user, msg{"owner": user, "open": true})
				finish := c.delayedCall(strings.Replace(r.call, "USER", user, 1), fill.Replace(r.body))
				tw.behind(func() { operator.ok(e.method, "/v1/users/"+user+e.path, nil) },
					func() { assert.Equal(t, e.status, finish(), "%s, %v", name, e) })
			}
		}
		for _, table := range []string{"device_key WHERE browser = 0", "sign_in", "invite", "room WHERE keep", "push_subscription", "sos", "user WHERE mode <> 0 OR name <> ''"} {
			assert.Zero(t, tw.rows(table), table)
		}
		assert.NotContains(t, tw.log.String(), "a call failed")
	})
}

func TestEndings_ALateMessageClosesItsSocket(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.start().befriend("pal")
		operator := tw.holder(nodetest.Key, anyNode)
		operator.ok(http.MethodPut, "/v1/rooms/open", msg{"owner": "pal", "open": true})
		for i, e := range credentialEndings {
			for j, m := range []msg{
				{"type": "share", "mode": "exact"},
				{"type": "friend", "op": "request", "user": "pal"},
				{"type": "room", "op": "join", "room": "open"},
			} {
				user := fmt.Sprint("user", i, "-", j)
				c := tw.browserOf(user)
				if tw.hideInStore(user); e.endsTokens {
					c = tw.as(user, anyNode)
				}
				s := c.connect("phone")
				tw.behind(func() { operator.ok(e.method, "/v1/users/"+user+e.path, nil) }, func() { s.send(m) })
				assert.Equal(t, model.Unauthorized, s.closed(), "%v, %v", m, e)
				assert.Empty(t, s.all("ok", "error"), "%v, %v", m, e)
			}
		}
		assert.Equal(t, []int{1, 0, 1}, []int{tw.rows("user WHERE mode = 0"), tw.rows("request"), tw.rows("stay")}, "only the rows of pal")
	})
}

func TestEndings_ARevokedBrowserCannotHarmTheOthers(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.start().befriend("ann", "pal")
		laptop := tw.browserOf("ann")
		for call, body := range map[string]string{
			"DELETE /v1/me/devices?all=true": "",
			"DELETE /v1/me/devices/tablet":   "",
			"POST /v1/me/choices":            `{"choice":{"type":"share","mode":"none"}}`,
		} {
			stolen := tw.browserOf("ann")
			method, path, _ := strings.Cut(call, " ")
			var late *http.Response
			var answer string
			tw.behind(func() { laptop.ok(http.MethodDelete, "/v1/me/devices?all=true", nil) }, func() { late, answer = stolen.do(method, path, body) })
			usual, want := stolen.do(method, path, body)
			late.Header.Del("Date")
			usual.Header.Del("Date")
			require.Equal(t, []any{401, usual.Header, want}, []any{late.StatusCode, late.Header, answer}, call)
		}
		laptop.at(100)
		tw.user("pal").at(0).sees("ann", 100)
	})
}

func TestEndings_ALateReportOfAnApp(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.start().befriend("ann")
		operator, app := tw.holder(nodetest.Key, anyNode), tw.holder(tw.pixelKey(anyNode, "ann"), anyNode)
		const report = `{"_type":"location","lat":1,"lon":2}`
		finish := app.delayed("/in/"+app.token, report)
		operator.expect(204, "POST /v1/users/ann/disconnect", nil)
		assert.Equal(t, 401, finish())

		app = tw.holder(tw.pixelKey(anyNode, "ann"), anyNode)
		finish = app.delayed("/in/"+app.token, report)
		operator.ok(http.MethodDelete, "/v1/users/ann/devices?all=true", nil)
		tw.wait(time.Second)
		assert.Equal(t, 401, finish(), "the response would show her friends")
	})
}
