package redisbridge

import (
	"net/netip"
	"os"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/port"
	"github.com/kith-nearby/kith/internal/testkit/servers"
)

// process is a redis-server that a test runs by itself.
type process struct {
	*servers.TestRedis
	port int
}

func (p *process) address() string { return p.Addr }
func (p *process) url() string     { return "redis://" + p.Addr }

// raw is a client without guard, for what no Bridge does.
func (p *process) raw(tb testing.TB) *redis.Client {
	tb.Helper()
	c := redis.NewClient(&redis.Options{Addr: p.address(), Protocol: 2, DisableIdentity: true, MaxRetries: -1})
	tb.Cleanup(func() { _ = c.Close() })
	return c
}

func launch(tb testing.TB, args ...string) *process {
	tb.Helper()
	r := servers.StartRedis(tb, args...)
	return &process{r, int(netip.MustParseAddrPort(r.Addr).Port())}
}

// again starts a process that has ended.
func (p *process) again(tb testing.TB) {
	tb.Helper()
	p.Wait()
	next, err := p.Restart(tb.Context())
	require.NoError(tb, err)
	p.Process = next
}

// poll waits until ok, looking every 10 ms.
func poll(tb testing.TB, within time.Duration, what string, ok func() bool) {
	tb.Helper()
	tick := time.NewTicker(10 * time.Millisecond)
	defer tick.Stop()
	end := time.After(within)
	for !ok() {
		select {
		case <-tick.C:
		case <-end:
			tb.Fatalf("after %v it is not so that %s", within, what)
		}
	}
}

func sparePort(tb testing.TB) string {
	address, err := port.Spare()
	require.NoError(tb, err)
	return port.Of(address)
}

func soakOnly(t *testing.T) {
	t.Helper()
	if os.Getenv("KITH_SOAK") == "" {
		t.Skip("runs in make soak")
	}
}
