package cluster

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/internal/registry"
)

// ear notes what a link tells.
type ear struct {
	mu      sync.Mutex
	got     []string
	resyncs int
	gate    <-chan struct{} // nil = Receive does not wait
}

func (e *ear) Receive(from mesh.Node, batch []byte) {
	if e.gate != nil {
		<-e.gate
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	e.got = append(e.got, fmt.Sprint(from, " ", string(batch[:min(len(batch), 20)])))
}

func (e *ear) Resync(mesh.Node) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.resyncs++
}

func (e *ear) heard() (got []string, resyncs int) {
	e.mu.Lock()
	defer e.mu.Unlock()
	return append([]string(nil), e.got...), e.resyncs
}

func testConfig(secret string) Config {
	c := Default()
	c.Stage, c.Secret, c.Node, c.Link, c.Gossip = "test", []byte(secret), "n", "127.0.0.1:0", "127.0.0.1:0"
	c.Retry = 50 * time.Millisecond
	return c
}

const secret = "a secret of all nodes"

func open(t *testing.T, secret string, r Receiver, changes ...func(*Config)) *Streams {
	t.Helper()
	cfg := testConfig(secret)
	for _, change := range changes {
		change(&cfg)
	}
	s, err := OpenStreams(cfg, r)
	require.NoError(t, err)
	t.Cleanup(s.Kill)
	return s
}

// meet makes b number 1 of a, and a number 2 of b.
func meet(a, b *Streams, epoch uint64) {
	na, nb := member("a", epoch), member("b", 1)
	na.State, nb.State = registry.Alive, registry.Alive
	na.Link, nb.Link = a.Address(), b.Address()
	na.Node, nb.Node = 2, 1
	a.Follow(&View{Self: na, Others: []Member{nb}})
	b.Follow(&View{Self: nb, Others: []Member{na}})
}

func soon(t *testing.T, what string, is func() bool) {
	t.Helper()
	require.Eventually(t, is, 20*time.Second, time.Millisecond, what)
}

func (e *ear) synced(n int) func() bool {
	return func() bool { _, resyncs := e.heard(); return resyncs >= n }
}

// meetingEar tells first streams from losses.
type meetingEar struct {
	ear
	firsts atomic.Int32
}

func (e *meetingEar) FirstStream(mesh.Node) { e.firsts.Add(1) }

func TestL13_only_a_stream_to_a_new_member_is_a_first_one(t *testing.T) {
	var ea, eb meetingEar
	a, b := open(t, secret, &ea), open(t, secret, &eb)
	meet(a, b, 1)
	soon(t, "both meet", func() bool { return ea.firsts.Load() == 1 && eb.firsts.Load() == 1 })

	meet(a, b, 2)
	soon(t, "a new life drops what was under way", func() bool { return ea.synced(1)() && eb.synced(1)() })

	a.Follow(&View{})
	meet(a, b, 2)
	soon(t, "only a has seen the other leave", func() bool { return ea.firsts.Load() == 2 && eb.synced(2)() })
	require.False(t, ea.synced(2)())
	require.EqualValues(t, 1, eb.firsts.Load())
}

// A starting node sees the members before it has registered, and so before it can have streams.
func TestL13_a_member_that_was_known_without_a_stream_is_new_unless_a_batch_was_dropped(t *testing.T) {
	for name, drop := range map[string]func(*Streams){
		"nothing": nil,
		"Send":    func(a *Streams) { _ = a.Send(1, nil) },
		"Lost":    func(a *Streams) { a.Lost(1) },
	} {
		t.Run(name, func(t *testing.T) {
			var ea meetingEar
			a, b := open(t, secret, &ea), open(t, secret, new(ear))
			other := member("b", 1)
			other.State, other.Link, other.Node = registry.Alive, b.Address(), 1
			a.Follow(&View{Others: []Member{other}})
			if drop != nil {
				drop(a)
			}
			meet(a, b, 1)
			soon(t, "they meet", func() bool { return ea.firsts.Load() == 1 || ea.synced(1)() })
			require.Equal(t, drop != nil, ea.synced(1)(), "a loss is reported")
		})
	}
}

func TestL1_batches_arrive_in_order_both_ways(t *testing.T) {
	var ea, eb ear
	a, b := open(t, secret, &ea), open(t, secret, &eb)
	require.ErrorIs(t, a.Send(1, []byte("x")), ErrGone)
	meet(a, b, 1)
	var want, back []string
	for n := range 100 {
		require.NoError(t, a.Send(1, fmt.Appendf(nil, "%d", n)))
		require.NoError(t, b.Send(2, make([]byte, 0)))
		require.NoError(t, b.Send(2, fmt.Appendf(nil, "%d", -n)))
		want, back = append(want, fmt.Sprint("2 ", n)), append(back, fmt.Sprint("1 ", -n))
	}
	soon(t, "all arrive", func() bool {
		ga, _ := ea.heard()
		gb, _ := eb.heard()
		return len(ga) == 100 && len(gb) == 100
	})
	got, resyncs := eb.heard()
	require.Equal(t, want, got)
	require.Equal(t, 1, resyncs, "only the first stream: either may have spoken in vain before")
	got, resyncs = ea.heard()
	require.Equal(t, back, got)
	require.Equal(t, 1, resyncs)
	require.ErrorIs(t, a.Send(1, make([]byte, MaxBatch+1)), ErrSize)
}

