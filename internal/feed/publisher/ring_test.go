package publisher

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/feed"
	"github.com/kith-nearby/kith/internal/feed/discovery"
	"github.com/kith-nearby/kith/internal/feed/feedtest"
	"github.com/kith-nearby/kith/internal/feed/ring"
	"github.com/kith-nearby/kith/internal/testkit/servers"
)

// fleet is three publishers on a ring in etcd, and a subscriber to all their users.
type fleet struct {
	*feedtest.Ring
	t          *testing.T
	nodes      []*Publisher
	users      []string
	subscriber *feed.Subscriber
	rounds     int
}

func newFleet(t *testing.T, slots, standbys, users int) *fleet {
	t.Parallel()
	return fleetOn(t, feedtest.Start(t, slots, standbys), users)
}

func fleetOn(t *testing.T, r *feedtest.Ring, users int) *fleet {
	f := &fleet{Ring: r, t: t}
	for i := range 3 {
		f.nodes = append(f.nodes, open(t, Options{Etcd: f.Endpoints(), Node: fmt.Sprint("n", i), CacheFile: filepath.Join(t.TempDir(), "ring.json")}))
	}
	for user := range users {
		f.users = append(f.users, position(user, 0).Name)
	}
	var err error
	f.subscriber, err = feed.Open(t.Context(), feed.Options{Etcd: f.Endpoints()})
	require.NoError(t, err)
	t.Cleanup(f.subscriber.Close)
	_, err = f.subscriber.Follow(f.users...)
	require.NoError(t, err)
	eventually(t, func() bool { return f.subscriber.Stats().Pending == 0 })
	return f
}

// round publishes a position of each user, and reports whether all arrive in time.
func (f *fleet) round(within time.Duration) bool {
	ctx, cancel := context.WithTimeout(f.t.Context(), within)
	defer cancel()
	f.rounds++
	for user := range f.users {
		f.nodes[user%len(f.nodes)].Publish(position(user, f.rounds))
	}
	for seen := map[string]bool{}; len(seen) < len(f.users); {
		p, err := f.subscriber.Next(ctx)
		if err != nil {
			return false
		}
		if p.TS == int64(f.rounds) {
			require.False(f.t, seen[p.User], "duplicate")
			seen[p.User] = true
		}
	}
	return true
}

func (f *fleet) awaitDelivery() {
	f.t.Helper()
	eventually(f.t, func() bool { return f.round(2 * time.Second) })
}

func (f *fleet) all(condition func(*Publisher) bool) bool {
	return !slices.ContainsFunc(f.nodes, func(p *Publisher) bool { return !condition(p) })
}

func TestAddingAFifthServerUnderLoad(t *testing.T) {
	f := newFleet(t, 4, 0, 400)
	fifth := servers.StartRedis(t)
	scan, before := feedtest.Scan(t, fifth), f.Stored(t)
	after, err := before.Ring.AddSlot("redis://" + fifth.Addr)
	require.NoError(t, err)

	moved := make(chan error, 1)
	go func() {
		_, err := f.Move(t.Context(), before, after, 3*time.Second)
		moved <- err
	}()
	missed := 0
	require.Eventually(t, func() bool {
		done := f.all(func(p *Publisher) bool { return len(p.routing().table) == 5 })
		if !f.round(10 * time.Second) {
			missed++
			return false
		}
		return done
	}, patience, 200*time.Millisecond)
	require.NoError(t, <-moved)
	require.LessOrEqual(t, missed, 1)

	predicted := ring.Moved(before.Ring, after, f.users)
	require.InDelta(t, 0.2, float64(predicted)/float64(len(f.users)), 0.05)
	eventually(t, func() bool {
		channels, subscribed := map[string]bool{}, 0
		for _, m := range scan() {
			channels[m.Channel] = true
		}
		for _, s := range f.nodes[0].routing().servers {
			subscribed += int(s.subscribed.Load())
		}
		return len(channels) == predicted && subscribed == len(f.users) // former subscriptions have ended
	})
}

