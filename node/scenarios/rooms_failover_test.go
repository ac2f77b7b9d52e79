package scenarios

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/ledger"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/node/jobs"
	"github.com/kith-nearby/kith/internal/node/liveness"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/redisbridge"
)

// onRedis opens a cluster on its own Redis. The first node owns the room "r", created by
// the returned peer.
func onRedis(t *testing.T, change func(*config.Config)) (*town, *redisServer, *rawClient) {
	redis := startRedis(t)
	n := newCluster(t, func(c *config.Config) {
		c.Redis.URL = redis.url()
		often(c)
		change(c)
	})
	alice := n.as("alice", 0).connect("default")
	alice.do("create", msg{"room": "r", "open": true})
	alice.event("state")
	return n, redis, alice
}

func fastTakeover(c *config.Config) { c.Liveness = quickly() }

// insists repeats a message until the room accepts it.
func (p *rawClient) insists(text string) {
	p.t.Helper()
	eventually(p.t, func() bool {
		return p.call("send", msg{"room": "r", "text": text})["type"] == "ok"
	})
}

// transcript checks the order of all events that p has read and not awaited, and returns
// the messages in them.
func (p *rawClient) transcript() (texts []string) {
	p.t.Helper()
	var v, n float64
	var previous any
	for _, m := range p.seen {
		if m["type"] != "room" {
			continue
		}
		require.True(p.t, previous != "moved" || m["event"] == "state", "moved is followed by %v", m)
		previous = m["event"]
		if next, ok := m["v"].(float64); ok {
			require.GreaterOrEqual(p.t, next, v, "back to an older tenure")
			v = next
		}
		messages, _ := m["messages"].([]any)
		if m["event"] == "message" {
			require.Greater(p.t, m["n"], n)
			messages = []any{map[string]any(m)}
		}
		for _, said := range messages {
			if said := said.(map[string]any); said["n"].(float64) > n {
				n, texts = said["n"].(float64), append(texts, said["text"].(string))
			}
		}
	}
	return texts
}

// readsUntil reads until a message has arrived, by itself or in a state.
func (p *rawClient) readsUntil(text string) {
	p.t.Helper()
	for !slices.Contains(p.transcript(), text) {
		p.seen = append(p.seen, p.read())
	}
}

func (p *rawClient) sawMoved() bool {
	return slices.ContainsFunc(p.seen, func(m msg) bool { return m["event"] == "moved" })
}

func TestRoomMovesToAnotherNode(t *testing.T) {
	t.Parallel()
	for name, stop := range map[string]func(*town, int){"kill": (*town).kill, "drain": (*town).drain} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			n, _, alice := onRedis(t, fastTakeover)
			bob := n.as("bob", 1).connect("default")
			sam := n.holder("", 2).guest(alice.do("invite", msg{"room": "r"})["invite"], "Sam")
			bob.fix(1, 52.5, 13.4)
			bob.look("r")
			alice.hangUp()

			var stopping sync.WaitGroup
			defer stopping.Wait()
			var accepted []string
			pace := time.NewTicker(200 * time.Millisecond) // the sustained rate of messages
			defer pace.Stop()
			deadline := time.Now().Add(patience)
			for i, after := 0, 0; after < 3; i++ {
				require.True(t, time.Now().Before(deadline), "the room was not taken over")
				text := fmt.Sprintf("%04d", i)
				if answer := bob.call("send", msg{"room": "r", "text": text}); answer["type"] != "ok" {
					require.Equal(t, "unavailable", answer["code"])
				} else if accepted = append(accepted, text); bob.sawMoved() {
					after++
				} else {
					sam.readsUntil(text)
				}
				if i == 2 {
					stopping.Go(func() { stop(n, 0) })
				}
				if name == "kill" { // a crash between the answer and the delivery can lose a message
					stopping.Wait()
				}
				<-pace.C
			}
			for _, p := range []*rawClient{bob, sam} {
				p.readsUntil(accepted[len(accepted)-1])
				require.True(t, p.sawMoved())
				require.IsIncreasing(t, p.transcript(), "once and in order")
				require.Subset(t, p.transcript(), accepted)
			}
			sam.finds("r", "bob", 52.5)
		})
	}
}

