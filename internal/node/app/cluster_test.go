package app

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/cluster"
	"github.com/kith-nearby/kith/internal/actor/courier"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/actor/transit"
	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/internal/work/task"
)

const (
	workerKind = actors.FirstAppKind + iota
	shardedKind
	singletonKind
)

type (
	// order is answered with Answer bytes if it is a question.
	order struct {
		actors.Msg
		Data   []byte
		Answer int
		Do     string
	}
	novelty struct{ actors.Msg } // only the first node lists it
	// script is for local actors only.
	script struct {
		actors.Msg
		run func(*actors.Outbox)
	}
)

// member is a node with a host and a courier, which knows the other of a pair as node 1.
type member struct {
	*host.Host
	app     *App
	courier *courier.Courier
	other   *member
	ctx     context.Context

	stalled        atomic.Pointer[chan struct{}]
	lapse          atomic.Pointer[time.Time]
	jobs, released atomic.Int64
	ticks          atomic.Int64

	mu    sync.Mutex
	heard []actors.Message
}

type worker struct{ *member }

func (w worker) Release() { w.released.Add(1) }

func (w worker) Step(now time.Time, m actors.Message, out *actors.Outbox) {
	switch m := m.(type) {
	case script:
		m.run(out)
	case *actors.Begin, *actors.Tick:
		w.ticks.Add(1)
		out.Timer(now.Add(100 * time.Millisecond))
	case order:
		switch w.jobs.Add(1); m.Do {
		case "block":
			<-w.ctx.Done()
		case "stop":
			out.Stop()
		case "novelty":
			out.Reply(out.Asker, novelty{})
		case "":
			out.Reply(out.Asker, make([]byte, m.Answer))
		}
	default:
		w.mu.Lock()
		defer w.mu.Unlock()
		w.heard = append(w.heard, m)
	}
}

// link is a member's way to the other.
type link struct{ *member }

func (l link) Send(_ mesh.Node, batch []byte) error {
	if stalled := l.stalled.Load(); stalled != nil {
		<-*stalled
	}
	l.other.courier.Receive(1, batch)
	return nil
}

func (l link) Lost(mesh.Node) {
	l.LinkLost(1)
	l.other.LinkLost(1)
}

func (p *member) stall() (resume func()) {
	stalled := make(chan struct{})
	p.stalled.Store(&stalled)
	return sync.OnceFunc(func() { close(stalled) })
}

// see gives a node a view, in which the named nodes drain.
func (p *member) see(self string, draining ...string) {
	v := &cluster.View{Others: []cluster.Member{{Node: 1}}}
	v.Self.Name, v.Others[0].Name = self, map[string]string{"a": "b", "b": "a"}[self]
	for _, m := range []*cluster.Member{&v.Self, &v.Others[0]} {
		m.State, m.Draining = registry.Alive, slices.Contains(draining, m.Name)
	}
	p.app.Follow(v)
	for _, placed := range p.app.placed { // only gossip can say which kinds another node has
		placed.ring.Store(cluster.NewRing(v))
	}
}

// take returns what the actors have heard besides jobs.
func (p *member) take() (heard []actors.Message) {
	synctest.Wait()
	p.mu.Lock()
	defer p.mu.Unlock()
	heard, p.heard = p.heard, nil
	return heard
}

func (p *member) ask(to actors.Address, m actors.Message) error {
	ctx, cancel := context.WithTimeout(p.ctx, time.Minute)
	defer cancel()
	_, err := p.Ask(ctx, to, func(actors.Ask) actors.Message { return m })
	return err
}

// onTwoNodes runs a test in virtual time. Node a drains, so b owns all actors.
func onTwoNodes(t *testing.T, test func(t *testing.T, a, b *member)) {
	synctest.Test(t, func(t *testing.T) {
		a, b := &member{ctx: t.Context()}, &member{ctx: t.Context()}
		a.other, b.other = b, a
		a.open(t, map[string]any{"order": order{}, "novelty": novelty{}})
		b.open(t, map[string]any{"order": order{}})
		a.see("a", "a")
		b.see("b", "a")
		for _, p := range []*member{a, b} {
			t.Cleanup(task.Start(t.Context(), func(ctx context.Context) { p.app.Run(ctx, p.Host) }))
		}
		test(t, a, b)
	})
}

