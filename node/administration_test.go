package node_test

import (
	"bufio"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/pgtest"
	"github.com/kith-nearby/kith/node"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/node/nodetest"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/store"
)

// tokenIssued returns a token with this iat, or with none if issued is zero.
func tokenIssued(t *testing.T, user string, issued time.Time) string {
	claims := map[string]any{"sub": user, "exp": time.Now().Add(time.Hour).Unix()}
	if !issued.IsZero() {
		claims["iat"] = issued.Unix()
	}
	payload, err := json.Marshal(claims)
	require.NoError(t, err)
	encode, mac := base64.RawURLEncoding.EncodeToString, hmac.New(sha256.New, []byte(nodetest.Secret))
	signed := encode([]byte(`{"alg":"HS256"}`)) + "." + encode(payload)
	mac.Write([]byte(signed))
	return signed + "." + encode(mac.Sum(nil))
}

// administered is a single node on SQLite, or a cluster on PostgreSQL.
type administered struct {
	t       *testing.T
	nodes   []*node.Node
	restart func()
}

func onNodeAndCluster(t *testing.T, run func(*testing.T, *administered)) {
	t.Parallel()
	t.Run("node", func(t *testing.T) {
		t.Parallel()
		a, cfg := &administered{t: t}, nodetest.Config(t)
		cfg.Presence.OfflineGrace = time.Hour
		a.restart = func() { a.reopen(cfg) }
		a.restart()
		t.Cleanup(func() { a.nodes[0].Kill() })
		run(t, a)
	})
	t.Run("cluster", func(t *testing.T) {
		t.Parallel()
		r := changesRing(t)
		run(t, &administered{t: t, nodes: r.nodes, restart: func() {
			require.NoError(t, r.nodes[2].Close(t.Context()))
			r.open(2)
			for i := range r.nodes {
				r.await("links", func() bool { return r.metric(i, "kith_links") == "2" })
			}
		}})
	})
}

func (a *administered) reopen(cfg config.Config) {
	if a.nodes != nil {
		require.NoError(a.t, a.nodes[0].Close(a.t.Context()))
	}
	n, err := node.Open(a.t.Context(), cfg, node.Options{Log: slog.New(slog.DiscardHandler)})
	require.NoError(a.t, err)
	a.nodes = []*node.Node{n}
}

func (a *administered) operator() *guest { return holderOf(nodetest.Key, a.nodes[len(a.nodes)-1]) }

// credentials is one of each kind for Alice, with open sockets on every node and a friend who sees her.
type credentials struct {
	token, undated, browser, app, invite string
	sockets                              []*routedSocket
	bob                                  *routedSocket
}

func (a *administered) signIn() *credentials {
	t, first := a.t, a.nodes[0]
	c := &credentials{undated: tokenIssued(t, "alice", time.Time{}), browser: signInAlice(t, first), app: appKey(t, first, "alice"), invite: inviteAlice(t, first)}
	for i, n := range a.nodes {
		n.SyncChanges(t)
		c.sockets = append(c.sockets, holderOf(c.undated, n).connect(t, fmt.Sprint("phone ", i)), holderOf(c.browser, n).connect(t, fmt.Sprint("tab ", i)))
	}
	c.bob = holderOf(tokenIssued(t, "bob", time.Now()), first).connect(t, "phone").at(100)
	holderOf("", first).expect(t, 200, "GET /in/"+c.app+"?lat=52.5&lon=13.4", "")
	c.bob.sees("alice", 100)
	c.token = tokenIssued(t, "alice", time.Now()) // last, so that it is usually of the same second as the next call
	return c
}

// requireOut requires that Alice's sockets close, that Bob sees her go, and that every node
// answers her credentials with status, also after a restart.
func (a *administered) requireOut(c *credentials, status int) {
	t := a.t
	for _, s := range c.sockets {
		require.EqualValues(t, 4001, s.first("closed").Code)
	}
	require.Eventually(t, func() bool {
		return slices.ContainsFunc(c.bob.all("friends"), func(f routedFrame) bool { return len(f.Gone) > 0 })
	}, 20*time.Second, 10*time.Millisecond, "Bob does not wait for the grace period")
	for _, restart := range []func(){func() {}, a.restart} {
		restart()
		for _, n := range a.nodes {
			for _, token := range []string{c.token, c.undated, c.browser} {
				holderOf(token, n).expect(t, status, "GET /v1/me", "")
				requireRefusedSocket(t, holderOf(token, n))
			}
			if status == http.StatusForbidden { // a disconnect spares app keys
				holderOf("", n).expect(t, status, "GET /in/"+c.app+"?lat=52.5&lon=13.4", "")
				holderOf(c.app, n).expect(t, status, "POST /owntracks", `{"_type":"location","lat":1,"lon":2}`)
			}
			holderOf("", n).expect(t, status, "POST /v1/signin/preview", c.invite)
			holderOf("", n).expect(t, status, "POST /v1/signin/redeem", c.invite)
		}
		require.Contains(t, a.operator().expect(t, 200, "GET /v1/users", ""), `"user":"alice","name":"Alice","state":"offline"`)
	}
}

