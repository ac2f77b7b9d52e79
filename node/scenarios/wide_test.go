package scenarios

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/sim"
	"github.com/kith-nearby/kith/internal/work/task"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/sdk/go/kith"
)

const wideUsersPerNode = 30

// wideCluster is a simulated population on many nodes. Each node that starts has a new name and address.
type wideCluster struct {
	*town
	started int // nodes so far
	sim     *sim.Sim
	rooms   [][]*kith.Client
	fixes   int // of each member of a room
}

// TestSoakOnly_Wide replaces every node, adds half as many, loses a third and empties Redis, while the
// simulator's oracle judges the views of friends and strangers. KITH_NODES changes the width.
func TestSoakOnly_Wide(t *testing.T) {
	onWideCluster(t, func(t *testing.T, w *wideCluster, nodes int) {
		tw := w.town
		w.replaceAll()
		w.settle("replacing all nodes")

		w.add(nodes / 2)
		tw.cluster.Await()
		w.settle("adding nodes")

		one := w.lose(1)
		w.settle("one death")
		third := w.lose(len(tw.cluster.Running()) / 3)
		t.Logf("RESULT one death is declared after %v, those of a third of the nodes after %v", one, third)
		assert.LessOrEqual(t, third, 2*one, "until all deaths are declared")
		w.settle("losing a third")

		tw.cluster.FlushRedis()
		w.settle("emptying Redis")
	})
}

// onWideCluster runs a scenario under the simulated population, and then judges what that has seen.
func onWideCluster(t *testing.T, scenario func(t *testing.T, w *wideCluster, nodes int)) {
	if os.Getenv("KITH_SOAK") == "" {
		t.Skip("run make soak")
	}
	nodes := 40
	if text := os.Getenv("KITH_NODES"); text != "" {
		var err error
		nodes, err = strconv.Atoi(text)
		require.NoError(t, err, "KITH_NODES is a number of nodes")
	}
	onNodes(t, 4*nodes+1, func(t *testing.T, tw *town) {
		w := &wideCluster{town: tw}
		tw.opt.Log = slog.New(slog.NewJSONHandler(&tw.log, &slog.HandlerOptions{Level: slog.LevelWarn}))
		tw.opt.Kinds, tw.opt.Messages = turnstileKinds()
		tw.configure(func(c *config.Config) { c.Cluster.Rebalance, c.Strangers.Tick = true, 30*time.Second })
		w.add(nodes)
		tw.cluster.Await()
		finish := w.simulate(nodes * wideUsersPerNode)
		w.openRooms(nodes)
		w.settle("the start")

		scenario(t, w, nodes)

		result := finish()
		t.Logf("RESULT %d people, %d fixes, %d judgements, %d strangers shown; errors %v", result.Users, result.Fixes, result.Pairs, result.Strangers, result.Errors)
		assert.NoError(t, result.Err(), "%v", result.Examples)
		assert.Positive(t, result.Near)
		assert.Positive(t, result.Strangers)
	})
}

func (w *wideCluster) add(nodes int) {
	for range nodes {
		w.startVirtual(w.started)
		w.started++
	}
}

// simulate starts the population. A third of it reports over HTTP. finish brings them to rest.
func (w *wideCluster) simulate(users int) (finish func() sim.Result) {
	people, err := sim.Make{Seed: 1, Users: users, Friends: 10, SameCity: 0.4, Cities: 1 + users/200, Scatter: 4000}.Population()
	require.NoError(w.t, err)
	cfg := w.simulation(people, w.url)
	cfg.Trackers, cfg.Dropouts, cfg.Hold = 1.0/3, 0, 0
	cfg.Strangers = func(user string) (string, bool) { return user, true }
	w.sim, err = sim.New(cfg)
	require.NoError(w.t, err)
	var result sim.Result
	stop := task.Start(context.Background(), func(ctx context.Context) { result = w.sim.Run(ctx) })
	finish = sync.OnceValue(func() sim.Result {
		stop()
		return result
	})
	w.t.Cleanup(func() { finish() })
	return finish
}

