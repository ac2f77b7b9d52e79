package bench

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/servers"
	"github.com/kith-nearby/kith/presence"
)

// BenchmarkClusterCost measures the CPU per fix of three nodes, of Redis and of PostgreSQL, and
// the latency to a friend. Each user has 400 friends: 40 are online, and 4 of those in range.
// The baselines are one node, the relay and, if KITH_BENCH_RELEASE and KITH_BENCH_CENTRIFUGO
// name their binaries, three nodes of an earlier release and three of Centrifugo.
func BenchmarkClusterCost(b *testing.B) {
	servers.Shared(b, servers.RedisVariable)
	users, rounds, seconds, rates := 4000, 3, 4.0, []float64{2000, 6000}
	if testing.Short() {
		users, rounds, seconds, rates = 2*perVillage, 1, 1, []float64{200}
	}
	all := startContenders(b, users, textbookTown(users))
	for _, rate := range rates {
		b.Run(fmt.Sprint("rate=", rate), func(b *testing.B) {
			costs := map[string][]fixCost{}
			for range rounds {
				for _, c := range all {
					costs[c.name] = append(costs[c.name], c.measure(b, loadPhase{Seconds: seconds, Rate: rate}))
				}
			}
			for _, c := range all {
				of := func(get func(fixCost) float64) float64 { return median(costsOf(costs[c.name], get)) }
				b.Logf("%-21s nodes %4.0f µs, Redis %3.0f µs, PostgreSQL %3.0f µs, p50 %6.1f ms, p99 %6.1f ms, %4.0f fixes/s", c.name,
					of(fixCost.ofNodes), of(fixCost.ofRedis), of(fixCost.ofPostgres), of(fixCost.p50), of(fixCost.p99), of(fixCost.rate))
			}
			reportCosts(b, rate, costs)
		})
	}
}

// The contenders.
const (
	threeNodes  = "three nodes"
	delayedAcks = "with `ack_delay_ms`"
	oneNode     = "one node"
	bareRelay   = "relay, one process"
	lastRelease = "previous release"
	rivalNodes  = "Centrifugo, no history"
)

func reportCosts(b *testing.B, rate float64, costs map[string][]fixCost) {
	b.ReportMetric(0, "ns/op")
	// note adds a figure whose ratio is Kith's cost relative to the peer's; met may be nil.
	note := func(metric, what, unit string, get func(fixCost) float64, peer, goal string, met func(figure) bool) {
		ours := costsOf(costs[threeNodes], get)
		f := figure{Name: fmt.Sprintf("three nodes at %s: %s", quantity(rate, "fixes/s"), what), Unit: unit, Value: median(ours)}
		if theirs := costsOf(costs[peer], get); theirs != nil {
			for i := range ours {
				ours[i] /= theirs[i]
			}
			f.Peer, f.Than, f.Ratio = peer, median(theirs), median(ours)
			f.Goal, f.Met = goal, met != nil && met(f)
		}
		b.ReportMetric(f.Value, metric)
		results.add(f)
	}
	note("node-us/fix", "CPU of the nodes per fix", "µs", fixCost.ofNodes, bareRelay, "", nil)
	note("node-us/fix", "CPU of the nodes per fix, with immediate acks", "µs", fixCost.ofNodes, delayedAcks, "", nil)
	note("redis-us/fix", "CPU of Redis per fix", "µs", fixCost.ofRedis, rivalNodes, "", nil)
	note("postgres-us/fix", "CPU of PostgreSQL per fix", "µs", fixCost.ofPostgres, lastRelease, "", nil)
	note("node+redis-us/fix", "CPU of the nodes and Redis per fix", "µs", fixCost.withRedis, rivalNodes,
		"< peer", func(f figure) bool { return f.Ratio < 1 })
	cheaper := func(f figure) bool { return f.Ratio <= 0.6 }
	note("node-us/fix", "CPU of the nodes alone", "µs", fixCost.ofNodes, lastRelease, "≤ 0.6 × peer", cheaper)
	note("all-us/fix", "CPU of all servers per fix", "µs", fixCost.ofAll, lastRelease, "≤ 0.6 × peer", cheaper)
	note("push-p50-ms", "fix to push, p50", "ms", fixCost.p50, oneNode, "", nil)
	note("push-p99-ms", "fix to push, p99", "ms", fixCost.p99, oneNode,
		"≤ 6 ms more", func(f figure) bool { return f.Value <= f.Than+6 })
}

