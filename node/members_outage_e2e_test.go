package node

import (
	"math/rand/v2"
	"net/http"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/registry"
)

// A member stands still for longer than F, and gossip gives it up. It comes back
// as the one it was.
func TestMembers_StopsForAWhile(t *testing.T) {
	t.Parallel()
	f := newFleet(t, "m1", "m2", "m3")
	m := f.follower()
	m.opens(m.name, 10, 100)
	before := f.redis.keyspace()
	story := len(m.state().Story)
	m.stop()
	f.loses(m, registry.Dead)
	f.always(f.cfg.Stale*12/10, f.spared)
	m.goOn()
	took := f.until("it serves again, and has written its rows again", func() bool {
		s := m.state()
		return s.Serves && s.has(story, "paused", "serving", "wrote 10 rooms and 100 peers again")
	})
	f.joins(m)
	s := m.state()
	require.True(t, s.has(story, "paused "+m.life.Instance.String(), "serving "+m.life.Instance.String()+" lost"), "%q", s.Story)
	require.False(t, s.has(story, "dropped"), "%q", s.Story)
	t.Logf("stopped for 1.2 F: rows written again %v after it went on; %q", took.Round(10*time.Millisecond), s.Story[story:])
	f.always(2*f.cfg.Heartbeat, f.spared)
	f.same(before, f.redis.keyspace(), m)
}

// A member stands still until it has been purged. It learns that it is dead, drops
// what it had, and comes back as another; nothing of the old one comes with it.
func TestMembers_StopsUntilItIsPurged(t *testing.T) {
	t.Parallel()
	f := newFleet(t, "m1", "m2", "m3")
	m := f.follower()
	m.opens("old", 10, 100)
	old := m.life
	story := len(m.state().Story)
	m.stop()
	f.loses(m, registry.Dead)
	purged := f.until("it is purged", func() bool { return f.purged(old.Instance) })
	require.Empty(t, f.redis.keyspace().naming(old.Instance.String()))
	// What it may have had on its way is refused.
	late := peerOf(roomID("old", 3), "late", 1)
	require.Equal(t, registry.Denied, ask[registry.Pinned](f, registry.Pin{Life: old, Room: late.Room, Meta: []byte("{}")}).Code)
	require.Equal(t, registry.Denied, ask[registry.Done](f, registry.UpsertPeer{
		Life: old, Room: late.Room, Peer: late.Peer, Guest: late.Guest, Version: 1, Data: []byte("{}"),
	}).Code)
	m.goOn()
	took := f.until("it is another", func() bool {
		s := m.state()
		return s.Serves && s.life() != old
	})
	f.joins(m)
	s := m.state()
	t.Logf("stopped until purged, after %v; as another %v after it went on: %q", purged.Round(10*time.Millisecond), took.Round(10*time.Millisecond), s.Story[story:])
	require.True(t, s.has(story, "fenced "+old.Instance.String(), "dropped 10 rooms and 100 peers", "serving "+m.life.Instance.String()), "%q", s.Story)
	require.Greater(t, m.life.Epoch, old.Epoch)
	require.NotEqual(t, m.life.Boot, old.Boot)
	require.Zero(t, s.Rooms+s.Peers)
	f.always(2*f.cfg.Stale, func() {
		require.Empty(t, f.redis.keyspace().naming(old.Instance.String()))
	})
	require.Equal(t, m.life, m.state().life())
}

// All of Redis is gone, and three live.
func TestMembers_Flushed(t *testing.T) {
	t.Parallel()
	f := newFleet(t, "m1", "m2", "m3")
	for _, m := range f.all {
		m.opens(m.name, 4, 40)
	}
	before := f.redis.keyspace().anew()
	f.redis.do("FLUSHALL")
	took := f.until("the registry and all rooms are there again", func() bool {
		rooms := f.redis.keyspace().anew()
		return !slices.ContainsFunc(f.all, func(m *memberProc) bool {
			id := m.life.Instance.String()
			return f.purged(m.life.Instance) || len(before.rows(m.name, id).differences(rooms.rows(m.name, id))) > 0
		})
	})
	t.Logf("FLUSHALL: 3 instances, 12 rooms and 120 peers there again after %v", took.Round(10*time.Millisecond))
	f.always(f.cfg.Grace+2*f.cfg.Heartbeat, f.spared)
	after := f.redis.keyspace().anew()
	for _, m := range f.all {
		f.same(before, after, m)
		s := m.state()
		require.Equal(t, m.life, s.life())
		m.undisturbed(s)
		require.NotZero(t, s.Self.Reasserted)
	}
}

