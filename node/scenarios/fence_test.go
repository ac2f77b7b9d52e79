package scenarios

import (
	"bufio"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/node/nodetest"
	"github.com/kith-nearby/kith/presence"
)

// pausable returns a function that makes the nodes that open from now on find that they have
// stood still. What a test writes to the store before that call stands for the work of other
// nodes during the pause, and what it sends right after it for input that has waited.
func (tw *town) pausable() (pause func(time.Duration)) {
	clock := new(shifted)
	tw.settings.PauseClock = clock.now
	return func(d time.Duration) { clock.by.Add(int64(d)) }
}

func defaultPause(c *config.Config) { c.Node.MaxPause = config.Default().Node.MaxPause }

func (tw *town) shareOf(user string) presence.Mode {
	u, err := tw.node.Store.User(tw.t.Context(), presence.PublicID(user))
	require.NoError(tw.t, err)
	return u.All.Mode
}

func (tw *town) hideInStore(user string) {
	_, err := tw.node.Store.SetAll(tw.t.Context(), tw.id(user), presence.None, 0, nil)
	require.NoError(tw.t, err)
}

func TestFence_CommandsThatWaitedAreRefused(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		pause := tw.pausable()
		tw.start(defaultPause).befriend("ana", "ben")
		ana, operator := tw.user("ana"), tw.holder(nodetest.Key, anyNode)
		early := tw.as("ana", anyNode).delayed("/v1/me/sos", `{"on":false}`)
		unconnected := &rawClient{t: t, ws: tw.as("ana", anyNode).openSocket(), arrived: make(chan struct{}, 1)}
		go unconnected.receive(tw.said)

		tw.hideInStore("ana")
		_, err := tw.node.Store.Do(t.Context(), store.Block, tw.id("ana"), tw.id("ben"), 1)
		require.NoError(t, err)
		pause(2 * time.Second)
		for _, command := range []msg{
			{"type": "share", "mode": "exact"},
			{"type": "friend", "op": "unblock", "user": "ben"},
			{"type": "sos", "on": false},
			{"type": "strangers", "on": true},
			{"type": "room", "op": "create", "room": "trip"},
		} {
			answer := ana.request(command)
			require.Equal(t, "unavailable", answer["code"], "%v", command)
			require.Equal(t, true, answer["temporary"])
		}
		unconnected.send(msg{"type": "connect", "token": tw.token("ana"), "device": "default"})
		require.EqualValues(t, model.Overloaded, unconnected.closed())
		tw.as("ana", anyNode).expect(503, "DELETE /v1/me", nil)
		operator.expect(503, "DELETE /v1/users/ben", nil)
		operator.expect(200, "GET /healthz", nil)

		tw.wait(3 * time.Second)
		require.Equal(t, 503, early(), "it was admitted before the pause")
		require.Equal(t, presence.None, tw.shareOf("ana"))
		require.Contains(t, tw.ask("ana", http.MethodGet, "/v1/me", nil), `"blocked":[{"user":"ben"`)
		require.Equal(t, "ok", ana.request(msg{"type": "share", "mode": "exact"})["type"])
		require.Equal(t, 1, tw.metric("kith_pauses_total"))

		pause(10 * time.Second)
		require.EqualValues(t, model.Moved, ana.closed(), "other nodes may have taken her over")
	})
}