// textbookTown is the load generator's town with 360 more friends for each user, who stay offline.
func textbookTown(users int) *town {
	const offline = 360
	t := newTown(users, degree, 4, perVillage)
	for i := range users {
		for k := range offline {
			t.friends[i] = append(t.friends[i], presence.UserID(1+users+(i*offline+k)%max(users, offline)))
		}
	}
	return t
}

// contender is a set of servers with its clients connected. All run throughout, and get load in turn.
type contender struct {
	name            string
	load            load
	nodes           []int // process ids
	redis, postgres int   // 0 = none
}

func startContenders(b *testing.B, users int, t *town) (all []contender) {
	kith, release := buildKith(b), os.Getenv("KITH_BENCH_RELEASE")
	oldest := kith
	if release != "" {
		oldest = release
	}
	database := newTownDatabase(b, oldest, t, servers.Options{Durable: true})
	addKith := func(name, binary string, size, ackDelay int) {
		redis, url := ownRedis(b)
		c := database.startCluster(b, binary, url, size)
		l := startOrder(b, loadOrder{Addrs: c.public, Users: users, AckDelay: ackDelay})
		require.Eventually(b, func() bool { return c.metric(b, "kith_loads_queued") == 0 }, time.Minute, 100*time.Millisecond)
		all = append(all, contender{name, l, c.pids(), redis, c.postgres.PID()})
	}
	addKith(threeNodes, kith, 3, 0)
	addKith(delayedAcks, kith, 3, 1000)
	addKith(oneNode, kith, 1, 0)
	if release != "" {
		addKith(lastRelease, release, 3, 0)
	}
	if path := os.Getenv("KITH_BENCH_CENTRIFUGO"); path != "" {
		redis, url := ownRedis(b)
		c, order := contender{name: rivalNodes, redis: redis}, loadOrder{Users: users, Centrifugo: true}
		for range 3 {
			p := serveCentrifugo(b, path, fmt.Sprintf("engine: {type: redis, redis: {address: %q}}", url))
			c.nodes, order.Addrs = append(c.nodes, p.Process.Pid), append(order.Addrs, p.addr)
		}
		c.load = startOrder(b, order)
		all = append(all, c)
	}
	var addr string
	relay := startChild(b, "relay", users, &addr)
	return append(all, contender{name: bareRelay, nodes: []int{relay.cmd.Process.Pid}, load: startOrder(b, loadOrder{Addrs: []string{addr}, Users: users})})
}

func ownRedis(b *testing.B) (pid int, url string) {
	p, url, err := servers.Redis(b.Context(), filepath.Join(b.TempDir(), "redis"), servers.Options{})
	require.NoError(b, err)
	b.Cleanup(p.Stop)
	return p.PID(), url
}

// fixCost is the outcome of one phase.
type fixCost struct {
	measured
	nodes, redis, postgres float64 // µs of CPU per fix
}

func (c fixCost) ofNodes() float64    { return c.nodes }
func (c fixCost) ofRedis() float64    { return c.redis }
func (c fixCost) ofPostgres() float64 { return c.postgres }
func (c fixCost) withRedis() float64  { return c.nodes + c.redis }
func (c fixCost) ofAll() float64      { return c.nodes + c.redis + c.postgres }

func costsOf(costs []fixCost, get func(fixCost) float64) []float64 {
	var values []float64
	for _, c := range costs {
		values = append(values, get(c))
	}
	return values
}

func (c contender) measure(b *testing.B, p loadPhase) fixCost {
	used := func() (nodes, redis, postgres time.Duration) {
		for _, pid := range c.nodes {
			nodes += cpuOf(b, pid)
		}
		if c.redis != 0 {
			redis = familyCPU(b, c.redis)
		}
		if c.postgres != 0 {
			postgres = familyCPU(b, c.postgres)
		}
		return nodes, redis, postgres
	}
	nodes, redis, postgres := used()
	m := c.load.measure(b, c.nodes[0], p)
	time.Sleep(200 * time.Millisecond) // for the writes that no client waits for
	nodesNow, redisNow, postgresNow := used()
	perFix := func(d time.Duration) float64 { return float64(d.Microseconds()) / float64(m.Total) }
	return fixCost{m, perFix(nodesNow - nodes), perFix(redisNow - redis), perFix(postgresNow - postgres)}
}