func TestAdministration_Suspension(t *testing.T) {
	onNodeAndCluster(t, func(t *testing.T, a *administered) {
		c := a.signIn()
		a.operator().expect(t, 204, "PUT /v1/users/alice/suspension", "")
		a.requireOut(c, 403)
		a.operator().expect(t, 204, "PUT /v1/users/alice/suspension", "")
		holderOf(tokenIssued(t, "alice", time.Now().Add(5*time.Second)), a.nodes[0]).expect(t, 403, "GET /v1/nearby", "")
		holderOf(c.browser, a.nodes[0]).expect(t, 403, "POST /v1/signin/resume", "")
		a.operator().expect(t, 403, "POST /v1/users/alice/devices", `{"device":"new"}`)
		a.operator().expect(t, 403, "POST /v1/users/alice/invites", "")
		require.Contains(t, a.operator().expect(t, 200, "GET /v1/users/alice", ""), `"suspended":true`)

		for range 2 {
			a.operator().expect(t, 204, "DELETE /v1/users/alice/suspension", "")
		}
		for _, token := range []string{c.token, c.undated, c.browser} {
			require.Contains(t, holderOf(token, a.nodes[0]).expect(t, 200, "GET /v1/me", ""), `"user":"bob"`)
		}
		holderOf(c.browser, a.nodes[0]).connect(t, "tab").at(0).first("ack")
		holderOf(c.app, a.nodes[0]).expect(t, 200, "GET /v1/nearby", "")
		holderOf("", a.nodes[0]).expect(t, 201, "POST /v1/signin/redeem", c.invite)
		requireStored(t, a.nodes[0], "alice", 1)
	})
}

func TestAdministration_Disconnect(t *testing.T) {
	onNodeAndCluster(t, func(t *testing.T, a *administered) {
		c := a.signIn()
		a.operator().expect(t, 204, "POST /v1/users/alice/disconnect", "")
		fresh := tokenIssued(t, "alice", time.Now())
		a.requireOut(c, 401)
		require.Contains(t, holderOf(c.undated, a.nodes[0]).expect(t, 401, "GET /v1/me", ""), "no iat")

		s := holderOf(fresh, a.nodes[0]).connect(t, "phone")
		s.send(map[string]any{"type": "token", "token": c.token})
		require.Equal(t, "error", s.first("ok", "error").Type, "an old token cannot extend a new connection")
		s.send(map[string]any{"type": "token", "token": fresh})
		s.first("ok")
		holderOf(c.app, a.nodes[0]).expect(t, 200, "GET /v1/nearby", "")
		requireStored(t, a.nodes[0], "alice", 1)
	})
}

func TestAdministration_ADelayedBodyIsRefused(t *testing.T) {
	onNodeAndCluster(t, func(t *testing.T, a *administered) {
		const body = `{"fixes":[{"seq":1,"lat":1,"lng":2}]}`
		token := tokenIssued(t, "alice", time.Now())
		holderOf(token, a.nodes[0]).connect(t, "phone") // node 0 is her home
		send := delayedCall(t, a.nodes[0], "/v1/fixes", token, len(body))
		a.operator().expect(t, 204, "PUT /v1/users/alice/suspension", "")
		a.nodes[0].SyncChanges(t)
		require.Equal(t, 403, send(body))
	})
}

