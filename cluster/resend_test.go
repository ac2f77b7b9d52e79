package cluster

import (
	"fmt"
	"io"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/mesh"
)

// relay is the network between a and b.
type relay struct {
	mu    sync.Mutex
	down  bool // new connections are refused
	conns []net.Conn
	drops atomic.Bool // bytes vanish
}

type lossy struct {
	io.Writer
	drops *atomic.Bool
}

func (l lossy) Write(b []byte) (int, error) {
	if l.drops.Load() {
		return len(b), nil
	}
	return l.Writer.Write(b)
}

// meetThroughRelay is like meet, and returns when both nodes have had their first resync.
func meetThroughRelay(t *testing.T, ea, eb *ear, changes ...func(*Config)) (a, b *Streams, r *relay) {
	a, b, r = open(t, secret, ea, changes...), open(t, secret, eb, changes...), &relay{}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	target := b.address
	b.address = l.Addr().String()
	var work sync.WaitGroup
	t.Cleanup(func() {
		_ = l.Close()
		r.reset(true)
		work.Wait()
	})
	pass := func(to, from net.Conn) {
		_, _ = io.Copy(lossy{to, &r.drops}, from)
		_ = to.Close()
	}
	work.Go(func() {
		for in, err := l.Accept(); err == nil; in, err = l.Accept() {
			r.mu.Lock()
			if r.down {
				_ = in.Close()
			} else if out, err := net.Dial("tcp", target); assert.NoError(t, err) {
				r.conns = append(r.conns, in, out)
				work.Go(func() { pass(in, out) })
				work.Go(func() { pass(out, in) })
			}
			r.mu.Unlock()
		}
	})
	meet(a, b, 1)
	soon(t, "they meet", func() bool { return ea.synced(1)() && eb.synced(1)() })
	return a, b, r
}

// reset closes all connections.
func (r *relay) reset(stayDown bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, c := range r.conns {
		_ = c.Close()
	}
	r.conns, r.down = nil, stayDown
	r.drops.Store(false)
}

func (e *ear) expect(t *testing.T, resyncs int, want ...string) {
	t.Helper()
	soon(t, "the last batch arrives", func() bool { got, _ := e.heard(); return slices.Contains(got, want[len(want)-1]) })
	soon(t, "it resyncs", e.synced(resyncs))
	got, n := e.heard()
	require.Equal(t, want, got)
	require.Equal(t, resyncs, n, "resyncs")
}

func TestL7_a_broken_stream_loses_nothing(t *testing.T) {
	var ea, eb ear
	a, b, r := meetThroughRelay(t, &ea, &eb)
	require.NoError(t, a.Send(1, []byte("arrived")))
	eb.expect(t, 1, "2 arrived")
	r.drops.Store(true)
	require.NoError(t, a.Send(1, []byte("under way")))
	require.NoError(t, b.Send(2, []byte("under way")))
	r.reset(true)
	soon(t, "both notice", func() bool { return !a.Up(1) && !b.Up(2) })

	sent := make(chan error, 1)
	go func() { sent <- a.Send(1, []byte("later")) }()
	require.Never(t, func() bool { return len(sent) > 0 }, 50*time.Millisecond, time.Millisecond, "nothing is buffered without a stream")
	r.reset(false)
	require.NoError(t, <-sent)
	require.NoError(t, b.Send(2, []byte("later")))
	eb.expect(t, 1, "2 arrived", "2 under way", "2 later")
	ea.expect(t, 1, "1 under way", "1 later")
	require.EqualValues(t, 1, testutil.ToFloat64(a.metrics.resent))
}

func TestL7_batches_arrive_once_across_many_breaks(t *testing.T) {
	var ea, eb ear
	a, b, r := meetThroughRelay(t, &ea, &eb)
	const batches = 400 // several times the window
	var senders sync.WaitGroup
	want := map[mesh.Node][]string{}
	for to, from := range map[mesh.Node]*Streams{1: a, 2: b} {
		for n := range batches {
			want[to] = append(want[to], fmt.Sprintf("%d %020d", 3-to, n))
		}
		senders.Go(func() {
			for n := range batches {
				assert.NoError(t, from.Send(to, append(fmt.Appendf(nil, "%020d", n), make([]byte, n*50)...)))
				if n%70 == 69 {
					r.reset(false)
				}
			}
		})
	}
	senders.Wait()
	eb.expect(t, 1, want[1]...)
	ea.expect(t, 1, want[2]...)
}

func TestL2_a_dropped_batch_is_reported_across_a_break(t *testing.T) {
	var ea, eb ear
	a, _, r := meetThroughRelay(t, &ea, &eb)
	r.drops.Store(true)
	require.NoError(t, a.Send(1, []byte("before")))
	a.Lost(1)
	require.NoError(t, a.Send(1, []byte("after")))
	r.reset(false)
	eb.expect(t, 2, "2 before", "2 after")
	soon(t, "the sender resyncs", ea.synced(2))
}

func TestL2_a_node_that_was_given_up_resyncs(t *testing.T) {
	var ea, eb ear
	a, b, r := meetThroughRelay(t, &ea, &eb)
	r.drops.Store(true)
	require.NoError(t, a.Send(1, []byte("stale")))
	b.Follow(&View{Self: b.peer(2).asMember()})
	r.reset(true)
	soon(t, "a notices", func() bool { return !a.Up(1) })
	meet(a, b, 1)
	r.reset(false)
	require.NoError(t, a.Send(1, []byte("new")))
	eb.expect(t, 2, "2 new")
	soon(t, "a resyncs", ea.synced(2))
}

// If only one end completes a first meeting, their numbers can agree by chance afterwards.
func TestL2_a_stream_resumes_only_if_both_ends_remember(t *testing.T) {
	mine := hello{Session: 1, Knows: 2, Count: Count{Next: 9, Expect: 5}}
	require.True(t, mine.resumes(&hello{Session: 2, Knows: 1, Count: Count{Next: 5, Expect: 9}}))
	other := hello{Session: 3, Knows: 1, Count: Count{Next: 5, Expect: 9}}
	for _, ends := range [][2]*hello{{&mine, &other}, {&other, &mine}} {
		p := &peer{session: ends[0].Session, knows: ends[0].Knows, count: ends[0].Count}
		require.True(t, p.meet(ends[0], ends[1]))
	}
}
