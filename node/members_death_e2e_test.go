package node

import (
	"fmt"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/registry"
)

// Real processes on a real redis-server, at a tenth of the durations. Gossip shows
// what a test says.

// A member of three is killed with 200 rooms and 5 000 peers; the one that leads is
// too.
func TestMembers_Killed(t *testing.T) {
	for _, leads := range []bool{false, true} {
		t.Run(map[bool]string{false: "a follower", true: "the leader"}[leads], func(t *testing.T) {
			t.Parallel()
			f := newFleet(t, "m1", "m2", "m3")
			dead, _ := f.leader()
			if !leads {
				dead = f.follower()
			}
			f.killed(dead)
		})
	}
}

func (f *fleet) killed(dead *memberProc) {
	t := f.t
	dead.opens("dead", 200, 5000)
	var shared []order // peers of others in rooms of the dead one
	for _, m := range f.all {
		if m != dead {
			m.opens(m.name, 20, 200)
			guest := peerOf(roomID("dead", 7), "visitor-"+m.name, 1)
			m.orders(registry.OK, guest)
			shared = append(shared, guest)
		}
	}
	before := f.redis.keyspace()
	id := dead.life.Instance
	require.Len(t, before.rows("dead", id.String()), 200*4+2)

	dead.kill()
	f.loses(dead, registry.Dead)
	late := f.late()
	first := time.Duration(0)
	f.until("the dead one is purged", func() bool {
		if _, peers := f.indexed(id); first == 0 && peers < 5000 {
			first = time.Since(dead.left)
		}
		return f.purged(id)
	})
	took, within := time.Since(dead.left), f.cfg.Within()
	t.Logf("killed with 200 rooms and 5000 peers: the first row gone after %v, all after %v (T = %v)",
		first.Round(10*time.Millisecond), took.Round(10*time.Millisecond), within)
	// Twice T, since a busy machine loses commands to their deadlines.
	require.Less(t, took, 2*within+f.late()-late)
	reasons := f.reasons()
	require.Positive(t, reasons["stale"], "what gossip saw is believed: %v", reasons)
	require.Zero(t, reasons["unknown"], "%v", reasons)

	after := f.redis.keyspace()
	require.Empty(t, after.naming(id.String()), "nothing names it any more")
	for _, m := range f.all {
		if m != dead {
			f.same(before, after, m)
			m.undisturbed(m.serves())
		}
	}
	peers := after[f.key("roomPeers:dead-7")]
	require.Equal(t, len(shared), strings.Count(peers, "="), "the peers of others stay: %s", peers)
	for _, o := range shared {
		require.Contains(t, peers, string(o.Peer)+"=")
	}
	departed := f.departed()
	require.Len(t, departed, 5000)
	for n := range 5000 {
		o := peerOf(roomID("dead", n%200), "dead", n)
		d := registry.Departure{Room: o.Room, Peer: o.Peer, Guest: o.Guest, Owner: id}
		require.Positive(t, departed[d.Key()], d.Key())
	}
	require.True(t, ask[registry.Tombstones](f, registry.Buried{Instances: []presence.Instance{id}}).Buried[0])
}

// A killed member comes back under its name at once.
func TestMembers_KilledAndRestarted(t *testing.T) {
	for name, names := range map[string][]string{"others lead": {"m1", "m2", "m3"}, "alone": {"m1"}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := newFleet(t, names...)
			old := f.all[0]
			if len(names) > 1 {
				old = f.follower()
			} else {
				f.leader()
			}
			old.opens("old", 20, 200)
			id := old.life.Instance
			old.kill()
			time.Sleep(300 * time.Millisecond)
			next := f.start(old.name) // gossip shows the old one too, as it does for a while
			registered := time.Now()
			require.Greater(t, next.life.Epoch, id.Epoch)
			next.opens("new", 5, 50)
			before := f.redis.keyspace().rows("new", next.life.Instance.String())
			require.Len(t, before, 5*4+2)
			f.until("the old one is purged", func() bool { return f.purged(id) })
			t.Logf("%s: the old one purged %v after its kill, %v after the new one served", name,
				time.Since(old.left).Round(10*time.Millisecond), time.Since(registered).Round(10*time.Millisecond))
			require.Positive(t, f.reasons()["superseded"], "it was not waited for")
			after := f.redis.keyspace()
			require.Empty(t, after.naming(id.String()))
			require.Empty(t, before.differences(after.rows("new", next.life.Instance.String())))
			require.Empty(t, after.rows("old", id.String()))
			require.Len(t, f.departed(), 200)
		})
	}
}