func (p *member) open(t *testing.T, types map[string]any) {
	newWorker := func(uint64, time.Time) actors.Core { return worker{p} }
	var err error
	p.app, err = New([]Kind{
		{Spec: host.Spec{Kind: workerKind, Name: "worker", New: newWorker, Mailbox: 16_384}, Scope: Hashed},
		{Spec: host.Spec{Kind: shardedKind, Name: "sharded", New: newWorker, Placement: host.Sharded, Mailbox: 16_384}, Scope: Hashed},
		{Spec: host.Spec{Kind: singletonKind, Name: "singleton", New: newWorker}, Scope: Singleton},
	}, types)
	require.NoError(t, err)
	p.lapse.Store(new(time.Time))
	p.app.Fence(func() time.Time { return *p.lapse.Load() })
	way := p.app.Courier()

	p.courier, err = courier.Open(way, func(d transit.Delivery) { p.Deliver(d) }, nil)
	require.NoError(t, err)
	p.courier.Use(link{p})
	specs := append(p.app.Specs(), host.Spec{Kind: protocol.RoomKind, New: newWorker}, host.Spec{Kind: sender.Kind, New: newWorker})
	p.Host, err = host.Open(host.Default(), host.Ports{Remote: p.courier}, specs, nil, nil)
	require.NoError(t, err)
	t.Cleanup(func() {
		require.NoError(t, p.Close(context.Background()))
		p.courier.Close(context.Background())
	})
}

var (
	sender = actors.Address{Kind: 99, ID: 1}                         // a local actor of the application
	room   = actors.Address{Kind: protocol.RoomKind, Node: 1, ID: 1} // a built-in actor on the other node
)

func inBothPlacements(t *testing.T, test func(t *testing.T, a, b *member, kind actors.Kind)) {
	for _, kind := range []actors.Kind{workerKind, shardedKind} {
		t.Run(fmt.Sprint(kind), func(t *testing.T) { onTwoNodes(t, func(t *testing.T, a, b *member) { test(t, a, b, kind) }) })
	}
}

func TestR6_R7_BuiltInActorsAnswerAcrossALoadedLink(t *testing.T) {
	inBothPlacements(t, func(t *testing.T, a, b *member, kind actors.Kind) {
		blocked, busy := actors.Address{Kind: kind, ID: 1}, actors.Address{Kind: workerKind, ID: 2}
		a.Start(room, order{})
		a.Start(blocked, order{Do: "block"})
		var ended atomic.Int32
		for range 10_000 {
			go func() {
				_ = a.ask(blocked, order{})
				ended.Add(1)
			}()
		}
		synctest.Wait()
		for range 20 {
			for range 500 {
				a.Start(blocked, order{})
				a.Start(busy, order{})
			}
			began := time.Now()
			require.NoError(t, a.ask(room, order{}))
			require.Less(t, time.Since(began), 10*time.Millisecond)
			time.Sleep(100 * time.Millisecond)
		}
		require.Zero(t, ended.Load())
		require.EqualValues(t, 2+20*501, b.jobs.Load())
		require.ErrorIs(t, a.ask(blocked, order{}), host.ErrBusy)
	})
}

func TestR6_AFloodDisplacesNothingFromTheLinksQueue(t *testing.T) {
	onTwoNodes(t, func(t *testing.T, a, b *member) {
		to, resume := actors.Address{Kind: workerKind, ID: 1}, a.stall()
		defer resume()
		for range 2 { // the link holds the first, and the second waits
			a.Start(room, &protocol.Resync{})
			time.Sleep(time.Second)
		}
		flood := &protocol.Resync{}
		for range courier.Default().Most {
			a.Send(to, flood)
		}
		require.ErrorIs(t, a.Post(transit.Delivery{To: to, Message: order{}}), host.ErrBusy)
		require.ErrorIs(t, a.ask(to, order{}), host.ErrBusy)
		a.Start(sender, script{run: func(out *actors.Outbox) { out.Monitor(to) }})
		synctest.Wait()
		resume()
		time.Sleep(time.Second)
		require.Len(t, b.take(), 2)
		require.Equal(t, "[down worker:1 no-actor]", fmt.Sprint(a.take()), "monitors still work")
	})
}

