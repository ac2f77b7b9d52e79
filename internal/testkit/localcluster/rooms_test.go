//go:build faults

package localcluster

import (
	"context"
	"fmt"
	"maps"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/sdk/go/kith"
)

const (
	livePrefix = "kith:dev:{live}:"
	// noRebalancing leaves members at the nodes that the tests choose.
	noRebalancing = ", rebalance: false"
	// takeover is how long after its last heartbeat a node loses its rooms.
	takeover = 35 * time.Second
	// reapWithin exceeds a lease (90 s), staleness (45 s) and its confirmation (60 s).
	reapWithin = 5 * time.Minute
)

// member is a client that enters at one node, and at the next ones after a disconnect. Its
// first entry node is also its home.
type member struct {
	*kith.Client
	entry *Node

	mu       sync.Mutex
	received map[string][]int // by room: the counters in the messages, in order of arrival
	moved    map[string]bool
}

// rooms is a set of rooms with one member at each node. Members keep moving.
type rooms struct {
	*Cluster
	t       *testing.T
	members map[string][]*member
	running sync.WaitGroup
}

// newRooms creates rooms until owner owns at least n of them.
func newRooms(t *testing.T, c *Cluster, owner *Node, n int) *rooms {
	r := &rooms{Cluster: c, t: t, members: map[string][]*member{}}
	t.Cleanup(r.running.Wait)
	for group := 0; len(r.ownedBy(owner)) < n; group++ {
		require.Less(t, group, 10*n, "%s gets no rooms", owner.Name)
		var members []*member
		for i := range c.Nodes {
			members = append(members, r.connect(t.Context(), fmt.Sprintf("user%d-%d", group, i), (group+i)%len(c.Nodes)))
		}
		for k := range 4 {
			id := fmt.Sprintf("room%d-%d", group, k)
			op, fields := "create", map[string]any{"room": id, "open": true}
			for _, m := range members {
				_, err := m.Room(t.Context(), op, fields)
				require.NoError(t, err)
				op, fields = "join", map[string]any{"room": id}
			}
			r.members[id] = members
		}
	}
	eventually(t, patience, r.complete)
	return r
}

func (r *rooms) connect(ctx context.Context, user string, node int) *member {
	m := &member{entry: r.Nodes[node], received: map[string][]int{}, moved: map[string]bool{}}
	var dials atomic.Int64
	m.Client = kith.New(kith.Options{
		URL: r.SocketURL(), OnRoom: m.onRoom,
		Token: func(context.Context) (string, error) { return r.Token(user) },
		HTTP: &http.Client{Transport: &http.Transport{DialContext: func(ctx context.Context, network, _ string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, network, r.Nodes[(node+int(dials.Add(1))-1)%len(r.Nodes)].Public)
		}}},
	})
	r.running.Go(func() { assert.NoError(r.t, m.Run(ctx)) })
	r.running.Go(func() {
		for lat := 52.0; ctx.Err() == nil; lat += 0.0001 {
			_, _ = m.Fix(kith.Fix{Lat: lat, Lng: 13})
			time.Sleep(5 * time.Second)
		}
	})
	require.Eventually(r.t, func() bool { return m.Stats().Connections > 0 }, patience, 5*time.Millisecond)
	return m
}

func (m *member) onRoom(e kith.RoomEvent) {
	m.mu.Lock()
	defer m.mu.Unlock()
	var counter int
	if _, err := fmt.Sscan(e.Text, &counter); err == nil && e.Event == "message" {
		m.received[e.Room] = append(m.received[e.Room], counter)
	}
	m.moved[e.Room] = m.moved[e.Room] || e.Event == "moved"
}

func (m *member) counters(room string) []int {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Clone(m.received[room])
}

// complete checks that every member sees recent positions of all members.
func (r *rooms) complete() error {
	var problems []string
	for id, members := range r.members {
		for _, m := range members {
			recent := 0
			for _, p := range m.Rooms()[id].Peers {
				if p.Lat != nil && time.Since(time.UnixMilli(p.TS)) < 15*time.Second {
					recent++
				}
			}
			if recent != len(members) {
				problems = append(problems, fmt.Sprintf("%s: the member from %s sees %d peers move", id, m.entry.Name, recent))
			}
		}
	}
	return summary(problems)
}