// The leader stands still in the middle of a purge. Another finishes it, and what
// the old one still had in hand changes nothing.
func TestMembers_LeaderStopsInAPurge(t *testing.T) {
	t.Parallel()
	f := newFleet(t)
	f.pace = 8 // 800 peers a heartbeat
	f.crew("m1", "m2", "m3")
	dead := f.follower()
	dead.opens("dead", 50, 5000)
	leader, token := f.leader()
	leader.opens(leader.name, 5, 50)
	id := dead.life.Instance
	dead.kill()
	f.loses(dead, registry.Dead)
	f.until("the purge has begun", func() bool {
		_, peers := f.indexed(id)
		return peers < 5000
	})
	leader.stop() // and gossip goes on to show it, so that nobody purges it too
	_, left := f.indexed(id)
	require.Positive(t, left, "it stopped in the middle")

	took := f.until("the next one finishes", func() bool { return f.purged(id) })
	next, _ := f.leader()
	require.NotEqual(t, leader, next)
	counts := next.state().Reaper.Counts
	t.Logf("the leader stopped with %d peers left; the next finished %v later: %d peers", left, took.Round(10*time.Millisecond), counts.Peers)
	require.Positive(t, counts.Peers)
	require.EqualValues(t, 1, counts.Finished)
	before := f.redis.keyspace()
	require.Empty(t, before.naming(id.String()))

	// What the old one may have had on its way, to a row that lives.
	item := registry.Item{Room: roomID(leader.name, 0), Peer: peerOf("", leader.name, 0).Peer}
	for _, c := range []registry.Command{
		registry.Reap{Token: token, Instance: id, Items: []registry.Item{item}},
		registry.Mend{Token: token, Instance: id, Items: []registry.Item{item}},
	} {
		require.Equal(t, []registry.Code{registry.NotLeader}, ask[registry.Codes](f, c).Codes, "%T", c)
	}
	for _, c := range []registry.Command{
		registry.Renew{Token: token},
		registry.Resign{Token: token},
		registry.Finish{Token: token, Instance: id},
		registry.Claim{Token: token, Instance: next.life.Instance, Superseded: true},
	} {
		require.Equal(t, registry.NotLeader, ask[registry.Done](f, c).Code, "%T", c)
	}
	leader.goOn()
	f.until("the old leader serves again", func() bool { return leader.state().has(0, "paused", "serving") })
	f.always(2*f.cfg.Heartbeat, func() {
		s := leader.state()
		require.Equal(t, leader.life, s.life())
		require.False(t, s.Reaper.Leading)
	})
	after := f.redis.keyspace()
	require.Empty(t, after.naming(id.String()))
	f.same(before, after, leader)
	require.Len(t, f.departed(), 5000)
	s := leader.state()
	t.Logf("the old leader: %d peers reaped, %d answers notleader, %d leases lost", s.Reaper.Counts.Peers, s.Reaper.Counts.NotLeader, s.Reaper.Counts.Lost)
}

// The lease becomes another's in the middle of a purge, and the leader does not
// know: nothing more goes until that lease lapses.
func TestMembers_LeaseLostInAPurge(t *testing.T) {
	t.Parallel()
	f := newFleet(t)
	f.pace = 8 // 800 peers a heartbeat
	f.crew("m1", "m2", "m3")
	dead := f.follower()
	dead.opens("dead", 50, 5000)
	leader, token := f.leader()
	id := dead.life.Instance
	dead.kill()
	f.loses(dead, registry.Dead)
	f.until("the purge has begun", func() bool {
		_, peers := f.indexed(id)
		return peers < 5000
	})
	counted := leader.state().Reaper.Counts
	thief := registry.Token(f.follower().life.Instance.String() + ":0123456789abcdef")
	f.redis.do("SET", f.key("reaper:leader"), string(thief), "PX", strconv.FormatInt(2*patience.Milliseconds(), 10))
	_, left := f.indexed(id)
	require.Positive(t, left)
	rows := f.redis.keyspace().rows("dead", id.String())
	began := time.Now()
	f.until("the leader learns of it", func() bool { return !leader.state().Reaper.Leading })
	counts := leader.state().Reaper.Counts
	require.Greater(t, counts.Lost, counted.Lost) // by a refused command of the purge, or a refused renewal
	t.Logf("the lease was another's with %d peers left: the leader stepped down after %v, after %d answers notleader",
		left, time.Since(began).Round(10*time.Millisecond), counts.NotLeader-counted.NotLeader)
	f.always(4*f.cfg.Heartbeat, func() {
		now := f.redis.keyspace().rows("dead", id.String())
		require.Empty(t, rows.differences(now), "nobody deletes anything")
	})
	require.Equal(t, string(thief), f.redis.do("GET", f.key("reaper:leader")))
	f.redis.do("PEXPIRE", f.key("reaper:leader"), "500")
	f.until("whoever has it next finishes", func() bool { return f.purged(id) })
	_, next := f.leader()
	require.NotEqual(t, token, next, "another term has another token")
	require.Empty(t, f.redis.keyspace().naming(id.String()))
	require.Len(t, f.departed(), 5000)
}