// Bob is between two connections, as each client of a draining node is for a moment.
func TestRoomMessagesOutliveDrains(t *testing.T) {
	t.Parallel()
	n, _, alice := onRedis(t, func(c *config.Config) { c.Presence.OfflineGrace = time.Minute })
	bob, eve := n.as("bob", 1).connect("default"), n.as("eve", 1).connect("default")
	bob.look("r")
	eve.look("r")
	bob.hangUp()
	alice.insists("first")
	alice.hangUp()
	n.drain(0)
	eve.insists("second")
	eve.hangUp()
	n.drain(1)

	bob = n.as("bob", 2).connect("default")
	bob.seen = []msg{bob.look("r")}
	require.Equal(t, []string{"first", "second"}, bob.transcript())
	db := n.nodes()[0].Store
	look, err := db.LookAtRoom(t.Context(), "r", store.Operator, presence.Millis(in(0)))
	require.NoError(t, err)
	eventually(t, func() bool {
		stored, err := db.RoomMessages(t.Context(), look.Key)
		return err == nil && len(stored) == 0
	})
}

func TestRoomStopsWithoutHeartbeats(t *testing.T) {
	t.Parallel()
	n, redis, alice := onRedis(t, fastTakeover)
	bob := n.as("bob", 1).connect("default")
	bob.look("r")
	redis.Signal(syscall.SIGSTOP)
	eventually(t, func() bool {
		return !slices.ContainsFunc(n.nodes(), func(n *Node) bool { return !n.Place.Paused() })
	})
	for _, p := range []*rawClient{alice, bob} {
		p.refused("unavailable", "send", msg{"room": "r", "text": "refused"})
	}
	redis.Signal(syscall.SIGCONT)
	alice.insists("back")
	bob.readsUntil("back")
	require.NotContains(t, bob.transcript(), "refused")
}

// Redis loses a pin and its owner does not notice, so two nodes serve the room at once.
func TestRoomNeverReturnsToAnOlderTenure(t *testing.T) {
	t.Parallel()
	n, redis, alice := onRedis(t, func(*config.Config) {})
	// A pending write of the peer would make the owner notice.
	eventually(t, func() bool { return len(redis.keys("*:instance:*:peers")) == 1 })
	for _, key := range redis.keys("*:room:r") {
		redis.do("DEL", key)
	}
	bob := n.as("bob", 1).connect("default")
	newer := bob.look("r")["v"]
	require.Greater(t, newer, float64(1<<32))
	require.GreaterOrEqual(t, n.as("eve", 0).connect("default").look("r")["v"], newer, "at the former owner's node")
	bob.insists("one room")
	alice.readsUntil("one room")
	require.True(t, alice.sawMoved())

	redis.do("FLUSHALL")
	eventually(t, func() bool { return len(redis.keys("*:room:r")) == 1 })
	alice.insists("after the flush")
	alice.readsUntil("after the flush")
	bob.readsUntil("after the flush")
}

func TestRoomSurvivesAPanic(t *testing.T) {
	onOneNodeOrMore(t, func(t *testing.T, n *town) {
		n.start(often)
		alice, bob := n.user("alice"), n.user("bob")
		alice.fix(1, 52.5, 13.4)
		alice.do("create", msg{"room": "r", "open": true})
		alice.event("state")
		bob.look("r")
		look, err := n.node.Store.LookAtRoom(t.Context(), "r", store.Operator, presence.Millis(in(0)))
		require.NoError(t, err)
		for _, node := range n.nodes() {
			node.Host.Send(protocol.Room(look.Key), &protocol.RoomChanged{}) // a nil Room
		}
		for _, p := range []*rawClient{alice, bob} {
			v := p.event("moved")["v"]
			p.await("room", func(m msg) bool { return m["event"] == "state" && m["v"] == v })
		}
		bob.finds("r", "alice", 52.5)
	})
}

