package bench

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/testkit/servers"
	"github.com/kith-nearby/kith/presence"
)

// BenchmarkCluster runs the same load on three nodes with every socket at its home, and with
// every socket proxied. It also compares the rate of logins with one node's. All are processes
// on PostgreSQL and Redis. With -short it has fewer users and fixes, which only shows that it works.
func BenchmarkCluster(b *testing.B) {
	redis, kith := servers.Shared(b, servers.RedisVariable), buildKith(b)
	database := newTownDatabase(b, kith, newTown(clusterUsers(), degree, 4, perVillage), servers.Options{Durable: true})
	one := database.startCluster(b, kith, redis, 1)
	sockets, logins := one.login(b)
	closeAll(sockets)
	one.stop()
	three := measureCluster(b, database.startCluster(b, kith, redis, 3), 0)
	proxied := measureCluster(b, database.startCluster(b, kith, redis, 3), 1)

	b.ReportMetric(0, "ns/op")
	compare := func(metric string, f figure) {
		b.ReportMetric(f.Value, metric)
		f.Ratio = f.Value / f.Than
		results.add(f)
	}
	const direct = "sockets at their homes"
	compare("logins/s", figure{Name: "three nodes: logins that claim a home, 32 at a time", Unit: "logins/s", Value: three.logins, Peer: "one node", Than: logins})
	compare("proxied-p99-ms", figure{Name: "proxied sockets: fix to push, p99", Unit: "ms", Value: proxied.Push.P99, Peer: direct, Than: three.Push.P99})
	compare("proxied-cpu-us/fix", figure{Name: "proxied sockets: CPU of all nodes per fix", Unit: "µs", Value: proxied.cpu, Peer: direct, Than: three.cpu})
	compare("proxied-B/conn", figure{Name: "proxied sockets: heap and stack of all nodes per user", Unit: "B", Value: proxied.memory, Peer: direct, Than: three.memory})
}

func clusterUsers() int {
	if testing.Short() {
		return 2 * perVillage
	}
	return e2eUsers
}

type clusterFigures struct {
	measured
	logins float64 // per second
	memory float64 // bytes per user
}

// measureCluster gives user i the home i mod nodes, and connects the user shift nodes further.
func measureCluster(b *testing.B, c *benchCluster, shift int) (f clusterFigures) {
	defer c.stop()
	empty := c.memory(b)
	var tablets []*socket
	tablets, f.logins = c.login(b)
	l := load{startChild(b, "load", loadOrder{Addrs: slices.Concat(c.public[shift:], c.public[:shift]), Users: clusterUsers()}, nil)}
	defer l.stop()
	closeAll(tablets)
	require.Eventually(b, func() bool { return c.metric(b, "kith_loads_queued") == 0 }, time.Minute, time.Second)
	require.EqualValues(b, shift*clusterUsers(), c.metric(b, "kith_proxied_connections"))
	phase := loadPhase{Seconds: 10, Rate: 2000}
	if testing.Short() {
		phase.Rate /= 10
	}
	l.ask(loadPhase{Seconds: 2, Rate: phase.Rate}, nil) // warm-up
	before := c.metric(b, "process_cpu_seconds_total")
	f.measured = l.measure(b, c.nodes[0].PID(), phase)
	f.cpu = (c.metric(b, "process_cpu_seconds_total") - before) * 1e6 / (f.FixesPerS * (phase.Seconds + 1))
	f.memory = (c.memory(b) - empty) / float64(clusterUsers())
	return f
}

// login connects a second device of every user, which keeps the user's home in place. It also
// returns the logins per second.
func (c *benchCluster) login(b *testing.B) ([]*socket, float64) {
	auth, err := edge.NewAuth(edge.AuthConfig{HS256Secret: benchSecret})
	require.NoError(b, err)
	began := time.Now()
	all, err := openAll(clusterUsers(), func(i int) (*socket, error) {
		s, err := dial(b.Context(), c.public[i%len(c.public)], i)
		if err != nil {
			return nil, err
		}
		user := publicID(presence.UserID(i + 1))
		token, err := auth.Issue(user, time.Hour, time.Now())
		if err != nil {
			return s, err
		}
		return s, s.helloAs(user, "tablet", token)
	})
	require.NoError(b, err)
	return all, float64(clusterUsers()) / time.Since(began).Seconds()
}
