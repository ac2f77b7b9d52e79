package scenarios

import (
	"context"
	"net"
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/sdk/go/kith"
)

func (s *rawClient) setView(on bool) {
	s.t.Helper()
	require.Equal(s.t, "ok", s.request(msg{"type": "view", "on": on})["type"])
	s.seen = nil
}

func isFull(m msg) bool { return m["full"] == true }

func TestBackground_ViewsStopAndAlertsArrive(t *testing.T) {
	onOneAndThreeNodes(t, func(t *testing.T, tw *town) {
		tw.start(farFriends).befriend("ann", "bob", "cy")
		ann, bob, cy := tw.user("ann").at(0), tw.user("bob").at(100), tw.user("cy").at(50_000)
		tablet := tw.as("ann", anyNode).connect("tablet")
		ann.request(msg{"type": "far", "on": true})
		ann.await("far", func(m msg) bool { return len(m["far"].([]any)) == 1 })
		room := ann.do("create", msg{"open": true})["room"]
		ann.event("state") // a later one would contain the message that she awaits
		bob.do("join", msg{"room": room})
		ann.setView(false)

		bob.at(110)
		cy.at(50_010)
		ann.at(5)
		bob.sees("ann", 105)
		tablet.sees("bob", 105)
		bob.do("send", msg{"room": room, "text": "hello"})
		bob.request(msg{"type": "sos", "on": true})
		ann.event("message")
		ann.await("sos", nil)
		tw.quiesce()
		ann.request(msg{"type": "lead"})
		for _, m := range ann.seen {
			require.NotContains(t, []any{"friends", "far"}, m["type"])
			require.NotEqual(t, "positions", m["event"])
		}

		ann.setView(true)
		near := ann.await("friends", nil)
		require.True(t, isFull(near))
		require.InDelta(t, 105, near["near"].([]any)[0].(map[string]any)["distance_m"], 2)
		far := ann.await("far", nil)
		require.True(t, isFull(far))
		require.InDelta(t, latNorth(50_010), far["far"].([]any)[0].(map[string]any)["lat"], 0.01)
		require.Len(t, peers(ann.event("state")), 2)
		bob.at(120)
		ann.sees("bob", 115)
	})
}

func TestBackground_FromTheConnectOn(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.start(farFriends).befriend("ann", "bob")
		bob := tw.user("bob").at(100)
		ann := tw.anonymous().dial(msg{"token": tw.token("ann"), "view": false})
		ann.await("connected", nil)
		ann.at(0).request(msg{"type": "far", "on": true})
		ann.request(msg{"type": "strangers", "on": true})
		bob.sees("ann", 100)
		tw.wait(5 * time.Second)
		require.Empty(t, ann.all("friends", "far", "strangers"))
		for _, m := range ann.seen {
			require.Equal(t, "ack", m["type"])
		}
		for range 2 {
			ann.setView(true)
			for _, kind := range []string{"friends", "far", "strangers"} {
				require.True(t, isFull(ann.await(kind, nil)), kind)
			}
			ann.setView(false)
		}

		ann.request(msg{"type": "far", "on": false})
		ann.setView(true)
		require.Empty(t, ann.await("far", isFull)["far"], "the list that the client had is over")
	})
}

func TestBackground_AStillChangesTheViewOnce(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.start(farFriends).befriend("ann", "bob", "cy")
		ann, bob, cy := tw.user("ann").at(0), tw.user("bob").at(100), tw.user("cy").at(50_000)
		ann.request(msg{"type": "far", "on": true})
		rest := func(times int) int {
			for range times {
				for _, c := range []*rawClient{ann, bob, cy} {
					c.send(msg{"type": "still"})
				}
				tw.wait(3 * time.Minute)
			}
			return len(ann.all("friends", "far"))
		}
		require.Equal(t, rest(1), rest(5))
		require.False(t, ann.sawGone())

		tw.wait(7*time.Minute - 2*time.Second)
		require.False(t, ann.sawGone(), "the last still counts, though it was not pushed")
		tw.wait(4 * time.Second)
		require.True(t, ann.sawGone())
	})
}

