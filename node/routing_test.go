package node_test

import (
	"context"
	"io"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/node/nodetest"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/store"
)

// routingRing is three nodes on which alice is a friend of bob, carol and dave.
func routingRing(t *testing.T, change func(*config.Config)) *ring {
	r := newRing(t, 3, func(c *config.Config) {
		c.Presence.OfflineGrace, c.Presence.RadiusM, c.Node.DrainWithin = time.Minute, 1000, time.Second
		if change != nil {
			change(c)
		}
	}, store.Pair{A: "alice", B: "bob"}, store.Pair{A: "alice", B: "carol"}, store.Pair{A: "alice", B: "dave"})
	for _, n := range r.nodes {
		require.Eventually(t, func() bool {
			_, body := (&guest{url: n.AdminURL(), http: r.client}).raw(t, http.MethodGet, "/metrics", "")
			return strings.Contains(body, "\nkith_links 2\n")
		}, time.Minute, 50*time.Millisecond)
	}
	return r
}

// raw makes one call, whatever its status.
func (g *guest) raw(t *testing.T, method, path, body string) (*http.Response, string) {
	req, err := http.NewRequestWithContext(t.Context(), method, g.url+path, strings.NewReader(body))
	require.NoError(t, err)
	req.Header.Set("Authorization", "Bearer "+g.token)
	if path == "/owntracks" {
		req.SetBasicAuth("anybody", g.token)
	}
	resp, err := g.http.Do(req)
	require.NoError(t, err)
	defer resp.Body.Close()
	answer, err := io.ReadAll(resp.Body)
	require.NoError(t, err)
	return resp, string(answer)
}

// balanced is a user behind round robin.
func (r *ring) balanced(user presence.PublicID) *guest {
	g := r.as(user, 0)
	g.url = nodetest.Front(r.t, r.liveURLs)
	return g
}

func TestRouting_DevicesAndCallsMeetAtOneHome(t *testing.T) {
	r := routingRing(t, nil)
	alice := r.balanced("alice")
	var devices [3]*routedSocket
	var connecting sync.WaitGroup
	for i, name := range []string{"phone", "tablet", "watch"} {
		connecting.Go(func() { devices[i] = alice.connect(t, name) })
	}
	connecting.Wait()
	r.as("bob", 1).at(t, 100)
	for _, d := range devices {
		require.Equal(t, devices[0].hello, d.hello)
		d.at(0).first("ack")
		d.sees("bob", 100)
	}
	proxied := 0
	for _, n := range r.nodes {
		resp, body := alice.raw(t, http.MethodPost, "/owntracks", `{"_type":"location","lat":52.5,"lon":13.4,"tst":1700000000}`)
		require.Contains(t, body, "bob")
		require.Len(t, resp.Header.Values("Cache-Control"), 1)

		admin := &guest{url: n.AdminURL(), http: r.client}
		var trace struct{ Connections []any }
		admin.call(t, http.MethodGet, "/v1/users/alice/trace", nil, &trace)
		require.Len(t, trace.Connections, 3)
		_, body = admin.raw(t, http.MethodGet, "/metrics", "")
		require.Contains(t, body, "\nkith_connections 1\n")
		proxied += strings.Count(body, "\nkith_proxied_connections 1\n")
	}
	require.Equal(t, 2, proxied)
	for range r.nodes {
		var me struct{ Friends []struct{ State string } }
		alice.call(t, http.MethodGet, "/v1/me", nil, &me)
		require.Equal(t, []struct{ State string }{{"live"}, {"offline"}, {"offline"}}, me.Friends)
	}
	for range r.nodes {
		resp, body := alice.raw(t, http.MethodGet, "/v1/history", "")
		require.Equal(t, http.StatusOK, resp.StatusCode)
		require.Contains(t, body, "52.5")
	}
}

func TestRouting_LimitsOfAnOfflineUserHoldAcrossNodes(t *testing.T) {
	alice := routingRing(t, nil).balanced("alice")
	for _, limit := range []struct {
		method, path, body string
		burst, perS        float64
	}{
		{http.MethodPut, "/v1/me", `{"name":"A"}`, 10, 1. / 6},
		{http.MethodGet, "/v1/history", "", 40, 10},
	} {
		began, served := time.Now(), 0.0
		for range 3 * int(limit.burst) {
			if resp, _ := alice.raw(t, limit.method, limit.path, limit.body); resp.StatusCode < 300 {
				served++
			}
		}
		require.Positive(t, served)
		require.LessOrEqual(t, served, limit.burst+1+limit.perS*time.Since(began).Seconds(), limit.path)
	}
}