// Redis does not answer for 1.5 F, and meanwhile a member dies.
func TestMembers_RedisStops(t *testing.T) {
	t.Parallel()
	f := newFleet(t, "m1", "m2", "m3")
	for _, m := range f.all {
		m.opens(m.name, 5, 50)
	}
	dead := f.follower()
	before := f.redis.keyspace()
	f.redis.Signal(syscall.SIGSTOP)
	stopped := time.Now()
	dead.kill()
	f.loses(dead, registry.Dead)
	living := slices.DeleteFunc(slices.Clone(f.all), func(m *memberProc) bool { return m == dead })
	took := f.until("all have paused", func() bool {
		return !slices.ContainsFunc(living, func(m *memberProc) bool {
			s := m.state()
			return s.Serves || s.Self.Phase != registry.Paused
		})
	})
	t.Logf("redis stopped: all paused after %v (S = %v)", took.Round(10*time.Millisecond), f.cfg.TTL)
	f.always(f.cfg.Stale*3/2-time.Since(stopped), func() {
		for _, m := range living {
			s := m.state()
			require.Equal(t, registry.Paused, s.Self.Phase)
			require.Equal(t, "fenced", s.NotReady)
			require.NoError(t, m.ask(http.MethodGet, "/healthz", nil, nil))
		}
	})
	back := time.Now()
	f.redis.Signal(syscall.SIGCONT)
	took = f.until("all serve", func() bool {
		return !slices.ContainsFunc(living, func(m *memberProc) bool { return !m.state().Serves })
	})
	t.Logf("redis is back after %v: all serve after %v", back.Sub(stopped).Round(10*time.Millisecond), took.Round(10*time.Millisecond))
	f.always(f.cfg.Grace-f.cfg.Heartbeat-time.Since(back), func() {
		f.spared()
		for _, m := range living {
			looks := m.state().Reaper.Instances
			for _, w := range looks {
				require.True(t, w.Redis != "stale" || time.Since(back) >= f.cfg.Grace, "judged within G: %v", w)
			}
		}
	})
	after := f.redis.keyspace()
	for _, m := range f.all {
		f.same(before, after, m)
	}
	for _, m := range living {
		require.Equal(t, m.life, m.state().life())
	}
	f.until("the dead one is purged once G is over", func() bool { return f.purged(dead.life.Instance) })
	t.Logf("the one that died meanwhile was purged %v after redis was back", time.Since(back).Round(10*time.Millisecond))
	require.GreaterOrEqual(t, time.Since(back), f.cfg.Grace+f.cfg.Confirm)
	after = f.redis.keyspace()
	require.Empty(t, after.naming(dead.life.Instance.String()))
	for _, m := range living {
		f.same(before, after, m)
	}
}

// A guest goes to and fro between two members a thousand times; what its old
// connections clean up comes last, in any order.
func TestMembers_GuestHops(t *testing.T) {
	t.Parallel()
	const hops = 1000
	f := newFleet(t, "m1", "m2")
	m1, m2 := f.all[0], f.all[1]
	m1.opens("room", 1, 0)
	room := roomID("room", 0)
	began := time.Now()
	var stale [2][]order
	for n := range hops {
		o := peerOf(room, "hop", n)
		o.Guest = "guest"
		f.all[n%2].orders(registry.OK, o)
		o.Verb = "delete"
		stale[n%2] = append(stale[n%2], o)
	}
	last := stale[(hops-1)%2][len(stale[(hops-1)%2])-1]
	stale[(hops-1)%2] = stale[(hops-1)%2][:len(stale[(hops-1)%2])-1]
	before := f.redis.keyspace()
	seed := uint64(time.Now().UnixNano())
	random := rand.New(rand.NewPCG(seed, 0))
	for i, m := range f.all {
		random.Shuffle(len(stale[i]), func(a, b int) { stale[i][a], stale[i][b] = stale[i][b], stale[i][a] })
		m.orders(registry.Missing, stale[i]...)
	}
	after := f.redis.keyspace()
	t.Logf("%d hops and %d late clean-ups took %v (seed %d)", hops, hops-1, time.Since(began).Round(10*time.Millisecond), seed)
	require.Empty(t, before.rows("room", m2.life.Instance.String()).differences(after.rows("room", m2.life.Instance.String())))
	require.Equal(t, string(last.Peer)+"=1000 guest "+m2.life.Instance.String(), after[f.key("roomPeers:"+string(room))])
	require.Equal(t, "guest="+string(last.Peer), after[f.key("roomGuests:"+string(room))])
	require.Equal(t, "guest={}", after[f.key("guestState:"+string(room))])
	require.Equal(t, string(room)+"/"+string(last.Peer), after[f.key("instance:"+m2.life.Instance.String()+":peers")])
	require.NotContains(t, after, f.key("instance:"+m1.life.Instance.String()+":peers"))
	page := ask[registry.PeerPage](f, registry.ReadPeers{Room: room, Stale: presence.Millis(f.cfg.Stale.Milliseconds())})
	require.Len(t, page.Peers, 1)
	require.Equal(t, last.Peer, page.Peers[0].Peer)
	require.EqualValues(t, hops, page.Peers[0].Version)
}