func TestFence_ChangesPrecedeTheFixesThatWaited(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		pause := tw.pausable()
		tw.start(defaultPause, keepingLastKnown).befriend("ana", "ben", "cy")
		ana, ben, cy := tw.user("ana").at(100), tw.user("ben").at(0), tw.user("cy").at(200)
		ben.sees("ana", 100)
		ben.sees("cy", 200)

		tw.hideInStore("ana")
		_, err := tw.node.Store.Suspend(t.Context(), tw.id("cy"))
		require.NoError(t, err)
		pause(2 * time.Second)
		ana.at(111)
		cy.mayBreak = true // the suspension may close the socket first
		cy.at(222).send(msg{"type": "share", "mode": "area"})
		require.EqualValues(t, model.Unauthorized, cy.closed())

		tw.wait(time.Minute)
		require.False(t, ben.saw("ana", 111))
		require.False(t, ben.saw("cy", 222))
		require.Equal(t, presence.Exact, tw.shareOf("cy"))
		require.Zero(t, tw.lastKnownOf("ana", "ben"))
		require.Equal(t, "ok", tw.as("ana", 0).connect("laptop").request(msg{"type": "share", "mode": "exact"})["type"])
		tw.wait(time.Minute)
		require.InDelta(t, latNorth(100), tw.lastKnownOf("ana", "ben"), 1e-6)
	})
}

// lastKnownOf returns the latitude that the store keeps of a user for a friend, or 0.
func (tw *town) lastKnownOf(user, viewer string) float64 {
	all, err := tw.node.Store.LastKnown(tw.t.Context(), tw.id(viewer), 0, presence.Millis(tw.now.now().UnixMilli()))
	require.NoError(tw.t, err)
	for _, s := range all {
		if string(s.Position.User) == user {
			return float64(s.Position.At.Lat) / 1e7
		}
	}
	return 0
}

func TestFence_ASessionThatWasTakenOverWritesNothing(t *testing.T) {
	t.Parallel()
	tw := planTown(t, 2, nil).configure(keepingLastKnown)
	pause := tw.pausable()
	tw.open(0)
	tw.befriend("ana", "ben")
	ana, ben := tw.user("ana").at(100), tw.user("ben").at(0)
	ben.sees("ana", 100)
	tw.as("cy", 0).at(0)
	ben.at(50)
	ana.sees("ben", 50)
	ana.at(111) // neither position is stored yet
	ben.sees("ana", 61)

	_, err := tw.node.Store.NextSession(t.Context(), tw.id("ana"), 0)
	require.NoError(t, err)
	pause(2 * tw.cfg.Node.MaxPause)
	require.EqualValues(t, model.Moved, ana.closed())
	require.EqualValues(t, model.Moved, ben.closed())
	eventually(t, func() bool { return tw.lastKnownOf("ben", "ana") > latNorth(49) }, "nobody took ben")
	eventually(t, func() bool { return tw.node.Host.Users() == 2 })
	require.NoError(t, tw.node.LastKnown.Queue.Flush(t.Context()))
	require.Less(t, tw.lastKnownOf("ana", "ben"), latNorth(110))
}

func TestFence_OlderConnectionsMayRetransmitForAsLongAsThePause(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		pause := tw.pausable()
		tw.start(defaultPause).befriend("ana", "ben")
		old, show := tw.user("ana"), msg{"type": "share", "mode": "exact"}
		conn, err := tw.dial(t.Context(), "tcp", strings.TrimPrefix(tw.as("ana", anyNode).url, "http://"))
		require.NoError(t, err)
		defer conn.Close()
		tw.wait(time.Second)
		tw.hideInStore("ana")

		pause(4 * time.Second)
		tw.wait(2 * time.Second)
		require.Equal(t, "unavailable", old.request(show)["code"])
		_, err = fmt.Fprintf(conn, "DELETE /v1/me HTTP/1.1\r\nHost: kith\r\nAuthorization: Bearer %s\r\n\r\n", tw.token("ana"))
		require.NoError(t, err)
		resp, err := http.ReadResponse(bufio.NewReader(conn), nil)
		require.NoError(t, err)
		require.NoError(t, resp.Body.Close())
		require.Equal(t, 503, resp.StatusCode)
		require.True(t, resp.Close, "the retry gets a new connection")
		require.Equal(t, presence.None, tw.shareOf("ana"))
		require.Equal(t, "ok", tw.user("ben").request(show)["type"], "a new connection is trusted")

		tw.wait(3 * time.Second)
		require.Equal(t, "ok", old.request(show)["type"])
	})
}