func TestPing_IsGrantedUpToTheMaximum(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.start()
		for asked, granted := range map[any]float64{nil: 25, 0.001: 1, 40: 40, 1e9: 55} {
			hello := tw.anonymous().dial(msg{"token": tw.token("ann"), "ping_s": asked}).await("connected", nil)
			require.Equal(t, granted, hello["config"].(map[string]any)["ping_s"], asked)
		}
		for _, asked := range []any{0, -1, "30"} {
			require.Equal(t, "ping_s", tw.anonymous().dial(msg{"token": tw.token("ann"), "ping_s": asked}).await("error", nil)["field"])
		}
	})
}

// idleProxy closes a connection on which the server has sent nothing for a while.
type idleProxy struct {
	net.Conn
	limit   time.Duration
	packets *atomic.Int64
}

func (p idleProxy) Read(b []byte) (int, error) {
	_ = p.SetReadDeadline(time.Now().Add(p.limit))
	defer p.packets.Add(1)
	return p.Conn.Read(b)
}

func (p idleProxy) Write(b []byte) (int, error) {
	p.packets.Add(1)
	return p.Conn.Write(b)
}

func (tw *town) behindIdleProxy(limit time.Duration, opt kith.Options) (*kith.Client, *atomic.Int64) {
	packets := new(atomic.Int64)
	opt.URL, opt.Now = tw.url+"/", tw.now.now
	opt.Token = func(context.Context) (string, error) { return tw.tokenFor(24 * time.Hour), nil }
	opt.HTTP = &http.Client{Transport: &http.Transport{DialContext: func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := tw.dial(ctx, network, address)
		return idleProxy{conn, limit, packets}, err
	}}}
	c, over := kith.New(opt), make(chan error)
	go func() { over <- c.Run(tw.t.Context()) }()
	tw.t.Cleanup(func() { require.NoError(tw.t, <-over) })
	return c, packets
}

func TestPing_ARestingPhoneSleepsAndStaysVisible(t *testing.T) {
	for maxPing, mostFrames := range map[time.Duration]int64{0: 70, 5 * time.Minute: 25} {
		t.Run(maxPing.String(), func(t *testing.T) {
			onOneNode(t, func(t *testing.T, tw *town) {
				tw.start(func(c *config.Config) { c.Gateway.MaxPing = maxPing }).befriend("ann", "bob")
				ann := tw.user("ann").at(0)
				bob, packets := tw.behindIdleProxy(max(time.Minute, maxPing+5*time.Second), kith.Options{})
				require.NoError(t, bob.SetBackground(t.Context(), true))
				stay := func(metres float64, d time.Duration) {
					for i := range int(d / (30 * time.Second)) {
						_, err := bob.Fix(kith.Fix{Lat: latNorth(metres + float64(i%2*8)), Lng: 13.4})
						require.NoError(t, err)
						ann.at(0)
						tw.wait(30 * time.Second)
					}
				}
				stay(100, 10*time.Minute)
				packets.Store(0)
				stay(100, 30*time.Minute)
				require.Less(t, packets.Load(), mostFrames)
				require.False(t, ann.sawGone())

				_, err := bob.Fix(kith.Fix{Lat: latNorth(150), Lng: 13.4})
				require.NoError(t, err)
				tw.wait(time.Second)
				require.True(t, ann.saw("bob", 150), "movement is reported at once")
				require.EqualValues(t, 1, bob.Stats().Connections)
			})
		})
	}
}

func TestPing_AClientThatKeepsSendingHearsFromTheServer(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		bob, _ := tw.start().behindIdleProxy(time.Minute, kith.Options{NoStills: true})
		for range 30 {
			tw.wait(10 * time.Second)
			bob.Still()
		}
		require.EqualValues(t, 1, bob.Stats().Connections)
	})
}

func TestTick_FixesCrossNodesAtBothEndsOfItsRange(t *testing.T) {
	t.Parallel()
	for _, tick := range []time.Duration{0, 50 * time.Millisecond} {
		t.Run(tick.String(), func(t *testing.T) {
			tw := newCluster(t, func(c *config.Config) { c.Cluster.Tick = tick })
			tw.befriend("ann", "bob")
			ann, bob := tw.person("ann", "phone"), tw.person("bob", "phone")
			ann.at(0)
			bob.at(100)
			ann.seesAt("bob", 100)
		})
	}
}
