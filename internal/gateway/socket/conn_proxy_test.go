package socket

import (
	"context"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/gateway/edgetest"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// fixedHome routes every user's socket to one address.
type fixedHome struct {
	http.RoundTripper
	address string
}

func (h fixedHome) Route(context.Context, ports.RouteQuery) (ports.Peer, error) { return h, nil }

func (h fixedHome) Dial(ctx context.Context) (net.Conn, error) {
	return new(net.Dialer).DialContext(ctx, "tcp", h.address)
}

// proxyStages returns a stage whose sockets are proxied to the other.
func proxyStages(t *testing.T, change func(*SocketConfig)) (entry, home *stage) {
	entry, home = newStage(t, change), newStage(t, change)
	link := httptest.NewServer(edge.Forwarded(home.server.Config.Handler))
	t.Cleanup(link.Close)
	entry.server.Config.Handler.(*Sockets).ports.Router = fixedHome{address: link.Listener.Addr().String()}
	return entry, home
}

func TestProxy_EveryEndReachesBothSides(t *testing.T) {
	for code, end := range map[model.CloseCode]func(entry, home *stage){
		model.Moved:      func(_, home *stage) { home.hub.Close(home.connID(), model.Moved) },
		model.Overloaded: func(_, home *stage) { home.hub.Stop() },
		model.Draining: func(entry, _ *stage) {
			entry.hub.conns.each(func(c *Conn) { c.closeFor(0, model.Draining, "test") })
		},
	} {
		entry, home := proxyStages(t, func(c *SocketConfig) { c.CloseWithin = edgetest.Patience })
		c := entry.connected("alice")
		c.send(`{"type":"share","mode":"exact"}`)
		c.readType("ok")
		end(entry, home)
		got, _ := c.closed()
		require.EqualValues(t, code, got)
		entry.eventually("nothing is left", func() bool { return entry.hub.Len()+home.hub.Len() == 0 && entry.hub.upstreams.Load() == 0 })
		require.Empty(t, entry.live.called())
	}
}

func TestProxy_AFrozenHomeIsARetryableError(t *testing.T) {
	frozen, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer frozen.Close()
	s := newStage(t, func(c *SocketConfig) { c.CallWithin, c.CloseWithin = 100*time.Millisecond, edgetest.Patience })
	s.server.Config.Handler.(*Sockets).ports.Router = fixedHome{address: frozen.Addr().String()}
	c := s.dial()
	c.send(`{"type":"connect","token":%q}`, s.token("alice", time.Hour))
	code, _ := c.closed()
	require.EqualValues(t, model.Overloaded, code)
}

// Clients give up on 4004, but here it is the entry node that stalls.
func TestProxy_ALateConnectMessageIsRetryable(t *testing.T) {
	s := newStage(t, func(c *SocketConfig) { c.ConnectWithin, c.CloseWithin = 50*time.Millisecond, edgetest.Patience })
	s.server.Close()
	s.server = httptest.NewServer(edge.Forwarded(s.server.Config.Handler))
	code, _ := s.dial().closed()
	require.EqualValues(t, model.Overloaded, code)
}

func TestProxy_TheHomeConflatesForASlowClient(t *testing.T) {
	entry, home := proxyStages(t, nil)
	nc, id := entry.connectRaw("alice", 32<<10), home.connID()
	const rounds = 100 // of 50 kB each
	round := 0
	require.Eventually(t, func() bool {
		home.hub.Push(id, crowd(400, round))
		round++
		return round == rounds
	}, time.Minute, 5*time.Millisecond)
	in := &trickle{nc: nc}
	for newest := 0; newest < 400; {
		for _, n := range in.frame(t)["near"].([]any) {
			if n.(map[string]any)["ts"] == float64(rounds-1) {
				newest++
			}
		}
	}
	require.Less(t, testutil.ToFloat64(home.hub.metrics.bytesOut), 1e6, "the backlog is bounded by the socket buffers")
}

func TestProxy_AClientThatReadsNothingIsClosed(t *testing.T) {
	entry, home := proxyStages(t, func(c *SocketConfig) { c.StallAfter = time.Second })
	entry.connectRaw("alice", 4096)
	id := home.connID()
	entry.eventually("both connections end", func() bool {
		home.hub.Push(id, crowd(400, 1))
		return entry.hub.Len()+home.hub.Len() == 0
	})
	require.EqualValues(t, 1, testutil.ToFloat64(entry.hub.metrics.slow))
}

// A user who is present already gets the view in the same turn as the welcome.
func TestConnected_PrecedesPeople(t *testing.T) {
	s := newStage(t, nil)
	s.people.cards = map[presence.PublicID]presence.Card{"friend0": {Name: "Bob"}}
	c := s.dial()
	s.hub.conns.each(func(conn *Conn) {
		conn.enter(&entrance{ready: make(chan struct{})})
		conn.mu.Lock()
		conn.out.flushing = true // the writer starts late
		conn.mu.Unlock()
		conn.welcome(&model.Welcome{})
		conn.push(crowd(1, 0))
		s.hub.work.Add(1)
		conn.flush()
	})
	for _, want := range []string{"connected", "people", "friends"} {
		require.Equal(t, want, c.read()["type"])
	}
}

func TestProxy_ASlowUplinkIsKeptAlive(t *testing.T) {
	entry, home := proxyStages(t, func(c *SocketConfig) { c.PingEvery, c.PongWithin = time.Hour, 10*time.Minute })
	nc := entry.connectRaw("alice", 64<<10)
	_, err := nc.Write(masked(finBit|textOp, make([]byte, 40_000))[:20_000])
	require.NoError(t, err)
	var client, forwarded *Conn
	entry.hub.conns.each(func(c *Conn) { client = c })
	home.hub.conns.each(func(c *Conn) { forwarded = c })
	entry.eventually("part of the frame has arrived", func() bool { return client.in.arrived.Load() > 10_000 })
	before := forwarded.traffic.framesIn.Load()
	entry.pass(5 * time.Minute)
	for p := []byte(nil); string(p) != `{"type":"ping"}`; {
		_, p, err = readFrame(t, nc)
		require.NoError(t, err)
	}
	home.eventually("the home has heard of it", func() bool { return forwarded.traffic.framesIn.Load() > before })
}
