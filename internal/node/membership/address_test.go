package membership

import (
	"context"
	"net"
	"net/netip"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/node/config"
)

func TestAddress_WhereOthersReachANode(t *testing.T) {
	network := func(cidr string) net.Addr {
		ip, n, err := net.ParseCIDR(cidr)
		require.NoError(t, err)
		return &net.IPNet{IP: ip, Mask: n.Mask}
	}
	none := []net.Addr{}
	loopback := []net.Addr{network("127.0.0.1/8"), network("::1/128")}
	linkLocal := append(loopback[:2:2], network("fe80::1/64"), network("169.254.7.7/16"))
	private := append(linkLocal[:4:4], network("10.1.2.3/8"), network("192.168.0.9/24"))
	six := append(loopback[:2:2], network("fe80::1/64"), network("fd00::7/8"))
	cases := map[string]struct {
		bound, way string
		own        []net.Addr
		want       string
	}{
		"bound to one":            {"10.0.0.5:80", "10.9.9.9", private, "http://10.0.0.5:80"},
		"bound to one of IPv6":    {"[fd00::5]:80", "10.9.9.9", private, "http://[fd00::5]:80"},
		"bound to loopback":       {"127.0.0.1:80", "10.9.9.9", private, "http://127.0.0.1:80"},
		"the way to redis":        {"[::]:8080", "10.9.9.9", private, "http://10.9.9.9:8080"},
		"the same of IPv4":        {"0.0.0.0:8080", "10.9.9.9", private, "http://10.9.9.9:8080"},
		"the way is IPv6":         {"[::]:8080", "fd00::9", private, "http://[fd00::9]:8080"},
		"public":                  {"[::]:8080", "203.0.113.9", private, "http://203.0.113.9:8080"},
		"redis on this machine":   {"[::]:8080", "127.0.0.1", private, "http://10.1.2.3:8080"},
		"the same, nothing else":  {"[::]:8080", "::1", loopback, "http://[::1]:8080"},
		"no way":                  {"[::]:8080", "", private, "http://10.1.2.3:8080"},
		"the way is unspecified":  {"[::]:8080", "::", private, "http://10.1.2.3:8080"},
		"the way is link-local":   {"[::]:8080", "fe80::9", private, "http://10.1.2.3:8080"},
		"no way, IPv6 alone":      {"[::]:8080", "", six, "http://[fd00::7]:8080"},
		"no way, link-local":      {"[::]:8080", "", linkLocal, "http://169.254.7.7:8080"},
		"no way, loopback":        {"[::]:8080", "", loopback, "http://127.0.0.1:8080"},
		"no way, no interface":    {"[::]:8080", "", none, "http://127.0.0.1:8080"},
		"what is no address of a": {"pipe", "", private, "http://pipe"},
	}
	for name, tc := range cases {
		way, _ := netip.ParseAddr(tc.way)
		require.Equal(t, tc.want, direct(tc.bound, way, tc.own), name)
	}
}

func TestAddress_TheWayToRedis(t *testing.T) {
	self := netip.MustParseAddr("127.0.0.1")
	ctx := t.Context()
	require.Equal(t, self, outward(ctx, []string{"127.0.0.1:6379"}))
	require.Equal(t, self, outward(ctx, []string{"nobody.invalid:6379", "127.0.0.1:26379"}), "the first to which there is one")
	require.Equal(t, netip.Addr{}, outward(ctx, []string{"nobody.invalid:6379"}))
	require.Equal(t, netip.Addr{}, outward(ctx, []string{"/run/redis.sock", "a,b:1", ""}))
	require.Equal(t, netip.Addr{}, outward(ctx, nil))
	over, cancel := context.WithCancel(ctx)
	cancel()
	require.Equal(t, netip.Addr{}, outward(over, []string{"nobody.invalid:6379", "localhost:1"}))
}

// TestAddress_NoneIsUnspecified opens listeners on every address, with a Redis in
// every kind of URL that does not resolve.
func TestAddress_NoneIsUnspecified(t *testing.T) {
	for _, bound := range []string{":0", "0.0.0.0:0", "[::]:0"} {
		l, err := net.Listen("tcp", bound)
		require.NoError(t, err)
		defer l.Close()
		for _, url := range []string{
			"redis://nobody.invalid", "rediss://u:p@nobody.invalid:1/2", "redis://a,b:1", "unix:///run/redis.sock",
			"sentinel://nobody.invalid:1/main/0?sentinel=nowhere.invalid", "redis://127.0.0.1:1", "",
		} {
			var cfg config.Config
			cfg.Redis.URL, cfg.Liveness.Heartbeat = url, registry.Default().Heartbeat
			began := time.Now()
			at, err := netip.ParseAddrPort(DirectURL(t.Context(), &cfg, l.Addr())[len("http://"):])
			require.NoError(t, err)
			require.False(t, at.Addr().IsUnspecified(), "%s of %q", at, url)
			require.EqualValues(t, l.Addr().(*net.TCPAddr).Port, at.Port())
			require.Less(t, time.Since(began), 8*resolveWithin, "a resolver left to itself takes 10 s and more")
			conn, err := net.Dial("tcp", at.String())
			require.NoError(t, err, "it leads here")
			_ = conn.Close()
		}
	}
}

func TestNameFromAddress(t *testing.T) {
	for want, c := range map[string]config.Cluster{
		"n-127-0-0-5":      {Link: ":7947", Advertise: "127.0.0.5"},
		"n-127-0-0-1-8000": {Link: "localhost:8000"},
		"n---1":            {Link: "[::]:7947", Gossip: "[::1]:7946"},
	} {
		name, err := NameFromAddress(context.Background(), &config.Config{Cluster: c})
		require.NoError(t, err)
		require.Equal(t, want, name)
	}
}