// SIGTERM takes everything of a member along, and its lease.
func TestMembers_Leaves(t *testing.T) {
	t.Parallel()
	f := newFleet(t, "m1", "m2", "m3")
	leader, _ := f.leader()
	leader.opens("gone", 20, 200)
	id := leader.life.Instance
	began := time.Now()
	leader.running = false
	leader.signal(syscall.SIGTERM)
	f.loses(leader, registry.Goodbye)
	took := f.until("its place in the registry is empty", func() bool { return f.purged(id) })
	require.Equal(t, 0, leader.exit(), "%s", leader.log)
	after := f.redis.keyspace()
	next, _ := f.leader()
	led := time.Since(began)
	require.Empty(t, after.naming(id.String()), "no key of it, its lease included")
	require.Empty(t, after.rows("gone", id.String()))
	require.Contains(t, after[f.key("tombstones")], id.String())
	require.Empty(t, f.departed(), "it has seen to its peers itself")
	t.Logf("SIGTERM: all of it gone after %v; the next led after %v", took.Round(10*time.Millisecond), led.Round(10*time.Millisecond))
	require.Zero(t, next.state().Reaper.Counts.Claims)
}

// SIGKILL in the middle of leaving: the others have its goodbye, and need not wait
// as long as for one that fell silent.
func TestMembers_KilledWhileItLeaves(t *testing.T) {
	t.Parallel()
	f := newFleet(t, "m1", "m2", "m3")
	m := f.follower()
	const rooms, peers = 50, 4000 // more than it can delete in 200 ms
	m.opens("gone", rooms, peers)
	id := m.life.Instance
	m.signal(syscall.SIGTERM)
	f.until("it has begun to delete its rows", func() bool {
		_, n := f.indexed(id)
		return n < peers
	})
	m.kill()
	f.redis.do("PING") // with that Redis has read what the dead one had sent
	_, left := f.indexed(id)
	require.Positive(t, left, "it was killed in the middle")
	f.loses(m, registry.Goodbye)
	within := f.cfg.Stale + f.cfg.Grace*3/10 // F and 15 s
	took := f.until("the rest is purged", func() bool { return f.purged(id) })
	t.Logf("killed while it left, with %d peers to go: purged after %v (F + 15 s = %v)", left, took.Round(10*time.Millisecond), within)
	require.Empty(t, f.redis.keyspace().naming(id.String()))
	require.Len(t, f.departed(), left, "those that it did not see to itself")
	reasons := f.reasons()
	require.Positive(t, reasons["left"], "%v", reasons)
	require.Zero(t, reasons["stale"]+reasons["unknown"], "its goodbye was heard: %v", reasons)
}

// Two processes under one name: the older one ends, and says why.
func TestMembers_TwoOfOneName(t *testing.T) {
	t.Parallel()
	f := newFleet(t, "m1", "m2")
	older := f.follower()
	older.opens("older", 5, 20)
	began := time.Now()
	older.running = false // it ends with the next beat, and gossip may come later
	newer := f.start(older.name)
	require.Equal(t, 1, older.exit())
	require.Contains(t, older.log.String(), "another process has registered under node.name; give each node a unique name")
	t.Logf("two of one name: the older ended after %v", time.Since(began).Round(10*time.Millisecond))
	f.until("the older one's rows are gone", func() bool { return f.purged(older.life.Instance) })
	require.Positive(t, f.reasons()["superseded"], "it was not waited for")
	require.Empty(t, f.redis.keyspace().naming(older.life.Instance.String()))
	f.always(2*f.cfg.Heartbeat, func() {
		s := newer.state()
		newer.undisturbed(s)
		require.Equal(t, newer.life, s.life(), fmt.Sprint(s.Story))
	})
}