func TestF5_OneStandbyReplacesAKilledServer(t *testing.T) {
	f := newFleet(t, 4, 3, 100)
	before := f.Stored(t).Ring
	f.Redis[4].Kill() // the first standby
	f.Redis[1].Kill()
	f.awaitDelivery()
	require.Equal(t, before.Takeover(1, 1), f.Stored(t).Ring)

	// From now on, only the first node cannot reach the first slot.
	f.nodes[0].routing().servers[0].client.Close()
	eventually(t, func() bool {
		reports, _ := f.Reports(t.Context())
		return len(reports) == 3 && slices.Contains(reports[0].Down, f.Redis[0].Addr)
	})
	now := f.nodes[0].routing()
	require.NoError(t, f.nodes[0].tryTakeover(now, now.report("n0")))
	require.Equal(t, before.Takeover(1, 1), f.Stored(t).Ring)

	// The votes of stopped nodes expire.
	f.nodes[1].Close(t.Context())
	f.nodes[2].Close(t.Context())
	f.nodes = f.nodes[:1]
	f.awaitDelivery()
	require.Equal(t, f.Redis[6].Addr, f.Stored(t).Ring.Slots[0].Server.Address())
}

func TestF5_Majority(t *testing.T) {
	r := ring.Ring{Slots: []ring.Slot{{Name: "s1", Server: "redis://a:1"}}, Standbys: []ring.Server{"redis://b:1"}}
	kinds := map[rune]discovery.Report{
		'y': {Down: []string{"a:1"}, Up: []string{"b:1"}},
		'n': {Up: []string{"a:1", "b:1"}},
		'x': {Down: []string{"a:1", "b:1"}},
		'?': {},
	}
	for votes, want := range map[string]bool{"": false, "y": true, "x": false, "yn": false, "y?": false, "yy": true, "yyn": true, "yxn": false, "yynn": false} {
		var reports []discovery.Report
		for _, vote := range votes {
			reports = append(reports, kinds[vote])
		}
		_, _, got := choose(r, reports)
		require.Equal(t, want, got, votes)
	}
}

func TestF4_EtcdOutage(t *testing.T) {
	f := newFleet(t, 2, 1, 30)
	f.Member.Kill()
	f.nodes[0].Close(t.Context())
	f.nodes[0] = open(t, f.nodes[0].opt)
	eventually(t, func() bool { return f.all(func(p *Publisher) bool { return !p.synced.Load() }) })
	f.awaitDelivery()

	var err error
	f.Member.Process, err = f.Member.Restart(t.Context())
	require.NoError(t, err)
	f.Redis[0].Kill()
	f.awaitDelivery()
}

func TestF5_TakeoverWithAFaultyEtcdMember(t *testing.T) {
	t.Parallel()
	for name, fault := range map[string]func(*feedtest.Member){
		"cut off": (*feedtest.Member).Isolate,
		"frozen":  func(m *feedtest.Member) { m.Signal(syscall.SIGSTOP) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			members, endpoints := feedtest.StartCluster(t)
			f := fleetOn(t, feedtest.StartOn(t, endpoints, 1, 1), 10)
			fault(members[0])
			eventually(t, func() bool { return members[1].Healthy() && members[2].Healthy() })

			// Each of these is like a command that starts now.
			for range members {
				command, err := discovery.Open(t.Context(), endpoints, feedtest.Stage)
				require.NoError(t, err)
				defer command.Close()
				command.Timeout = time.Minute
				stored, err := command.Load(t.Context())
				require.NoError(t, err)
				_, err = command.Move(t.Context(), stored, stored.Ring, time.Millisecond)
				require.NoError(t, err)
			}

			f.Redis[0].Kill()
			killed := time.Now()
			eventually(t, func() bool { return f.round(200 * time.Millisecond) })
			t.Logf("delivery resumed after %v", time.Since(killed))
		})
	}
}
