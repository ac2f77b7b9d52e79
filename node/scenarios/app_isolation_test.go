package scenarios

import (
	"context"
	"net/http"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/internal/work/task"
	"github.com/kith-nearby/kith/node"
)

// labourer counts errands, and stays in the Step of "block" until ctx ends.
type labourer struct {
	ctx  context.Context
	done *atomic.Int64
}

func (l labourer) Step(_ time.Time, m actors.Message, out *actors.Outbox) {
	switch m, _ := m.(errand); m.Do {
	case "block":
		<-l.ctx.Done()
	case "count":
		l.done.Add(1)
	case "call":
		out.Call(double(1))
	}
}

// addLabourers makes the hashed kinds of addProbes labourers, and returns their count.
func addLabourers(t *testing.T, opt *node.Options) *atomic.Int64 {
	done := new(atomic.Int64)
	addProbes(opt)
	for i, k := range opt.Kinds {
		if k.Scope == node.Hashed {
			opt.Kinds[i].Spec.New = func(uint64, time.Time) actors.Core { return labourer{t.Context(), done} }
		}
	}
	return done
}

// flood calls send with a rising number, n times every 10 ms, until stop is called.
func flood(t *testing.T, n int, send func(i uint64)) (stop func()) {
	var i uint64
	return task.Start(t.Context(), task.Every(10*time.Millisecond, func(context.Context) {
		for range n {
			i++
			send(i)
		}
	}))
}

func TestR6_R7_AnOverloadedApplicationFailsNoUser(t *testing.T) {
	onOneAndThreeRealNodes(t, func(t *testing.T, tw *town) {
		done := addLabourers(t, &tw.opt)
		tw.start().befriend("ann", "bob")
		last := len(tw.slots) - 1
		owner, n := tw.slots[0], tw.slots[last]
		ann, bob := tw.as("ann", 0), tw.as("bob", last)
		ann.at(0)
		// ownedBy returns an actor of the first node. In a cluster, its messages share a link with bob's.
		ownedBy := func(kind actors.Kind, id uint64) actors.Address {
			for ; ; id++ {
				for _, spec := range owner.App.Specs() {
					if spec.Kind == kind && spec.Placer.Owner(id) == 0 {
						return actors.Address{Kind: kind, ID: id}
					}
				}
			}
		}
		blocked, busy := ownedBy(hashedKind, 0), ownedBy(shardedKind, 0)
		require.NoError(t, n.Start(blocked, errand{Do: "block"}))
		ctx, cancel := context.WithCancel(t.Context())
		var asks sync.WaitGroup
		defer asks.Wait()
		defer cancel()
		var ended atomic.Int32
		for range 10_000 {
			asks.Go(func() {
				_, _ = n.Request(ctx, blocked, errand{})
				ended.Add(1)
			})
		}
		eventually(t, func() bool {
			return metricOf(owner, "kith_actor_mailbox_messages", "hashed")+int(ended.Load()) > 10_000
		})
		defer flood(t, 50, func(uint64) { assert.NoError(t, n.Start(busy, errand{Do: "count"})) })()

		bob.ok(http.MethodPut, "/v1/rooms/r", msg{"name": "Ride"})
		for metres := 100.0; metres <= 300; metres += 100 {
			bob.at(metres)
			ann.sees(map[string]float64{"bob": metres})
			bob.sees(map[string]float64{"ann": metres})
			eventually(t, func() bool { return done.Load() >= 10*int64(metres) })
		}
		require.Zero(t, ended.Load())
	})
}

func TestR8_CloseFinishesAnApplicationsCalls(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		addLabourers(t, &tw.opt)
		var finished atomic.Int32
		tw.opt.Services = func(s *host.Services) {
			host.HandleCall(s, func(ctx context.Context, _ double) (int32, error) {
				if !task.Pause(ctx, time.Second) {
					return 0, ctx.Err()
				}
				return finished.Add(1), nil
			})
		}
		call := func() {
			for id := range uint64(100) {
				require.NoError(t, tw.node.Start(actors.Address{Kind: hashedKind, ID: id}, errand{Do: "call"}))
			}
			tw.wait(0)
		}
		tw.start()
		call()
		ctx, cancel := context.WithTimeout(t.Context(), tw.cfg.Node.DrainWithin)
		defer cancel()
		require.NoError(t, tw.node.Close(ctx))
		require.EqualValues(t, 100, finished.Load())
		require.ErrorIs(t, tw.node.Start(actors.Address{Kind: hashedKind}, errand{}), host.ErrClosed)

		tw.open()
		call()
		tw.kill(0)
		require.EqualValues(t, 100, finished.Load(), "Kill waits for none")
	})
}

func TestR11_ARollingRestartLosesNoStart(t *testing.T) {
	t.Parallel()
	c := planTown(t, 3, nil)
	done := addLabourers(t, &c.opt)
	c.start()
	var sent atomic.Int64
	stop := flood(t, 10, func(i uint64) {
		nodes, to := c.nodes(), actors.Address{Kind: hashedKind + actors.Kind(i%2), ID: i % 101}
		if nodes[int(i/2)%len(nodes)].Start(to, errand{Do: "count"}) == nil {
			sent.Add(1)
		}
	})
	defer stop()
	for i := range c.slots {
		c.drain(i)
		c.open(i)
	}
	stop()
	require.EventuallyWithT(t, func(t *assert.CollectT) { require.Equal(t, sent.Load(), done.Load()) }, patience, poll)
}

func TestR12_APausedNodeReplacesItsSingleton(t *testing.T) {
	t.Parallel()
	c, singleton := planTown(t, 2, nil), actors.Address{Kind: singletonKind}
	addProbes(&c.opt)
	var clock shifted
	c.settings.PauseClock = clock.now
	c.start()
	require.EventuallyWithT(t, func(ct *assert.CollectT) { // the singleton may still be moving
		require.NoError(ct, c.node.Send(singleton, errand{Do: "mark"}))
		ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
		defer cancel()
		seen, err := c.node.Request(ctx, singleton, errand{Do: "read"})
		require.NoError(ct, err)
		require.Contains(ct, seen, "mark")
	}, patience, poll)
	clock.by.Add(int64(2 * c.cfg.Node.MaxPause))
	awaitSeen(t, c.node, singleton, "begin ")
}