// owners returns each room's owner and epoch as Redis has them.
func (r *rooms) owners() map[string]string {
	const script = `local out = {}
for _, key in ipairs(redis.call('KEYS', ARGV[1] .. '*')) do
  local row = redis.call('HMGET', key, 'owner', 'epoch')
  out[#out + 1] = key:sub(#ARGV[1] + 1) .. '=' .. (row[1] or '') .. '/' .. (row[2] or '')
end
return out`
	owners := map[string]string{}
	for row := range strings.FieldsSeq(redis(r.t, r.Cluster, "EVAL", script, "0", livePrefix+"room:")) {
		id, owner, _ := strings.Cut(row, "=")
		owners[id] = owner
	}
	return owners
}

func (r *rooms) ownedBy(n *Node) (ids []string) {
	for id, owner := range r.owners() {
		if strings.HasPrefix(owner, n.Name+"#") {
			ids = append(ids, id)
		}
	}
	return ids
}

// traces returns the registry, room, peer and index keys that name a node.
func (r *rooms) traces(n *Node) []string {
	const script = `local out = {}
for _, key in ipairs(redis.call('KEYS', ARGV[1] .. '[ir][no]*')) do
  local kind, text = redis.call('TYPE', key).ok, key
  if kind == 'hash' then text = text .. table.concat(redis.call('HVALS', key), ' ')
  elseif kind == 'zset' then text = text .. table.concat(redis.call('ZRANGE', key, 0, -1), ' ')
  elseif kind == 'string' then text = text .. redis.call('GET', key) end
  if text:find(ARGV[2], 1, true) then out[#out + 1] = key end
end
return out`
	return strings.Fields(redis(r.t, r.Cluster, "EVAL", script, "0", livePrefix, n.Name+"#"))
}

// takeOver stops a node while messages are sent in its rooms, and checks that each room
// serves again in time, from another node.
func (r *rooms) takeOver(victim *Node, signal syscall.Signal) {
	t, ids := r.t, slices.DeleteFunc(r.ownedBy(victim), func(id string) bool { return r.members[id] == nil })
	served, stopAt := make([]time.Duration, len(ids)), time.Now().Add(3*time.Second)
	var senders sync.WaitGroup
	for i, id := range ids {
		survivors := slices.DeleteFunc(slices.Clone(r.members[id]), func(m *member) bool { return m.entry == victim })
		senders.Go(func() {
			sender, listener := survivors[i%2], survivors[1-i%2]
			var acknowledged []int
			for counter := 1; served[i] == 0 && time.Since(stopAt) < patience; counter++ {
				time.Sleep(time.Second)
				listener.mu.Lock()
				moved := listener.moved[id]
				listener.mu.Unlock()
				if _, err := sender.Room(t.Context(), "send", map[string]any{"room": id, "text": fmt.Sprint(counter)}); err == nil && moved {
					served[i], acknowledged = time.Since(stopAt), append(acknowledged, counter)
				} else if err == nil {
					acknowledged = append(acknowledged, counter)
				}
			}
			assert.Positive(t, served[i], "%s was not taken over", id)
			time.Sleep(3 * time.Second) // for duplicates
			receivers := []*member{listener}
			if signal == syscall.SIGTERM {
				receivers = r.members[id] // also the one whose socket the drain closes
			}
			for _, m := range receivers {
				assert.EventuallyWithT(t, func(t *assert.CollectT) {
					assert.Subset(t, m.counters(id), acknowledged)
				}, time.Minute, 200*time.Millisecond, "%s: acknowledged messages reach the member from %s", id, m.entry.Name)
				assert.IsIncreasing(t, m.counters(id), "%s: messages arrive once and in order", id)
			}
			assert.EqualValues(t, 2, sender.Stats().Connections+listener.Stats().Connections, "%s: survivors keep their sockets", id)
		})
	}
	time.Sleep(time.Until(stopAt))
	victim.Signal(signal)
	victim.Wait()
	if signal == syscall.SIGTERM && len(r.ownedBy(victim)) > 0 {
		state := redis(t, r.Cluster, "HGET", livePrefix+"instance:"+victim.Name, "state")
		assert.Contains(t, state, "left", "after a drain, no room waits for the heartbeat to expire")
	}
	senders.Wait()
	t.Logf("%d rooms served again after at most %v", len(ids), slices.Max(served).Round(100*time.Millisecond))
	assert.LessOrEqual(t, slices.Max(served), takeover+5*time.Second)
	eventually(t, patience, r.complete)
}

