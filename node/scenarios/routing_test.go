package scenarios

import (
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/node/nodetest"
)

// newRoutingTown is three nodes on which alice is a friend of bob, carol and dave.
func newRoutingTown(t *testing.T, changes ...func(*config.Config)) *town {
	r := planTown(t, 3, nil)
	r.cfg.Presence.OfflineGrace, r.cfg.Presence.RadiusM = patience, 1000
	r.start(changes...)
	for _, friend := range []string{"bob", "carol", "dave"} {
		r.befriend("alice", friend)
	}
	return r
}

func TestRouting_DevicesAndCallsMeetAtOneHome(t *testing.T) {
	t.Parallel()
	r := newRoutingTown(t)
	alice := r.as("alice", anyNode)
	var devices [3]*rawClient
	var connecting sync.WaitGroup
	for i, name := range []string{"phone", "tablet", "watch"} {
		connecting.Go(func() { devices[i] = alice.connect(name) })
	}
	connecting.Wait()
	r.as("bob", 1).at(100)
	for _, d := range devices {
		require.Equal(t, devices[0].home(), d.home())
		d.at(0).first("ack")
		d.sees("bob", 100)
	}

	for i, n := range r.slots {
		resp, body := alice.do(http.MethodPost, "/owntracks", `{"_type":"location","lat":52.5,"lon":13.4,"tst":1700000000}`)
		require.Contains(t, body, "bob")
		require.Len(t, resp.Header.Values("Cache-Control"), 1)

		require.Len(t, decodeAs[msg](t, r.admin(i).ok(http.MethodGet, "/v1/users/alice/trace", nil))["connections"], 3)
		require.Equal(t, 1, metricOf(n, "kith_connections"))
	}
	require.Equal(t, 2, r.metric("kith_proxied_connections"))
	for range r.slots {
		me := decodeAs[struct{ Friends []struct{ State string } }](t, alice.ok(http.MethodGet, "/v1/me", nil))
		require.Equal(t, []struct{ State string }{{"live"}, {"offline"}, {"offline"}}, me.Friends)
	}
	for range r.slots {
		resp, body := alice.do(http.MethodGet, "/v1/history", "")
		require.Equal(t, http.StatusOK, resp.StatusCode)
		require.Contains(t, body, "52.5")
	}
}

func TestRouting_LimitsOfAnOfflineUserHoldAcrossNodes(t *testing.T) {
	t.Parallel()
	alice := newRoutingTown(t).as("alice", anyNode)
	for _, limit := range []struct {
		method, path, body string
		burst, perS        float64
	}{
		{http.MethodPut, "/v1/me", `{"name":"A"}`, 10, 1. / 6},
		{http.MethodGet, "/v1/history", "", 40, 10},
	} {
		began, served := time.Now(), 0.0
		for range 3 * int(limit.burst) {
			if resp, _ := alice.do(limit.method, limit.path, limit.body); resp.StatusCode < 300 {
				served++
			}
		}
		require.Positive(t, served)
		require.LessOrEqual(t, served, limit.burst+1+limit.perS*time.Since(began).Seconds(), limit.path)
	}
}

func TestRouting_OperatorsReachUsersOnOtherNodes(t *testing.T) {
	t.Parallel()
	r := newRoutingTown(t)
	operator := func(i int) *caller { return r.holder(nodetest.Key, i) }
	online := func() bool {
		resp, body := operator(0).do(http.MethodPost, "/v1/presence", `{"users":["bob"]}`)
		return resp.Header["Kith-Partial"] == nil && strings.Contains(body, "live")
	}
	bob := r.as("bob", 1).connect("phone").at(0)
	eventually(t, online)
	operator(0).ok(http.MethodPut, "/v1/users/bob", map[string]any{"name": "Bob"})
	bob.first("me")
	operator(2).ok(http.MethodDelete, "/v1/users/bob", nil)
	require.EqualValues(t, model.Unauthorized, bob.closed())
	r.later(time.Second) // an erasure ends the tokens of its second
	r.as("bob", 2).at(0) // the same name, another inner id
	eventually(t, online)
}

// Alice, bob (a socket) and carol (HTTP only) lose their home; dave watches from another
// node. Only alice comes back, and sends no fix.
func TestRouting_NobodyNoticesAChangeOfHomes(t *testing.T) {
	t.Parallel()
	for _, fault := range []string{"drain", "kill"} {
		t.Run(fault, func(t *testing.T) {
			t.Parallel()
			r := newRoutingTown(t)
			before := r.as("alice", 1).connect("phone").at(0)
			proxied := r.as("alice", 0).connect("tablet")
			bob := r.as("bob", 1).connect("phone").at(100)
			r.as("carol", 1).at(200)
			dave := r.as("dave", 0).connect("phone").at(300)
			proxied.sees("bob", 100)
			proxied.sees("carol", 200)
			proxied.sees("dave", 300)
			dave.sees("alice", 300)
			if fault == "drain" {
				bob.at(1020) // beyond the radius, within the exit radius
				proxied.sees("bob", 1020)
				r.drain(1)
				proxied.first("drain")
				require.EqualValues(t, model.Draining, proxied.closed())
			} else {
				r.kill(1)
				require.EqualValues(t, model.Overloaded, proxied.closed())
			}
			after := r.as("alice", 2).connect("phone")
			require.Greater(t, after.hello["session"], before.hello["session"])
			view := after.first("friends")
			require.True(t, view.Full)
			require.Len(t, view.Near, 3)
			for _, n := range view.Near {
				assert.False(t, n.Entered, n.User)
			}
			after.at(50)
			dave.sees("alice", 250)
			require.False(t, dave.sawGone())
		})
	}
}

func TestRouting_TheSessionSurvivesItsEntryNode(t *testing.T) {
	t.Parallel()
	r := newRoutingTown(t)
	r.as("alice", 0).connect("tablet").at(0)
	before := r.as("alice", 1).connect("phone")
	r.kill(1)
	before.first("closed")
	require.Equal(t, before.home(), r.as("alice", 2).connect("phone").home())
}

func TestRouting_HomesAndFriendsAreFoundWithoutRedis(t *testing.T) {
	t.Parallel()
	r := newRoutingTown(t)
	bob := r.as("bob", 1).connect("phone").at(100)
	r.as("carol", 2).at(200)
	r.redis.SetError("LOADING")
	require.Equal(t, bob.home(), r.as("bob", 0).connect("tablet").home())
	alice := r.as("alice", 0).connect("phone").at(0)
	require.Equal(t, alice.home(), r.as("alice", 2).connect("tablet").home())
	alice.sees("bob", 100)
	alice.sees("carol", 200)
}

// Neither device sends anything, so only the renewal of the entry can reveal the other home.
func TestRouting_TwoHomesConverge(t *testing.T) {
	t.Parallel()
	r := newRoutingTown(t, func(c *config.Config) { c.Presence.FixInterval = time.Second })
	phone := r.as("alice", 0).connect("phone").at(0)
	phone.first("friends")
	tablet := phone
	for tablet.hello["session"] == phone.hello["session"] { // again if the entry was renewed in between
		eventually(t, func() bool { return r.redis.Del("kith:" + r.cfg.Redis.Stage + ":user:alice") })
		tablet = r.as("alice", 1).connect("tablet")
	}
	require.EqualValues(t, model.Moved, phone.closed())
	require.Equal(t, tablet.home(), r.as("alice", 0).connect("phone").home())
}
