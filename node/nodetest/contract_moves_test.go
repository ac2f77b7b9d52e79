package nodetest_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/actorstest"
)

// movingRig is a runtime whose durable actors change nodes.
type movingRig struct {
	*stage
	request func(key string, f action) (any, error)
	wait    func(time.Duration)
	moves   []func() // each begins a graceful move of some or all actors
	stall   func()   // delays a Step, if Steps take time
	split   func()   // lets two copies of each actor run
	kill    func()   // crashes all nodes
}

func someKeys() (keys []string) {
	for i := range 24 {
		keys = append(keys, fmt.Sprint("k", i))
	}
	return keys
}

func onMoving(t *testing.T, test func(*testing.T, *movingRig)) {
	t.Run("world", func(t *testing.T) {
		s, w := &stage{t: t}, actorstest.NewWorld(1, time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC))
		w.Add(s.specs(0)[durableKind-plainKind], true)
		w.Faults.Delay = 40 * time.Millisecond
		each := func(f func(actors.Name)) func() {
			return func() {
				for _, key := range someKeys() {
					f(durable(key))
				}
			}
		}
		move := each(func(n actors.Name) {
			w.Move(n, 0)
			w.RunFor(0)
			_, err := w.Request(n, s.do(answer(nil)))
			require.NoError(t, err)
		})
		test(t, &movingRig{
			stage: s, wait: w.RunFor, moves: slices.Repeat([]func(){move}, 8), stall: func() {}, kill: each(w.Kill),
			split:   each(func(n actors.Name) { w.Move(n, time.Hour) }),
			request: func(key string, f action) (any, error) { return w.Request(durable(key), s.do(f)) },
		})
	})
	t.Run("cluster", func(t *testing.T) {
		onThreeNodes(t, func(t *testing.T, c *threeNodes) {
			turn, via := 0, []int{0}
			test(t, &movingRig{
				stage: c.stage, wait: sleep, stall: func() { time.Sleep(100 * time.Millisecond) },
				moves: []func(){func() { c.Drain(2) }, func() { c.Start(2) }, func() { c.Start(3, 4) }, func() { c.Drain(1); c.Drain(3) }},
				split: func() {
					c.Kill(1)
					c.Partition(2)
					via = []int{0, 2}
					sleep(30 * time.Second)
				},
				kill: func() {
					for _, i := range c.Running() {
						c.Kill(i)
					}
				},
				request: func(key string, f action) (any, error) {
					turn++
					return c.Node(via[turn%len(via)]).Request(t.Context(), durable(key), c.do(f))
				},
			})
		})
	})
}

func TestContract_AGracefulMoveKeepsTheLastSave(t *testing.T) {
	onMoving(t, func(t *testing.T, r *movingRig) {
		// count appends a byte to a state that only Stopping saves.
		count := func(p *probe, _ time.Time, out *actors.Outbox) {
			p.began.State = append(p.began.State, '.')
			out.Reply(out.Asker, len(p.began.State))
			p.stopping = func(p *probe, _ time.Time, out *actors.Outbox) {
				r.stall()
				out.Call(actors.Save{State: p.began.State})
			}
		}
		want := 0
		countAll := func() {
			want++
			for _, key := range someKeys() {
				got, err := r.request(key, count)
				require.NoError(t, err)
				require.Equal(t, want, got, key)
			}
		}
		countAll()
		for _, move := range r.moves {
			move()
			for range 10 {
				countAll()
				r.wait(50 * time.Millisecond)
			}
			r.wait(5 * time.Second)
		}
	})
}

// Neither copy finds a row, so no row can record which of them has loaded last.
func TestContract_OnlyTheLatestCopyMakesTheFirstSave(t *testing.T) {
	onMoving(t, func(t *testing.T, r *movingRig) {
		r.split()
		for _, key := range someKeys() {
			tenures := map[uint64]bool{}
			var latest uint64
			for len(tenures) < 2 {
				got, err := r.request(key, func(p *probe, _ time.Time, out *actors.Outbox) { out.Reply(out.Asker, p.began.Tenure) })
				require.NoError(t, err)
				tenures[got.(uint64)], latest = true, max(latest, got.(uint64))
			}
			got, err := r.request(key, func(p *probe, _ time.Time, out *actors.Outbox) {
				out.Call(actors.Save{State: []byte("first")})
				out.Reply(out.Asker, p.began.Tenure)
			})
			if err == nil {
				require.Equal(t, latest, got, key)
			}
		}
	})
}

func TestContract_ACrashRunsNoStopHook(t *testing.T) {
	onMoving(t, func(t *testing.T, r *movingRig) {
		for _, key := range someKeys() {
			_, err := r.request(key, answer(nil))
			require.NoError(t, err)
		}
		r.take()
		r.kill()
		r.wait(time.Second)
		require.Empty(t, r.take())
	})
}