// leaseHolder returns the index of the node whose reaper holds the lease.
func leaseHolder(t *testing.T, c *Cluster) (index int) {
	eventually(t, patience, func() error {
		token := redis(t, c, "GET", livePrefix+"reaper:leader")
		if index = slices.IndexFunc(c.Nodes, func(n *Node) bool { return strings.HasPrefix(token, n.Name+"#") }); index < 0 {
			return fmt.Errorf("no node holds the lease %q", token)
		}
		return nil
	})
	return index
}

func TestFault_RoomOwnerKilled(t *testing.T)          { killRoomOwner(t, 1) }
func TestFault_RoomOwnerWithLeaseKilled(t *testing.T) { killRoomOwner(t, 0) }

func killRoomOwner(t *testing.T, afterLeaseHolder int) {
	t.Parallel()
	c := start(t, Options{Cluster: noRebalancing})
	victim := c.Nodes[(leaseHolder(t, c)+afterLeaseHolder)%len(c.Nodes)]
	r := newRooms(t, c, victim, 200)
	// These rooms have no living peer after the crash, so only the reaper can remove them.
	ctx, leave := context.WithCancel(t.Context())
	alone := r.connect(ctx, "alone", slices.Index(c.Nodes, victim))
	for i := range 10 {
		_, err := alone.Room(ctx, "create", map[string]any{"room": fmt.Sprint("abandoned", i)})
		require.NoError(t, err)
	}
	leave()
	r.takeOver(victim, syscall.SIGKILL)
	require.Len(t, r.ownedBy(victim), 10)
	owners := r.owners()
	maps.DeleteFunc(owners, func(id, _ string) bool { return r.members[id] == nil })
	require.Len(t, owners, len(r.members))
	t.Logf("reaped %v later", eventually(t, reapWithin, func() error {
		time.Sleep(2 * time.Second)
		return summary(r.traces(victim))
	}))
	require.Equal(t, owners, r.owners(), "rooms that were taken over are untouched")
	require.Empty(t, redis(t, c, "KEYS", "*abandoned*"))
	require.NoError(t, r.complete())
}

func TestFault_RoomOwnerDrains(t *testing.T) {
	t.Parallel()
	c := start(t, Options{Cluster: noRebalancing})
	r := newRooms(t, c, c.Nodes[0], 200)
	r.takeOver(c.Nodes[0], syscall.SIGTERM)
	require.Empty(t, r.ownedBy(c.Nodes[0]))
}

func TestFault_CutOffFromRedisIsNotReaped(t *testing.T) {
	neverReaped(t, func(c *Cluster, _ int) string {
		u, err := url.Parse(c.RedisURL)
		require.NoError(t, err)
		return "tcp %sport " + u.Port()
	})
}

func TestFault_CutOffFromGossipIsNotReaped(t *testing.T) {
	neverReaped(t, func(c *Cluster, node int) string { return addressesOf(c.Nodes[(node+1)%3], c.Nodes[(node+2)%3]) })
}

// neverReaped drops a node's packets for longer than it takes to reap a dead node.
func neverReaped(t *testing.T, match func(c *Cluster, node int) string) {
	t.Parallel()
	opt := namespaces(t, 3)
	opt.Cluster = noRebalancing
	c := start(t, opt)
	index := (leaseHolder(t, c) + 1) % len(c.Nodes)
	n := c.Nodes[index]
	r := newRooms(t, c, n, 5)
	registration := func() string { return redis(t, c, "HMGET", livePrefix+"instance:"+n.Name, "epoch", "state") }
	before := registration()
	require.Contains(t, before, "live")
	heal := drop(t, n, match(c, index), inbound, outbound)
	for range 30 {
		time.Sleep(5 * time.Second)
		require.Equal(t, before, registration())
	}
	heal()
	t.Logf("rooms complete %v after the network healed", eventually(t, patience, r.complete))
	require.Equal(t, before, registration())
	require.False(t, n.Exited())
}