func TestR9_AMessageFailsAlone(t *testing.T) {
	onTwoNodes(t, func(t *testing.T, a, b *member) {
		const huge = 17 << 20
		to, there := actors.Address{Kind: workerKind, ID: 1}, actors.Address{Kind: workerKind, Node: 1, ID: 1}
		a.Start(to, order{})
		a.Start(sender, script{run: func(out *actors.Outbox) { out.Monitor(to) }})
		unrelated := make(chan error, 1)
		go func() { unrelated <- a.ask(to, order{Do: "keep"}) }()
		synctest.Wait()

		a.Send(to, novelty{})
		a.Send(to, order{Data: make([]byte, huge)})
		require.Empty(t, a.take())
		require.Empty(t, unrelated)

		require.ErrorIs(t, a.ask(to, novelty{}), host.ErrMessageType)
		require.ErrorIs(t, a.ask(to, script{}), host.ErrMessageType)
		require.ErrorIs(t, a.ask(to, order{Do: "novelty"}), host.ErrMessageType, "b cannot encode the answer")
		a.Start(sender, order{})
		require.ErrorIs(t, b.ask(actors.Address{Kind: sender.Kind, Node: 1, ID: 1}, order{Do: "novelty"}), host.ErrMessageType, "b cannot decode it")
		require.ErrorIs(t, a.ask(to, order{Data: make([]byte, huge)}), host.ErrTooLarge)
		require.ErrorIs(t, a.ask(to, order{Answer: huge}), host.ErrTooLarge)
		require.ErrorIs(t, a.Post(transit.Delivery{To: to, Message: order{Data: make([]byte, huge)}}), host.ErrTooLarge)
		require.NoError(t, a.ask(to, order{Answer: 1 << 20}))

		absent := actors.Address{Kind: workerKind, Node: 1, ID: 2}
		send := script{run: func(out *actors.Outbox) {
			for ref, m := range []actors.Message{order{}, novelty{}, order{Data: make([]byte, huge)}} {
				out.Send(to, m)
				out.Track(uint64(ref))
			}
			out.Send(absent, order{})
			out.Track(3)
		}}
		tooLarge := &actors.Undelivered{To: there, Ref: 2, Err: host.ErrTooLarge}
		a.Send(sender, send)
		require.ElementsMatch(t, []actors.Message{
			&actors.Undelivered{To: there, Ref: 1, Err: host.ErrMessageType}, tooLarge, &actors.Undelivered{To: absent, Ref: 3, Err: host.ErrNoActor},
		}, a.take())
		require.Empty(t, unrelated)
	})
}

func TestR10_APlacedCoreIsReleased(t *testing.T) {
	inBothPlacements(t, func(t *testing.T, a, b *member, kind actors.Kind) {
		a.Start(actors.Address{Kind: kind, ID: 1}, order{Do: "stop"})
		a.Start(actors.Address{Kind: kind, ID: 2}, order{})
		synctest.Wait()
		require.EqualValues(t, 1, b.released.Load())
		require.NoError(t, b.Close(t.Context()))
		require.EqualValues(t, 3, b.released.Load(), "Close ends the other one and the singleton")
	})
}

func TestR11_A7_StartsFollowTheirActors(t *testing.T) {
	inBothPlacements(t, func(t *testing.T, a, b *member, kind actors.Kind) {
		var sent int64
		sendFor := func(d time.Duration) {
			for range d / (10 * time.Millisecond) {
				sent++
				a.Start(actors.Address{Kind: kind, ID: uint64(sent % 7)}, order{})
				time.Sleep(10 * time.Millisecond)
			}
		}
		// Starts wait behind a slow Step while the owner changes.
		b.Start(actors.Address{Kind: kind, ID: 1}, script{run: func(*actors.Outbox) { time.Sleep(1500 * time.Millisecond) }})
		sendFor(time.Second)
		b.see("b", "b")
		closed := make(chan error, 1)
		go func() {
			_ = b.app.Linger(t.Context())
			closed <- b.Close(context.Background())
		}()
		sendFor(3 * time.Second) // gossip is slow
		require.Empty(t, closed)
		a.see("a", "b")
		sendFor(4 * time.Second)
		require.Len(t, closed, 1)
		require.Equal(t, sent, a.jobs.Load()+b.jobs.Load())
	})
}

func TestR12_A6_NoStepAfterALongPause(t *testing.T) {
	onTwoNodes(t, func(t *testing.T, _, b *member) {
		to := actors.Address{Kind: workerKind, ID: 1}
		time.Sleep(1050 * time.Millisecond)
		resume, paused := b.stall(), time.Now() // the other node has given b up
		defer resume()
		b.lapse.Store(&paused)
		ticks := b.ticks.Load()
		require.Positive(t, ticks)
		b.Start(to, order{})
		time.Sleep(10 * time.Second)
		require.Equal(t, ticks, b.ticks.Load())
		require.Zero(t, b.jobs.Load())

		resume()
		time.Sleep(3 * time.Second)
		require.Greater(t, b.ticks.Load(), ticks, "a new singleton runs")
		require.EqualValues(t, 1, b.jobs.Load(), "the Start has waited")
	})
}

func TestA6_ANodeWithoutOthersKeepsItsActors(t *testing.T) {
	onTwoNodes(t, func(t *testing.T, _, b *member) {
		b.app.Follow(&cluster.View{})
		time.Sleep(time.Second)
		paused := time.Now()
		b.lapse.Store(&paused)
		time.Sleep(time.Second)
		b.see("b", "a")
		time.Sleep(time.Second)
		require.Zero(t, b.released.Load())
	})
}
