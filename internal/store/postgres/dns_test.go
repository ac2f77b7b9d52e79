package postgres

import (
	"net"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/dnstest"
)

func TestK2_SlowOrFailingLookupsDoNotPreventConnections(t *testing.T) {
	const timeout = 200 * time.Millisecond
	dns := dnstest.Start(t, dnstest.Answer{IP: "127.0.0.1", Delay: 3 * timeout})
	server, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	require.NoError(t, err)
	reached := make(chan struct{}, 1)
	go func() {
		for conn, err := server.Accept(); err == nil; conn, err = server.Accept() {
			select {
			case reached <- struct{}{}:
			default:
			}
			_ = conn.Close()
		}
	}()
	defer server.Close()
	_, port, _ := net.SplitHostPort(server.Addr().String())
	address := "postgres://kith@" + net.JoinHostPort(dns.Name, port) + "/kith?sslmode=disable"

	_, err = Open(t.Context(), address, Options{Timeout: timeout})
	require.Error(t, err, "the server is no PostgreSQL")
	require.NotContains(t, err.Error(), "resolving")

	dns.Set(dnstest.Failure)
	select {
	case <-reached:
	default:
	}
	_, err = Open(t.Context(), address, Options{})
	require.NotContains(t, err.Error(), "resolving")
	require.Len(t, reached, 1)
}
