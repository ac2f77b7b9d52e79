//go:build faults

package localcluster

import (
	"fmt"
	"math"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// fairShare is the part of the sockets that each of four nodes must reach.
const fairShare = 0.18

// stage is a crowd on which scenarios run one after another.
type stage struct {
	*crowd
	meter    meter
	run      int // the repetition of the scenario, from 0
	visitors []cohort
	replica  redisServer
}

// TestFault_Textbook runs each scenario RUNS times on one cluster of four nodes with default
// settings. A false event that comes late fails the next run, or the test itself.
func TestFault_Textbook(t *testing.T) {
	opt := namespaces(t, 4)
	opt.Nodes, opt.Sentinel = 4, true
	s := &stage{crowd: textbookCrowd(t, opt), meter: meter{}}
	s.startReplica()
	s.chooseVisitors()
	for _, scenario := range []struct {
		name string
		play func(*stage)
	}{
		{"LinkDropped", func(s *stage) { s.linkCut("drop") }},
		{"LinkReset", func(s *stage) { s.linkCut("reject with tcp reset") }},
		{"NodeIsolated", (*stage).isolate},
		{"RedisFailover", (*stage).redisFailover},
		{"RedisEmptied", (*stage).redisEmptied},
		{"FourthNode", (*stage).fourthNode},
		{"RollingRestart", (*stage).rollingRestart},
		{"Kill", (*stage).kill},
	} {
		t.Run(scenario.name, func(t *testing.T) {
			for s.run = range setting(t, "RUNS", 1) {
				t.Run(fmt.Sprint(s.run+1), func(t *testing.T) {
					s.t = t
					s.resize(4)
					scenario.play(s)
				})
			}
		})
	}
	s.t = t
	s.resize(4)
	s.verify()
	assert.NoError(t, s.takeFalseEvents())
}

func (s *stage) read() reading { return s.meter.total(s.t, s.Nodes) }

// victim is the node that a fault hits. The first one holds the leases in the first run.
func (s *stage) victim() *Node { return s.Nodes[s.run%len(s.Nodes)] }

// report logs the figures of a run on one line, and fails the run if it had false events.
func (s *stage) report(format string, args ...any) {
	s.t.Helper()
	s.mu.Lock()
	falseEvents := len(s.falseEvents)
	s.mu.Unlock()
	s.t.Logf("RESULT %s: %s; %d false events", s.t.Name(), fmt.Sprintf(format, args...), falseEvents)
	assert.NoError(s.t, s.takeFalseEvents())
}

// drain stops a node, reads its counters until it exits, and returns its exit code.
func (s *stage) drain(n *Node) int {
	n.Signal(syscall.SIGTERM)
	eventually(s.t, patience, func() error {
		if s.meter.update(n); !n.Exited() {
			return fmt.Errorf("%s does not exit", n.Name)
		}
		return nil
	})
	assert.Zero(s.t, n.Wait(), "exit code of %s", n.Name)
	return n.Wait()
}

// resize drains, adds and restarts nodes until that many run.
func (s *stage) resize(nodes int) {
	listed := len(s.Nodes)
	for ; len(s.Nodes) > nodes; s.Nodes = s.Nodes[:len(s.Nodes)-1] {
		s.drain(s.Nodes[len(s.Nodes)-1])
	}
	for len(s.Nodes) < nodes {
		_, err := s.newNode()
		require.NoError(s.t, err)
	}
	for _, n := range s.Nodes {
		if n.Process == nil || n.Exited() {
			require.NoError(s.t, n.Start(s.t.Context()))
		}
	}
	if listed != nodes {
		s.reloadNginx(s.t)
	}
}

func (c *Cluster) reloadNginx(t *testing.T) {
	require.NoError(t, c.writeNginxConfig())
	c.balancer.Signal(syscall.SIGHUP)
}

// awaitShare waits up to a minute for a node to have a share of the sockets.
func (s *stage) awaitShare(n *Node, want float64) (share float64, took time.Duration) {
	for began := time.Now(); ; time.Sleep(time.Second) {
		all := s.read()[sockets]
		share, took = s.meter[n.Process][sockets]/all, time.Since(began).Round(time.Second)
		if share >= want || took >= time.Minute {
			return share, took
		}
	}
}

func (s *stage) rollingRestart() {
	before, began := s.read(), time.Now()
	var exits []int
	for _, n := range s.Nodes {
		exits = append(exits, s.drain(n))
		require.NoError(s.t, n.Start(s.t.Context()))
	}
	took := time.Since(began).Round(time.Second)

	// The crowd stops early enough for the last fixes to arrive, also across a reconnection.
	time.Sleep(7 * time.Second)
	s.moving.Lock()
	time.Sleep(3 * time.Second)
	// Acknowledgements are checked at rest: the SDK repeats a stationary position in a new session by itself.
	wrong := s.check(s.checkViews, s.checkHTTPView)
	s.moving.Unlock()
	assert.NoError(s.t, wrong, "10 s after the last restart")
	now := s.read()
	proxied := now.get(s.t, "kith_proxied_connections") / now[sockets]
	assert.LessOrEqual(s.t, proxied, 0.05, "share of proxied sockets")

	settled := s.rest()
	cost := s.read().since(before)
	assert.LessOrEqual(s.t, cost.get(s.t, listReads), 0.05*before[userActors], "friend lists read")
	s.report("exits %v in %v; views right after 10 s: %t, with webhooks %v later; %.1f %% of sockets proxied; %.0f friend lists read for %.0f users; %.0f moves; %.1f s of node CPU",
		exits, took, wrong == nil, settled, 100*proxied, cost[listReads], before[userActors], cost[moves], cost[nodeCPU])
}

// kill crashes a node. One in twenty of its users does not return until friends have seen them go.
func (s *stage) kill() {
	victim := s.victim()
	s.awaitShare(victim, fairShare)
	var lost []*person
	homes, candidates := s.allHomes(), 0
	for _, p := range s.people {
		if homes[p.Name] == victim.Name && len(p.devices) == 1 && !p.left() {
			if candidates++; candidates%20 == 1 {
				lost = append(lost, p)
			}
		}
	}
	require.NotEmpty(s.t, lost, "%s has no users", victim.Name)
	before := s.read()
	users := s.meter[victim.Process][userActors]
	victim.Kill()
	for _, p := range lost {
		p.leave()
	}
	gone, lag := s.awaitGone(lost)
	s.rest()
	cost := s.read().since(before)
	assert.LessOrEqual(s.t, cost.get(s.t, listReads), 1.25*users, "friend lists read")
	assert.LessOrEqual(s.t, lag, 10*time.Second, "delay of friend.gone after the views")
	s.report("%.0f friend lists read for the dead node's %.0f users (%.2f each); %d who did not return were gone after %v, webhooks at most %v later",
		cost[listReads], users, cost[listReads]/users, len(lost), gone, lag)

	s.resize(4)
	for _, p := range lost {
		s.arrive(p)
	}
	s.rest()
}

// awaitGone waits until friends' sockets and the webhooks in both directions have dropped the
// people. It returns the time until the last view did, and the longest delay of a pair's webhooks.
func (s *stage) awaitGone(people []*person) (gone, lag time.Duration) {
	shownUntil := map[[2]string]time.Duration{}
	for _, p := range people {
		for _, f := range p.friends {
			if len(f.devices) > 0 && !f.left() && distance(p.Lat, p.Lng, f.Lat, f.Lng) < radius {
				shownUntil[[2]string{f.Name, p.Name}] = 0
			}
		}
	}
	require.NotEmpty(s.t, shownUntil)
	began := time.Now()
	eventually(s.t, patience, func() error {
		now := time.Since(began).Round(100 * time.Millisecond)
		for pair, until := range shownUntil {
			_, shown := s.byName[pair[0]].devices[0].View()[pair[1]]
			s.mu.Lock()
			told := s.told[pair].Type == "friend.gone" && s.told[[2]string{pair[1], pair[0]}].Type == "friend.gone"
			s.mu.Unlock()
			if shown {
				shownUntil[pair], gone = now, now
			} else if lag = max(lag, now-until); told {
				delete(shownUntil, pair)
			}
		}
		if len(shownUntil) > 0 {
			return fmt.Errorf("%d pairs are still near in a view or by webhook", len(shownUntil))
		}
		return nil
	})
	return gone, lag
}

func (s *stage) fourthNode() {
	s.resize(3)
	s.rest()
	before := s.read()
	s.resize(4)
	share, took := s.awaitShare(s.Nodes[3], fairShare)
	assert.GreaterOrEqual(s.t, share, fairShare, "share of the sockets after a minute")

	// Rebalancing has ended when nobody has been asked to reconnect for 5 s.
	asked, changed := math.NaN(), time.Now()
	balanced := took + eventually(s.t, patience, func() error {
		time.Sleep(time.Second)
		if now := s.read()[rebalanced]; now != asked {
			asked, changed = now, time.Now()
		}
		if time.Since(changed) < 5*time.Second {
			return fmt.Errorf("rebalancing continues")
		}
		return nil
	})
	settled := s.read()
	time.Sleep(15 * time.Second)
	now := s.read()
	cost, idle := settled.since(before), now.since(settled)
	for _, series := range []string{rebalanced, moves, "kith_connects_total"} {
		assert.Zero(s.t, idle.get(s.t, series), "%s in a balanced cluster", series)
	}
	s.rest()
	s.report("%.1f %% of the sockets after %v, %.1f %% after %v; %.0f asked to reconnect, %.0f moves, %.0f friend lists read; then %.0f asked and %.0f moves in 15 s",
		100*share, took, 100*s.meter[s.Nodes[3].Process][sockets]/now[sockets], balanced,
		cost[rebalanced], cost[moves], cost[listReads], idle[rebalanced], idle[moves])
}

// TestFault_CrashCost reports what a crash costs the cluster for each user of a surviving
// node. CPU time and link messages are those above the rate before the crash.
func TestFault_CrashCost(t *testing.T) {
	populations := []int{1000, 10_000}
	if users := setting(t, "USERS", 0); users != 0 {
		populations = []int{users}
	}
	for _, users := range populations {
		for _, nodes := range []int{3, 9} {
			t.Run(fmt.Sprintf("%dUsers%dNodes", users, nodes), func(t *testing.T) {
				s := &stage{crowd: startTextbook(t, Options{Nodes: nodes, RoundRobin: true}, users, 30*time.Second), meter: meter{}}
				for s.run = range setting(t, "RUNS", 1) {
					s.resize(nodes)
					s.awaitShare(s.victim(), 0.9/float64(nodes))
					s.crashCost()
				}
			})
		}
	}
}

func (s *stage) crashCost() {
	const windows = 1.5 // of one fix interval; covers gossip's verdict and the grace
	start := s.read()
	time.Sleep(s.interval)
	before := s.read()
	dead := s.meter[s.victim().Process][userActors]
	s.victim().Kill()
	time.Sleep(time.Duration(windows * float64(s.interval)))
	steady, cost, survivors := before.since(start), s.read().since(before), before[userActors]-dead
	extra := func(series string) float64 { return (cost.get(s.t, series) - windows*steady[series]) / survivors }
	s.rest()
	assert.LessOrEqual(s.t, cost.get(s.t, listReads), 1.25*dead, "friend lists read")
	s.report("%.0f users died, %.0f survived; per survivor %.2f ms of node CPU (steady: %.2f ms per interval), %.1f link messages, %.3f friend lists",
		dead, survivors, 1000*extra(nodeCPU), 1000*steady[nodeCPU]/survivors, extra(linkItems), cost[listReads]/survivors)
}
