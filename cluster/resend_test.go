package cluster

import (
	"encoding/binary"
	"encoding/json"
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
	"google.golang.org/grpc"
	"google.golang.org/grpc/mem"

	"github.com/kith-nearby/kith/presence"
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
func meetThroughRelay(t *testing.T, ea, eb *ear) (a, b *Streams, r *relay) {
	a, b, r = open(t, secret, ea), open(t, secret, eb), &relay{}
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
	want := map[presence.Node][]string{}
	for to, from := range map[presence.Node]*Streams{1: a, 2: b} {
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

// oldStream dials b as a node that does not acknowledge.
func oldStream(t *testing.T, a, b *Streams, count Count) (grpc.ClientStream, *grpc.ClientConn) {
	conn, err := grpc.NewClient("passthrough:///"+b.Address(), a.dial...)
	require.NoError(t, err)
	t.Cleanup(func() { _ = conn.Close() })
	stream, err := conn.NewStream(t.Context(), &description, "/"+service+"/"+method, grpc.WaitForReady(true))
	require.NoError(t, err)
	text, err := json.Marshal(map[string]any{"From": member("a", 1).Life, "To": member("b", 1).Life, "Count": count})
	require.NoError(t, err)
	require.NoError(t, stream.SendMsg(encode(0, text)))
	require.NoError(t, stream.RecvMsg(&frame{}))
	return stream, conn
}

func TestL8_a_node_without_acknowledgements_gets_no_resend(t *testing.T) {
	var eb ear
	a, b := open(t, secret, &ear{}), open(t, secret, &eb)
	old := alive("a", 1, 2)
	old.Link = a.Address()
	b.Follow(&View{Self: alive("b", 1, 0), Others: []Member{old}})
	count := NewCount()
	count.Expect = 1
	stream, conn := oldStream(t, a, b, NewCount())
	exchange := func() {
		require.NoError(t, stream.SendMsg(encode(count.Out(), make([]byte, MaxBatch))))
		require.NoError(t, b.Send(2, make([]byte, MaxBatch)))
		var f frame
		require.NoError(t, stream.RecvMsg(&f))
		require.False(t, count.In(f.number), "frame %d", f.number)
	}
	reconnect := func() {
		soon(t, "all arrive", func() bool { got, _ := eb.heard(); return len(got) == int(count.Next-1) })
		require.NoError(t, conn.Close())
		stream, conn = oldStream(t, a, b, count)
	}
	for range 3 {
		exchange()
	}
	reconnect()
	exchange()
	_, resyncs := eb.heard()
	require.Equal(t, 1, resyncs, "nothing was under way")

	require.NoError(t, b.Send(2, []byte("never read")))
	reconnect()
	count.Expect++
	exchange()
	soon(t, "the loss is reported", eb.synced(2))
}

func FuzzFrame(f *testing.F) {
	f.Add([]byte((&hello{From: member("a", 1).Life, Count: NewCount(), Session: 1}).frame()))
	f.Add([]byte(ackFrame(7)))
	f.Add([]byte(encode(3, []byte("batch"))))
	f.Fuzz(func(t *testing.T, b []byte) {
		var in frame
		if (codec{}).Unmarshal(mem.BufferSlice{mem.SliceBuffer(b)}, &in) != nil {
			require.Less(t, len(b), numberSize)
			return
		}
		defer in.free()
		require.Equal(t, encoded(b), encode(in.number, in.batch))
		if expect, err := readAck(&in); err == nil {
			require.Equal(t, encoded(b), ackFrame(expect))
		}
		if h, err := readHello(&in); err == nil {
			again, err := readHello(&frame{batch: h.frame()[numberSize:]})
			require.NoError(t, err)
			require.Equal(t, h, again)
			require.Zero(t, binary.LittleEndian.Uint64(b))
		}
	})
}