func TestRoomSweepFreesAbandonedSeats(t *testing.T) {
	t.Parallel()
	n := newCluster(t)
	alice := n.user("alice")
	alice.do("create", msg{"room": "served", "open": true})
	alice.event("state")
	now := presence.Millis(in(0))
	bob, _, err := n.node.Store.Ensure(t.Context(), "bob", now)
	require.NoError(t, err)
	_, _, err = n.node.Store.CreateRoom(t.Context(), store.NewRoom{ID: "abandoned", Owner: bob.ID, Capacity: 2, Until: now + model.RoomLasts, Here: true}, now)
	require.NoError(t, err)
	sweep := jobs.RoomSweep{Store: n.node.Store, Place: n.node.Place, Now: n.now.now}
	for _, want := range [][]presence.RoomID{{"abandoned", "served"}, {"served"}} {
		require.NoError(t, sweep.Pass(t.Context()))
		occupied, err := n.node.Store.OccupiedRooms(t.Context())
		require.NoError(t, err)
		require.Equal(t, want, slices.Sorted(maps.Values(occupied)))
	}
}

// findOwner runs a ledger against Redis until it has answered a FindRoom.
func findOwner(t *testing.T, l *ledger.State, redis liveness.Redis, now time.Time, room presence.RoomID) (found *protocol.RoomFound) {
	for m := actors.Message(&protocol.FindRoom{User: 1, Room: room, Key: 1}); m != nil; {
		var out actors.Outbox
		l.Step(now, m, &out)
		m = nil
		for _, e := range out.Effects {
			if c, ok := e.Value.(registry.Command); ok {
				reply, err := redis.Do(t.Context(), c)
				assert.NoError(t, err)
				m = &protocol.Done{Command: c, Reply: reply, Err: err}
			} else if answer, ok := e.Message.(*protocol.RoomFound); ok {
				found = answer
			}
		}
	}
	return found
}

func TestRoomGetsOneOwner(t *testing.T) {
	t.Parallel()
	url, cfg, now := startRedis(t).url(), registry.Config(unhurried()), time.Now()
	var find [2]func(presence.RoomID) *protocol.RoomFound
	for i := range find {
		bridge, err := redisbridge.Open(t.Context(), redisbridge.Options{URL: url, Stage: "rooms", Liveness: cfg})
		require.NoError(t, err)
		t.Cleanup(func() { _ = bridge.Close() })
		name := fmt.Sprint("n", i)
		reply, err := bridge.Do(t.Context(), registry.Register{Name: name, Boot: "boot"})
		require.NoError(t, err)
		life := registry.Life{Instance: model.Instance{Name: name, Epoch: reply.(registry.Done).Epoch}, Boot: "boot"}
		l := ledger.NewShared(&registry.Config{TTL: time.Hour}, func(model.Instance) (mesh.Node, bool) { return 1, true })
		l.Step(now, &protocol.Stood{Standing: registry.Standing{Life: life, Phase: registry.Serving, Until: now.Add(time.Hour)}}, new(actors.Outbox))
		find[i] = func(room presence.RoomID) *protocol.RoomFound { return findOwner(t, l, bridge, now, room) }
	}
	for round := range 200 {
		var found [2]*protocol.RoomFound
		var both sync.WaitGroup
		for i := range find {
			both.Go(func() { found[i] = find[i](presence.RoomID(strconv.Itoa(round))) })
		}
		both.Wait()
		require.ElementsMatch(t, []*protocol.RoomFound{{Room: 1, Owner: 0}, {Room: 1, Owner: 1}}, found, "one says here, the other there")
	}
}

// The reaper's rules are simulated in actorstest/stage. This is their path through real nodes and a real Redis.
func TestRoomOfADeadNodeIsReaped(t *testing.T) {
	t.Parallel()
	n, redis, _ := onRedis(t, fastTakeover)
	bob := n.as("bob", 1).connect("default")
	bob.do("create", msg{"room": "other", "open": true})
	dead := "*:instance:" + n.node.Instance().String() + ":*"
	eventually(t, func() bool { return len(redis.keys(dead)) == 2 && len(redis.keys("*:roomPeers:other")) == 1 })
	n.kill(0)
	eventually(t, func() bool { return len(redis.keys(dead))+len(redis.keys("*:room*:r")) == 0 })
	require.Len(t, redis.keys("*:roomPeers:other"), 1, "the rooms of living nodes stay")
}
