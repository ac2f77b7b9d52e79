package socket

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"testing"

	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/gateway/edge"
)

func TestConnLimit_IdleConnectionsMakeRoomForNewOnes(t *testing.T) {
	s := newStage(t, nil)
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	limit := s.hub.newConnLimit(FileReserve + 40)
	server.Config.ConnState = limit.track
	server.Start()
	defer server.Close()
	var conns []net.Conn
	for range 100 {
		conn, err := net.Dial("tcp", server.Listener.Addr().String())
		require.NoError(t, err)
		conns = append(conns, conn)
		_, err = io.WriteString(conn, "GET / HTTP/1.1\r\nHost: kith\r\n\r\n")
		require.NoError(t, err)
		response, err := http.ReadResponse(bufio.NewReader(conn), nil)
		require.NoError(t, err)
		require.NoError(t, response.Body.Close())
	}
	require.EqualValues(t, 70, testutil.ToFloat64(s.hub.metrics.evictedConns))
	for _, conn := range conns {
		require.NoError(t, conn.Close())
	}
	s.eventually("nothing is left", func() bool {
		limit.mu.Lock()
		defer limit.mu.Unlock()
		return len(limit.conns)+len(limit.sources)+len(limit.busiest) == 0
	})
}

// addressedConn only has an address.
type addressedConn struct {
	net.Conn
	ip     string
	closed bool
}

func (c *addressedConn) RemoteAddr() net.Addr { return &net.TCPAddr{IP: net.ParseIP(c.ip)} }

func (c *addressedConn) Close() error {
	c.closed = true
	return nil
}

func TestConnLimit_OnlyTheBusiestAddressLosesConnections(t *testing.T) {
	for _, state := range []http.ConnState{http.StateIdle, http.StateActive} {
		limit := newStage(t, nil).hub.newConnLimit(FileReserve)
		open := func(ip string, state http.ConnState) *addressedConn {
			c := &addressedConn{ip: ip}
			limit.track(c, http.StateNew)
			limit.track(c, state)
			return c
		}
		early, socket := open("192.0.2.1", http.StateIdle), open("2001:db8::1", http.StateHijacked)
		for i := range 100 {
			open(fmt.Sprintf("2001:db8::%d", i), state)
		}
		late := open("192.0.2.2", http.StateIdle)
		require.False(t, early.closed || socket.closed || late.closed)
		require.Len(t, limit.conns, minHTTPConns)
	}
}

func TestLimitAddress(t *testing.T) {
	for pair, same := range map[[2]string]bool{
		{"2001:db8::1", "2001:db8::2"}:                   true,
		{"2001:db8::1", "2001:db8:0:1::1"}:               false,
		{"192.0.2.1", "::ffff:192.0.2.1"}:                true,
		{"64:ff9b::192.0.2.1", "64:ff9b::192.0.2.2"}:     false,
		{"64:ff9b:1::192.0.2.1", "64:ff9b:1::192.0.2.2"}: false,
	} {
		require.Equal(t, same, edge.LimitAddress(netip.MustParseAddr(pair[0])) == edge.LimitAddress(netip.MustParseAddr(pair[1])), pair)
	}
}