// openRooms gives each room three members, who are no friends.
func (w *wideCluster) openRooms(rooms int) {
	for room := range rooms {
		var members []*kith.Client
		for i := range 3 {
			d := w.sdkDevice(fmt.Sprintf("member%d-%d", room, i), "phone", true)
			d.run(true)
			eventually(w.t, d.hasSocket)
			if i == 0 {
				w.holder(string(w.cfg.Auth.APIKeys[0]), anyNode).ok(http.MethodPut, fmt.Sprint("/v1/rooms/room", room), msg{"owner": fmt.Sprintf("member%d-0", room), "open": true})
			}
			_, err := d.Room(w.t.Context(), "join", map[string]any{"room": fmt.Sprint("room", room)})
			require.NoError(w.t, err)
			members = append(members, d.Client)
		}
		w.rooms = append(w.rooms, members)
	}
}

// settle lets the offline grace pass, so that the oracle sees who has been lost. Then the members of
// each room must see each other's next fix.
func (w *wideCluster) settle(after string) {
	w.wait(w.cfg.Presence.OfflineGrace + 20*time.Second)
	w.fixes++
	lat := 10 + 0.001*float64(w.fixes)
	for _, member := range slices.Concat(w.rooms...) {
		_, err := member.Fix(kith.Fix{Lat: lat, Lng: 10})
		require.NoError(w.t, err)
	}
	w.wait(5 * time.Second)
	for room, members := range w.rooms {
		for _, member := range members {
			current := 0
			for _, peer := range member.Rooms()[fmt.Sprint("room", room)].Peers {
				if peer.Lat != nil && *peer.Lat > lat-0.0001 {
					current++
				}
			}
			assert.Equal(w.t, len(members), current, "members of room %d at their last fix after %s", room, after)
		}
	}
	result := w.sim.Result()
	w.t.Logf("after %s, at %v: %d nodes, the fullest at %.2f times the mean, faults %v", after, result.Took.Round(time.Second), len(w.nodes()), w.fullest(), result.Faults)
}

// fullest returns the users of the fullest node, as a multiple of the mean.
func (w *wideCluster) fullest() float64 {
	var most, all int
	nodes := w.nodes()
	for _, n := range nodes {
		most, all = max(most, n.Host.Users()), all+n.Host.Users()
	}
	return float64(most*len(nodes)) / float64(all)
}

func (w *wideCluster) replaceAll() {
	var peak float64
	for _, slot := range w.cluster.Running() {
		w.drain(slot)
		w.add(1)
		w.wait(2 * time.Second)
		peak = max(peak, w.fullest())
	}
	w.cluster.Await()
	w.t.Logf("RESULT the fullest node of the rollout had %.2f times the mean", peak)
	assert.LessOrEqual(w.t, peak, 1.5, "the fullest node")
	health := decodeAs[ports.Health](w.t, w.admin(w.started-1).ok(http.MethodGet, "/v1/health", nil))
	assert.Equal(w.t, ports.Healthy, health.State, health.Summary)
}

// lose kills nodes at once, and starts as many new ones. It returns how long it takes until
// all survivors have declared all of them dead.
func (w *wideCluster) lose(nodes int) time.Duration {
	running := w.cluster.Running()
	var dead []*Node
	for i := range nodes {
		slot := running[i*len(running)/nodes]
		dead = append(dead, w.slots[slot])
		w.kill(slot)
	}
	survivors, began := w.nodes(), time.Now()
	// Replacements join at different moments of the recovery.
	for took := time.Duration(0); ; {
		if took == 0 && allDeclared(survivors, dead) {
			took = time.Since(began)
		}
		if due := time.Since(began) > 2*time.Second; due && nodes > 0 {
			w.add(1)
			nodes--
		}
		if took != 0 && nodes == 0 {
			w.cluster.Await()
			return took
		}
		require.Less(w.t, time.Since(began), patience, "the deaths are not declared")
		w.wait(500 * time.Millisecond)
	}
}

func allDeclared(survivors, dead []*Node) bool {
	for _, n := range survivors {
		view := n.Others.Members.View()
		for _, gone := range dead {
			if m := view.Of(gone.Instance()); m != nil && m.Here() {
				return false
			}
		}
	}
	return true
}