func TestL2_a_loss_is_told_to_both(t *testing.T) {
	var ea, eb ear
	a, b := open(t, secret, &ea), open(t, secret, &eb)
	meet(a, b, 1)
	soon(t, "they meet", func() bool { return ea.synced(1)() && eb.synced(1)() })
	a.Lost(1)
	require.NoError(t, a.Send(1, nil))
	soon(t, "both resync", func() bool { return ea.synced(2)() && eb.synced(2)() })

	// A stream that breaks with nothing under way.
	b.peer(2).finish()
	require.NoError(t, b.Send(2, []byte("again")))
	soon(t, "it goes on", func() bool { got, _ := ea.heard(); return len(got) == 1 })
	_, resyncs := ea.heard()
	require.Equal(t, 2, resyncs, "nothing was lost")
}

func TestL3_who_takes_nothing_is_waited_for(t *testing.T) {
	gate, release := context.WithCancel(t.Context())
	defer release()
	ea, eb := ear{}, ear{gate: gate.Done()}
	a, b := open(t, secret, &ea), open(t, secret, &eb)
	meet(a, b, 1)
	sent := make(chan int, 1000)
	go func() {
		defer close(sent)
		for n := range 40 {
			if a.Send(1, make([]byte, MaxBatch/4)) != nil {
				return
			}
			sent <- n
		}
	}()
	soon(t, "the window fills", func() bool { return len(sent) >= 4 })
	require.Never(t, func() bool { return len(sent) > 16 }, 100*time.Millisecond, time.Millisecond, "2 MiB and no 10 MiB are under way")
	release()
	soon(t, "all arrive", func() bool { got, _ := eb.heard(); return len(got) == 40 })
}

func TestL4_another_secret_or_life_gets_no_stream(t *testing.T) {
	var ea, eb ear
	a, b := open(t, secret, &ea), open(t, "another secret of nodes", &eb)
	meet(a, b, 1)
	c, d := open(t, secret, &ea), open(t, secret, &eb)
	at := alive("b", 1, 1)
	at.Link = d.Address()
	c.Follow(&View{Self: alive("a", 1, 0), Others: []Member{at}}) // of its former life
	d.Follow(&View{Self: alive("b", 2, 0), Others: []Member{alive("a", 1, 2)}})
	require.Never(t, func() bool { return ea.synced(1)() || eb.synced(1)() }, 300*time.Millisecond, 10*time.Millisecond)
}

func TestL5_a_new_life_begins_new_streams(t *testing.T) {
	var ea, eb ear
	a, b := open(t, secret, &ea), open(t, secret, &eb)
	meet(a, b, 1)
	require.NoError(t, a.Send(1, []byte("first")))
	meet(a, b, 2)
	require.NoError(t, a.Send(1, []byte("second")))
	soon(t, "it arrives", func() bool { got, _ := eb.heard(); return len(got) > 0 && got[len(got)-1] == "2 second" })
	b.Follow(&View{Self: b.peer(2).asMember()})
	require.ErrorIs(t, b.Send(2, nil), ErrGone)
}

func alive(name string, epoch uint64, node mesh.Node) Member {
	m := member(name, epoch)
	m.State, m.Node = registry.Alive, node
	return m
}

// asMember is this node, as its peer knows it.
func (p *peer) asMember() Member { return Member{Life: p.self, State: registry.Alive} }

func TestL6_close_delivers_and_kill_cuts(t *testing.T) {
	for _, dialler := range []bool{true, false} {
		var ea, eb ear
		a, b := open(t, secret, &ea), open(t, secret, &eb)
		meet(a, b, 1)
		from, to, at := a, &eb, mesh.Node(1)
		if !dialler {
			from, to, at = b, &ea, 2
		}
		for range 100 {
			require.NoError(t, from.Send(at, make([]byte, 50_000)))
		}
		from.Close(context.Background())
		soon(t, "all arrive", func() bool { got, _ := to.heard(); return len(got) == 100 })
		require.ErrorIs(t, from.Send(at, nil), ErrGone)
	}

	gate, release := context.WithCancel(t.Context())
	defer release()
	ea, eb := ear{}, ear{gate: gate.Done()}
	a, b := open(t, secret, &ea), open(t, secret, &eb)
	meet(a, b, 1)
	blocked := make(chan error)
	go func() {
		for {
			if err := a.Send(1, make([]byte, MaxBatch)); err != nil {
				blocked <- err
				return
			}
		}
	}()
	soon(t, "they meet", eb.synced(1))
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	a.Close(ctx)
	require.Error(t, <-blocked)
}