func TestRouting_OperatorsReachUsersOnOtherNodes(t *testing.T) {
	r := routingRing(t, nil)
	operator := func(i int) *guest { return &guest{url: r.nodes[i].PublicURL(), token: nodetest.Key, http: r.client} }
	online := func() bool {
		resp, body := operator(0).raw(t, http.MethodPost, "/v1/presence", `{"users":["bob"]}`)
		return resp.Header["Kith-Partial"] == nil && strings.Contains(body, "live")
	}
	bob := r.as("bob", 1).connect(t, "phone").at(0)
	require.Eventually(t, online, time.Minute, 20*time.Millisecond)
	operator(0).call(t, http.MethodPut, "/v1/users/bob", map[string]any{"name": "Bob"}, nil)
	bob.first("me")
	operator(2).call(t, http.MethodDelete, "/v1/users/bob", nil, nil)
	require.EqualValues(t, presence.Unauthorized, bob.first("closed").Code)
	r.as("bob", 2).at(t, 0) // the same name, another inner id
	require.Eventually(t, online, time.Minute, 20*time.Millisecond)
}

// Alice, bob (a socket) and carol (HTTP only) lose their home; dave watches from another
// node. Only alice comes back, and sends no fix.
func TestRouting_NobodyNoticesAChangeOfHomes(t *testing.T) {
	for _, fault := range []string{"drain", "kill"} {
		t.Run(fault, func(t *testing.T) {
			r := routingRing(t, nil)
			before := r.as("alice", 1).connect(t, "phone").at(0)
			proxied := r.as("alice", 0).connect(t, "tablet")
			bob := r.as("bob", 1).connect(t, "phone").at(100)
			r.as("carol", 1).at(t, 200)
			dave := r.as("dave", 0).connect(t, "phone").at(300)
			proxied.sees("bob", 100)
			proxied.sees("carol", 200)
			dave.sees("alice", 300)
			if fault == "drain" {
				bob.at(1020) // beyond the radius, within the exit radius
				proxied.sees("bob", 1020)
				ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
				defer cancel()
				require.NoError(t, r.nodes[1].Close(ctx))
				proxied.first("drain")
				require.EqualValues(t, presence.Draining, proxied.first("closed").Code)
			} else {
				r.kill(1)
				require.EqualValues(t, presence.Overloaded, proxied.first("closed").Code)
			}
			after := r.as("alice", 2).connect(t, "phone")
			require.Greater(t, after.hello.Session, before.hello.Session)
			view := after.first("friends")
			require.True(t, view.Full)
			require.Len(t, view.Near, 3)
			for _, n := range view.Near {
				assert.False(t, n.Entered, n.User)
			}
			after.at(50)
			dave.sees("alice", 250)
			for _, f := range dave.all("friends") {
				assert.Empty(t, f.Gone)
			}
		})
	}
}

func TestRouting_TheSessionSurvivesItsEntryNode(t *testing.T) {
	r := routingRing(t, nil)
	r.as("alice", 0).connect(t, "tablet").at(0)
	before := r.as("alice", 1).connect(t, "phone")
	r.kill(1)
	before.first("closed")
	require.Equal(t, before.hello, r.as("alice", 2).connect(t, "phone").hello)
}

func TestRouting_HomesAndFriendsAreFoundWithoutRedis(t *testing.T) {
	r := routingRing(t, nil)
	bob := r.as("bob", 1).connect(t, "phone").at(100)
	r.as("carol", 2).at(t, 200)
	r.redis.SetError("LOADING")
	require.Equal(t, bob.hello, r.as("bob", 0).connect(t, "tablet").hello)
	alice := r.as("alice", 0).connect(t, "phone").at(0)
	require.Equal(t, alice.hello, r.as("alice", 2).connect(t, "tablet").hello)
	alice.sees("bob", 100)
	alice.sees("carol", 200)
}

// Neither device sends anything, so only the renewal of the entry can reveal the other home.
func TestRouting_TwoHomesConverge(t *testing.T) {
	r := routingRing(t, func(c *config.Config) { c.Presence.FixInterval = time.Second })
	phone := r.as("alice", 0).connect(t, "phone").at(0)
	phone.first("friends")
	tablet := phone
	for tablet.hello.Session == phone.hello.Session { // again if the entry was renewed in between
		require.Eventually(t, func() bool { return r.redis.Del("kith:" + r.cfg.Redis.Stage + ":user:alice") }, time.Minute, 10*time.Millisecond)
		tablet = r.as("alice", 1).connect(t, "tablet")
	}
	require.EqualValues(t, presence.Moved, phone.first("closed").Code)
	require.Equal(t, tablet.hello, r.as("alice", 0).connect(t, "phone").hello)
}
