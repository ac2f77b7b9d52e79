//go:build faults

package localcluster

import (
	"fmt"
	"net/url"
	"path/filepath"
	"strings"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/servers"
)

// forgotten is the time after which a person who left has no actor: the grace, and a margin.
const forgotten = 35 * time.Second

// cohort is 1 % of the people. They are offline, except when they log in during an outage.
type cohort struct {
	people []*person
	left   time.Time
}

func (s *stage) chooseVisitors() {
	for _, first := range []int{10, 40, 70} { // three take turns, so that none waits for its grace
		var people []*person
		for i := first; i < len(s.people); i += 100 {
			people = append(people, s.people[i])
		}
		s.dismiss(people)
	}
}

func (s *stage) dismiss(people []*person) {
	for _, p := range people {
		p.excused.Store(true)
		p.leave()
	}
	s.visitors = append(s.visitors, cohort{people, time.Now()})
}

// outage injects a fault. Half of a cohort logs in during it, and half afterwards. They must find
// their friends, and nobody else's friendships may be read. begin returns a function that
// waits for the end of the fault.
func (s *stage) outage(begin func() (await func())) {
	visitors := s.visitors[0]
	s.visitors = s.visitors[1:]
	defer s.dismiss(visitors.people)
	time.Sleep(time.Until(visitors.left.Add(forgotten)))
	logIn := func(people []*person) {
		for _, p := range people {
			s.arrive(p)
			time.Sleep(20 * time.Millisecond)
		}
	}
	before, began := s.read(), time.Now()
	await := begin()
	logIn(visitors.people[:len(visitors.people)/2])
	await()
	ended := time.Now()
	logIn(visitors.people[len(visitors.people)/2:])
	s.rest()
	right := time.Since(ended)
	time.Sleep(15*time.Second - right) // a resync would begin within two heartbeats
	s.rest()
	cost := s.read().since(before)
	// A user who logged in during the fault may read once more after it.
	assert.LessOrEqual(s.t, cost.get(s.t, listReads), float64(2*len(visitors.people)), "friend lists read")
	s.report("fault of %v, views right %v later; %.0f friend lists read for %d logins; %.0f link resyncs, %.0f full resyncs, %.0f cache discontinuities",
		ended.Sub(began).Round(100*time.Millisecond), right.Round(100*time.Millisecond), cost[listReads], len(visitors.people),
		cost["kith_link_resyncs_total"], cost["kith_full_resyncs_total"], cost["kith_cache_discontinuities_total"])
}

func (s *stage) linkCut(verdict string) {
	s.shortCut(func() func() { return cutLinks(s.t, s.victim(), verdict) })
}

// isolate drops all packets between one node and the others, including gossip.
func (s *stage) isolate() {
	s.shortCut(func() func() { return drop(s.t, s.victim(), "ip %saddr != "+s.opt.Servers.Host, inbound, outbound) })
}

func (s *stage) shortCut(cut func() (heal func())) {
	s.outage(func() func() {
		heal, over := cut(), time.After(5*time.Second)
		return func() {
			<-over
			heal()
		}
	})
}

// redisEmptied alternates between a flush and a restart that is too quick for a failover.
func (s *stage) redisEmptied() {
	s.outage(func() func() {
		redis(s.t, s.Cluster, "FLUSHALL")
		if s.run%2 == 0 {
			return func() {}
		}
		redis(s.t, s.Cluster, "SAVE") // replaces the snapshot that replication has left
		s.Redis.Kill()
		return func() { s.Redis = s.restartRedis(s.Redis) }
	})
}

type redisServer struct {
	*servers.Process
	url string
}

func (s *stage) restartRedis(p *servers.Process) *servers.Process {
	p, err := p.Restart(s.t.Context())
	require.NoError(s.t, err)
	return p
}

func (s *stage) startReplica() {
	var err error
	s.replica.Process, s.replica.url, err = servers.Redis(s.t.Context(), filepath.Join(s.Dir, "replica"), s.opt.Servers)
	require.NoError(s.t, err)
	s.t.Cleanup(func() { s.replica.Kill() })
	s.replicate()
}

func (s *stage) replicate() {
	primary, err := url.Parse(s.RedisURL)
	require.NoError(s.t, err)
	run(s.t, "redis-cli", "-e", "-u", s.replica.url, "REPLICAOF", primary.Hostname(), primary.Port())
}

// awaitSentinel waits until the sentinel's answer to a subcommand contains all of want.
func (s *stage) awaitSentinel(subcommand string, want ...string) {
	eventually(s.t, patience, func() error {
		answer := run(s.t, "redis-cli", "-e", "-u", "redis://"+s.sentinelAddress, "SENTINEL", subcommand, servers.SentinelGroup)
		for _, text := range want {
			if !strings.Contains(answer+"\n", text) {
				return fmt.Errorf("SENTINEL %s lacks %q", subcommand, text)
			}
		}
		return nil
	})
}

// redisFailover kills the primary. It returns as the replica of the promoted server.
func (s *stage) redisFailover() {
	s.awaitSentinel("replicas", "\nflags\nslave\n", "\nmaster-link-status\nok\n")
	replica, err := url.Parse(s.replica.url)
	require.NoError(s.t, err)
	s.outage(func() func() {
		s.Redis.Kill()
		return func() {
			s.awaitSentinel("master", "\nport\n"+replica.Port()+"\n")
			old := redisServer{s.restartRedis(s.Redis), s.RedisURL}
			s.Redis, s.RedisURL, s.replica = s.replica.Process, s.replica.url, old
			s.replicate()
		}
	})
}