func TestAdministration_ListsUsersInPages(t *testing.T) {
	onNodeAndCluster(t, func(t *testing.T, a *administered) {
		operator := a.operator()
		for _, user := range []string{"alice", "bob", "carol", "b+b", "Zoe"} {
			_, _ = operator.raw(t, "PUT", "/v1/users/"+user, `{"name":"N"}`)
		}
		operator.expect(t, 204, "PUT /v1/users/carol/suspension", "")
		holderOf(tokenIssued(t, "bob", time.Now()), a.nodes[0]).connect(t, "phone").at(0).first("ack")
		var rows []string
		for cursor, pages := "", 1; ; pages++ {
			page := decodeAs[struct {
				Users []map[string]any
				Next  string
			}](t, operator.expect(t, 200, "GET /v1/users?limit=2&cursor="+cursor, ""))
			for _, u := range page.Users {
				rows = append(rows, fmt.Sprintln(u["user"], u["name"], u["state"], u["last_seen"] != 0.0, u["suspended"]))
			}
			if cursor = page.Next; cursor == "" {
				require.Equal(t, 3, pages)
				break
			}
		}
		require.Equal(t, "Zoe N offline false false\nalice N offline false false\nb+b N offline false false\nbob N live true false\ncarol N offline false true\n", strings.Join(rows, ""))
		require.NotContains(t, operator.expect(t, 200, "GET /v1/users?limit=5", ""), `"next"`)
		for _, query := range []string{"limit=0", "limit=1001", "limit=x", "cursor=!", "cursor=AA"} {
			operator.expect(t, 400, "GET /v1/users?"+query, "")
		}
		for _, call := range []string{"POST /v1/users/nobody/disconnect", "PUT /v1/users/nobody/suspension", "DELETE /v1/users/nobody/suspension"} {
			operator.expect(t, 404, call, "")
			holderOf(tokenIssued(t, "bob", time.Now()), a.nodes[0]).expect(t, 401, call, "")
		}
		holderOf(tokenIssued(t, "bob", time.Now()), a.nodes[0]).expect(t, 401, "GET /v1/users", "")
	})
}

// Each of the three ways by which a node learns of a lockout suffices.
func TestAdministration_HoldsThroughFaults(t *testing.T) {
	t.Parallel()
	r := changesRing(t)
	require.NoError(t, r.nodes[0].SetCards(t.Context(), []presence.Person{{User: "logged"}, {User: "missed"}, {User: "called"}, {User: "witness"}}))
	logged, missed, called := r.watch("logged"), r.watch("missed"), r.watch("called")
	requireOut := func(w *watched) {
		t.Helper()
		require.EqualValues(t, 4001, w.owner.first("closed").Code)
		ownerIsGone(w)
	}

	_, err := r.db.(store.Administration).Disconnect(t.Context(), logged.id, 1000) // the caller died after its commit
	require.NoError(t, err)
	requireOut(logged)

	pgtest.Exec(t, string(r.cfg.Store.URL), fmt.Sprintf(`UPDATE "user" SET not_before = 1000, lockouts = 1 WHERE id = %d;
		DELETE FROM change_log; INSERT INTO change_log DEFAULT VALUES`, missed.id))
	requireOut(missed)

	r.nodes[0].StopChanges()
	r.await("the call reaches the home", func() bool { // it may time out on a busy machine
		holderOf(nodetest.Key, r.nodes[2]).expect(t, 204, "PUT /v1/users/called/suspension", "")
		return len(called.owner.all("closed")) > 0
	})
	requireOut(called)
}

// A node that has not heard of a disconnect yet must not let an old token create a key.
func TestAdministration_NoKeyOutlivesADisconnect(t *testing.T) {
	t.Parallel()
	r := changesRing(t)
	r.nodes[0].StopChanges()
	const body = `{"device":"x"}`
	send := delayedCall(t, r.nodes[0], "/v1/me/devices", tokenIssued(t, "alice", time.Now()), len(body))
	_, err := r.db.(store.Administration).Disconnect(t.Context(), r.id("alice"), 1000)
	require.NoError(t, err)
	require.Equal(t, 401, send(body))
	require.JSONEq(t, `{"devices":[]}`, holderOf(nodetest.Key, r.nodes[1]).expect(t, 200, "GET /v1/users/alice/devices", ""))
}

// delayedCall sends the header of a POST, and returns once the node has admitted it and waits for the body.
func delayedCall(t *testing.T, n *node.Node, path, token string, length int) (send func(body string) (status int)) {
	conn, err := net.Dial("tcp", strings.TrimPrefix(n.PublicURL(), "http://"))
	require.NoError(t, err)
	t.Cleanup(func() { _ = conn.Close() })
	responses := bufio.NewReader(conn)
	send = func(text string) int {
		_, _ = io.WriteString(conn, text)
		resp, err := http.ReadResponse(responses, nil)
		require.NoError(t, err)
		require.NoError(t, resp.Body.Close())
		return resp.StatusCode
	}
	require.Equal(t, 100, send(fmt.Sprintf("POST %s HTTP/1.1\r\nHost: kith\r\nExpect: 100-continue\r\nContent-Length: %d\r\nAuthorization: Bearer %s\r\n\r\n", path, length, token)))
	return send
}
