package scenarios

import (
	"fmt"
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/coder/websocket"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/node/config"
)

func rebalancing(c *config.Config) { c.Cluster.Rebalance = true }

// phonesAt gives a node n users who report over HTTP.
func (tw *town) phonesAt(slot, n int) {
	for i := range n {
		tw.as(fmt.Sprintf("phone%d-%d", slot, i), slot).at(0)
	}
}

// socketsAt gives a node n clients that never reconnect.
func (tw *town) socketsAt(slot, n int) {
	for i := range n {
		tw.as(fmt.Sprintf("socket%d-%d", slot, i), slot).connect("phone")
	}
}

// homes returns the number of users of each running node.
func (tw *town) homes() (users []int) {
	for _, n := range tw.nodes() {
		users = append(users, n.Host.Users())
	}
	return users
}

func TestH7_ARolloutOverloadsNoNode(t *testing.T) {
	onNodes(t, 6, func(t *testing.T, tw *town) { rollOut(t, tw, 24, 12) })
}

func TestSoakOnly_H7_AWideRolloutOverloadsNoNode(t *testing.T) {
	onNodes(t, 12, func(t *testing.T, tw *town) {
		rollOut(t, tw, 32, 16)
		tw.wait(time.Minute)
		require.Zero(t, tw.homes()[11], "another node may be about to drain")
		tw.wait(2 * time.Minute)
		require.Greater(t, tw.homes()[11], slices.Max(tw.homes())/2)
	})
}

// rollOut restarts all nodes in turn, behind a round-robin balancer. Each begins with so many
// sockets and phones.
func rollOut(t *testing.T, tw *town, sockets, phones int) {
	nodes := len(tw.slots)
	tw.start(rebalancing)
	for i := range nodes * sockets {
		tw.person(fmt.Sprint("u", i), "phone")
	}
	for slot := range nodes {
		tw.phonesAt(slot, phones)
	}
	for slot := range nodes {
		tw.drain(slot)
		eventually(t, func() bool { return tw.metric("kith_connections") == nodes*sockets })
		assert.LessOrEqual(t, slices.Max(tw.homes()), (sockets+phones)*3/2, "users after drain %d: %v", slot, tw.homes())
		tw.open(slot)
	}
}

func TestH7_AClientThatReachesOnlyAFullNodeIsAdmitted(t *testing.T) {
	for rebalance, refusals := range map[bool]int{true: 3, false: 0} {
		t.Run(fmt.Sprint("rebalance ", rebalance), func(t *testing.T) {
			onNodes(t, 3, func(t *testing.T, tw *town) {
				tw.start(func(c *config.Config) { c.Cluster.Rebalance = rebalance })
				tw.socketsAt(0, 1) // the drain waits for it to return
				tw.socketsAt(1, 30)
				tw.beginDrain(0)
				tw.wait(200 * time.Millisecond)

				ana := tw.as("ana", 1)
				behindNginx := &websocket.DialOptions{HTTPClient: tw.http, HTTPHeader: http.Header{"Kith-Balancer-Retries": {"1"}}}
				if ws, resp, _ := websocket.Dial(t.Context(), socketURL(ana.url), behindNginx); rebalance {
					require.Equal(t, http.StatusServiceUnavailable, resp.StatusCode)
				} else {
					require.NoError(t, ws.CloseNow())
				}
				for range refusals {
					refused := ana.dial(msg{"token": ana.token, "device": "phone"})
					require.Less(t, refused.await("drain", nil)["retry_after_ms"], 300.0)
					require.Equal(t, model.Moved, refused.closed())
					require.Empty(t, refused.all("error"))
				}
				for _, device := range []string{"phone", "tablet"} {
					require.Equal(t, "connected", ana.dial(msg{"token": ana.token, "device": device}).await("connected closed", nil)["type"])
				}
				tw.as("ben", 1).ok(http.MethodPost, "/v1/me/sos", nil)

				tw.wait(10 * time.Second)
				cy := tw.as("cy", 1)
				require.Equal(t, "connected", cy.dial(msg{"token": cy.token, "device": "phone"}).await("connected closed", nil)["type"], "the drain has ended")
			})
		})
	}
}

func TestH6_ANewNodeGetsItsShareOfPhones(t *testing.T) {
	onNodes(t, 3, func(t *testing.T, tw *town) {
		tw.start(rebalancing)
		tw.befriend("ana", "phone0-0")
		tw.phonesAt(0, 45)
		tw.phonesAt(1, 45)
		ana := tw.as("ana", 0).connect("phone").at(100)
		ana.sees("phone0-0", 100)

		tw.wait(time.Minute)
		require.InDeltaSlice(t, []int{31, 30, 30}, tw.homes(), 5, "%v", tw.homes())
		moves := tw.metric("kith_moves_total")
		require.LessOrEqual(t, moves, 32)
		tw.wait(30 * time.Second)
		require.Equal(t, moves, tw.metric("kith_moves_total"))
		require.Empty(t, ana.all("closed"))
		require.False(t, ana.sawGone())
	})
}

func TestH5_ASilentPeerDoesNotSlowADrain(t *testing.T) {
	onNodes(t, 3, func(t *testing.T, tw *town) {
		tw.start()
		tw.phonesAt(0, 100)
		tw.cluster.CutLink(0, 2)
		tw.beginDrain(0)
		tw.wait(2 * time.Second)
		require.Equal(t, 100, tw.metric("kith_moves_total", "drain"))
	})
}
