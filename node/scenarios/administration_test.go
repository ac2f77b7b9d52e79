package scenarios

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/pgtest"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/node/nodetest"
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
type administered struct{ *town }

func onNodeAndCluster(t *testing.T, run func(*testing.T, *administered)) {
	t.Parallel()
	t.Run("node", func(t *testing.T) {
		onOneNode(t, func(t *testing.T, tw *town) {
			run(t, &administered{tw.start(func(c *config.Config) { c.Presence.OfflineGrace = 2 * patience })})
		})
	})
	t.Run("cluster", func(t *testing.T) {
		t.Parallel()
		run(t, &administered{newChangesTown(t).town})
	})
}

// restart restarts the last node.
func (a *administered) restart() {
	a.drain(len(a.slots) - 1)
	a.open(len(a.slots) - 1)
}

func (a *administered) operator() *caller { return a.holder(nodetest.Key, len(a.slots)-1) }

// credentials is one of each kind for Alice, with open sockets on every node and a friend who sees her.
type credentials struct {
	token, undated, browser, app, invite string
	sockets                              []*rawClient
	bob                                  *rawClient
}

func (a *administered) signIn() *credentials {
	t := a.t
	c := &credentials{undated: tokenIssued(t, "alice", time.Time{}), browser: a.signInAlice(0), app: a.pixelKey(0, "alice"), invite: a.inviteAlice(0)}
	a.syncChanges()
	for i := range a.slots {
		c.sockets = append(c.sockets, a.holder(c.undated, i).connect(fmt.Sprint("phone ", i)), a.holder(c.browser, i).connect(fmt.Sprint("tab ", i)))
	}
	c.bob = a.holder(tokenIssued(t, "bob", time.Now()), 0).connect("phone").at(100)
	a.holder("", 0).expect(200, "GET /in/"+c.app+"?lat=52.5&lon=13.4", "")
	c.bob.sees("alice", 100)
	c.token = tokenIssued(t, "alice", time.Now()) // last, so that it is usually of the same second as the next call
	return c
}

// requireOut requires that Alice's sockets close, that Bob sees her go, and that every node
// answers her credentials with status, also after a restart.
func (a *administered) requireOut(c *credentials, status int) {
	t := a.t
	for _, s := range c.sockets {
		require.EqualValues(t, 4001, s.closed())
	}
	eventually(t, c.bob.sawGone, "Bob does not wait for the grace period")
	for _, restart := range []func(){func() {}, a.restart} {
		restart()
		for i := range a.slots {
			for _, token := range []string{c.token, c.undated, c.browser} {
				a.holder(token, i).expect(status, "GET /v1/me", "")
				a.holder(token, i).requireRefusedSocket()
			}
			a.holder("", i).expect(status, "GET /in/"+c.app+"?lat=52.5&lon=13.4", "")
			a.holder(c.app, i).expect(status, "POST /owntracks", `{"_type":"location","lat":1,"lon":2}`)
			a.holder("", i).expect(status, "POST /v1/signin/preview", c.invite)
			a.holder("", i).expect(status, "POST /v1/signin/redeem", c.invite)
		}
		require.Contains(t, a.operator().expect(200, "GET /v1/users", ""), `"user":"alice","name":"Alice","state":"offline"`)
	}
}

func TestAdministration_Suspension(t *testing.T) {
	onNodeAndCluster(t, func(t *testing.T, a *administered) {
		c := a.signIn()
		a.operator().expect(204, "PUT /v1/users/alice/suspension", "")
		a.requireOut(c, 403)
		a.operator().expect(204, "PUT /v1/users/alice/suspension", "")
		a.holder(tokenIssued(t, "alice", time.Now().Add(5*time.Second)), 0).expect(403, "GET /v1/nearby", "")
		a.holder(c.browser, 0).expect(403, "POST /v1/signin/resume", "")
		a.operator().expect(403, "POST /v1/users/alice/devices", `{"device":"new"}`)
		a.operator().expect(403, "POST /v1/users/alice/invites", "")
		require.Contains(t, a.operator().expect(200, "GET /v1/users/alice", ""), `"suspended":true`)

		for range 2 {
			a.operator().expect(204, "DELETE /v1/users/alice/suspension", "")
		}
		for _, token := range []string{c.token, c.undated, c.browser} {
			require.Contains(t, a.holder(token, 0).expect(200, "GET /v1/me", ""), `"user":"bob"`)
		}
		a.holder(c.browser, 0).connect("tab").at(0).first("ack")
		a.holder(c.app, 0).expect(200, "GET /v1/nearby", "")
		a.holder("", 0).expect(201, "POST /v1/signin/redeem", c.invite)
		a.requireStored("alice", 1)
	})
}

func TestAdministration_Disconnect(t *testing.T) {
	onNodeAndCluster(t, func(t *testing.T, a *administered) {
		c := a.signIn()
		a.operator().expect(204, "POST /v1/users/alice/disconnect", "")
		fresh := tokenIssued(t, "alice", time.Now())
		a.requireOut(c, 401)
		require.Contains(t, a.holder(c.undated, 0).expect(401, "GET /v1/me", ""), "no iat")

		s := a.holder(fresh, 0).connect("phone")
		s.send(map[string]any{"type": "token", "token": c.token})
		require.Equal(t, "error", s.first("ok", "error").Type, "an old token cannot extend a new connection")
		s.send(map[string]any{"type": "token", "token": fresh})
		s.first("ok")
		a.requireStored("alice", 1)
	})
}

func TestAdministration_ADelayedBodyIsRefused(t *testing.T) {
	onNodeAndCluster(t, func(t *testing.T, a *administered) {
		const body = `{"fixes":[{"seq":1,"lat":1,"lng":2}]}`
		token := tokenIssued(t, "alice", time.Now())
		a.holder(token, 0).connect("phone") // node 0 is her home
		send := a.holder(token, 0).delayed("/v1/fixes", body)
		a.operator().expect(204, "PUT /v1/users/alice/suspension", "")
		a.syncChanges()
		require.Equal(t, 403, send())
	})
}

func TestAdministration_ListsUsersInPages(t *testing.T) {
	onNodeAndCluster(t, func(t *testing.T, a *administered) {
		operator := a.operator()
		for _, user := range []string{"alice", "bob", "carol", "b+b", "Zoe"} {
			_, _ = operator.do("PUT", "/v1/users/"+user, `{"name":"N"}`)
		}
		operator.expect(204, "PUT /v1/users/carol/suspension", "")
		a.holder(tokenIssued(t, "bob", time.Now()), 0).connect("phone").at(0).first("ack")
		var rows []string
		for cursor, pages := "", 1; ; pages++ {
			page := decodeAs[struct {
				Users []map[string]any
				Next  string
			}](t, operator.expect(200, "GET /v1/users?limit=2&cursor="+cursor, ""))
			for _, u := range page.Users {
				rows = append(rows, fmt.Sprintln(u["user"], u["name"], u["state"], u["last_seen"] != 0.0, u["suspended"]))
			}
			if cursor = page.Next; cursor == "" {
				require.Equal(t, 3, pages)
				break
			}
		}
		require.Equal(t, "Zoe N offline false false\nalice N offline false false\nb+b N offline false false\nbob N live true false\ncarol N offline false true\n", strings.Join(rows, ""))
		require.NotContains(t, operator.expect(200, "GET /v1/users?limit=5", ""), `"next"`)
		for _, query := range []string{"limit=0", "limit=1001", "limit=x", "cursor=!", "cursor=AA"} {
			operator.expect(400, "GET /v1/users?"+query, "")
		}
		for _, call := range []string{"POST /v1/users/nobody/disconnect", "PUT /v1/users/nobody/suspension", "DELETE /v1/users/nobody/suspension"} {
			operator.expect(404, call, "")
			a.holder(tokenIssued(t, "bob", time.Now()), 0).expect(401, call, "")
		}
		a.holder(tokenIssued(t, "bob", time.Now()), 0).expect(401, "GET /v1/users", "")
	})
}

// Each of the three ways by which a node learns of a lockout suffices.
func TestAdministration_HoldsThroughFaults(t *testing.T) {
	t.Parallel()
	r := newChangesTown(t)
	logged, missed, called := r.watch("logged"), r.watch("missed"), r.watch("called")
	requireOut := func(w *watched) {
		t.Helper()
		require.EqualValues(t, 4001, w.owner.closed())
		ownerIsGone(w)
	}

	_, _, err := r.db.RevokeAll(t.Context(), logged.id, 1000, nil) // the caller died after its commit
	require.NoError(t, err)
	requireOut(logged)

	pgtest.Exec(t, string(r.cfg.Store.URL), fmt.Sprintf(`UPDATE "user" SET not_before = 1000, lockouts = 1 WHERE id = %d;
		DELETE FROM change_log; INSERT INTO change_log DEFAULT VALUES`, missed.id))
	requireOut(missed)

	r.slots[0].ChangeLog.Close()
	eventually(t, func() bool { // it may time out on a busy machine
		r.holder(nodetest.Key, 2).expect(204, "PUT /v1/users/called/suspension", "")
		return len(called.owner.all("closed")) > 0
	}, "the call reaches the home")
	requireOut(called)
}

// A node that has not heard of a disconnect yet must not let an old token create a key.
func TestAdministration_NoKeyOutlivesADisconnect(t *testing.T) {
	t.Parallel()
	r := newChangesTown(t)
	r.slots[0].ChangeLog.Close()
	const body = `{"device":"x"}`
	send := r.holder(tokenIssued(t, "alice", time.Now()), 0).delayed("/v1/me/devices", body)
	_, _, err := r.db.RevokeAll(t.Context(), r.id("alice"), 1000, nil)
	require.NoError(t, err)
	require.Equal(t, 401, send())
	require.JSONEq(t, `{"devices":[]}`, r.holder(nodetest.Key, 1).expect(200, "GET /v1/users/alice/devices", ""))
}
