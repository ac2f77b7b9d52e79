package cluster

import (
	"bufio"
	"bytes"
	"context"
	"crypto/tls"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"runtime"
	"slices"
	"sync/atomic"
	"testing"
	"testing/iotest"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/mesh"
)

func FuzzFrameReader(f *testing.F) {
	f.Add([]byte(slices.Concat((&hello{From: member("a", 1).Life, Count: NewCount(), Session: 1}).frame(), ackFrame(7), encode(3, []byte("batch")))))
	f.Add(make([]byte, lengthSize))
	f.Add([]byte{255, 255, 255, 255})
	f.Fuzz(func(t *testing.T, b []byte) {
		r := frameReader{from: bufio.NewReader(iotest.HalfReader(bytes.NewReader(b)))}
		for in, err := r.next(); err == nil; in, err = r.next() {
			again := encode(in.number, in.batch)
			require.True(t, bytes.HasPrefix(b, again))
			b = b[len(again):]
			if expect, err := readAck(&in); err == nil {
				require.Equal(t, again, ackFrame(expect))
			}
			if h, err := readHello(&in); err == nil {
				same, err := readHello(&frame{batch: h.frame().batch()})
				require.NoError(t, err)
				require.Equal(t, h, same)
				require.Zero(t, in.number)
			}
		}
		require.LessOrEqual(t, len(r.buffer), maxFrame)
	})
}

func TestFrameReader_RefusesImpossibleSizes(t *testing.T) {
	for _, size := range []uint32{1, numberSize - 1, maxFrame + 1, 1<<32 - 1} {
		b := append(binary.LittleEndian.AppendUint32(nil, size), make([]byte, numberSize)...)
		_, err := (&frameReader{from: bufio.NewReader(bytes.NewReader(b))}).next()
		require.ErrorIs(t, err, errFrame, size)
	}
}

func TestL1_the_largest_batch_arrives(t *testing.T) {
	var eb ear
	a, b := open(t, secret, &ear{}), open(t, secret, &eb)
	meet(a, b, 1)
	require.NoError(t, a.Send(1, bytes.Repeat([]byte("x"), MaxBatch)))
	eb.expect(t, 1, "2 xxxxxxxxxxxxxxxxxxxx")
}

func TestL9_a_silent_node_loses_its_stream(t *testing.T) {
	a, b, r := meetThroughRelay(t, &ear{}, &ear{}, func(c *Config) { c.Keepalive, c.Probe = time.Second, time.Millisecond })
	r.drops.Store(true)
	soon(t, "both notice", func() bool { return !a.Up(1) && !b.Up(2) })
}

// inMemory returns a node b, and the other end of a direct stream that b has accepted. Both run in virtual time.
func inMemory(t *testing.T, r Receiver) (b *Streams, other *stream) {
	cfg := testConfig(secret)
	all, err := cfg.keys()
	require.NoError(t, err)
	metrics, err := newLinkMetrics(nil)
	require.NoError(t, err)
	b = &Streams{cfg: cfg, receiver: r, metrics: metrics, port: &port{ctx: t.Context()}, peers: map[mesh.Node]*peer{}}
	b.watchdog = watchdog{sleep: time.Sleep, work: &b.work, watched: map[*reader]time.Time{}}
	a := alive("a", 1, 2)
	a.Link = "in memory"
	b.Follow(&View{Self: alive("b", 1, 0), Others: []Member{a}})
	t.Cleanup(func() {
		b.Follow(&View{})
		b.work.Wait()
	})

	here, there := net.Pipe()
	client, server := tls.Client(newSocket(here), all[0].link), tls.Server(newSocket(there), all[0].link)
	go func() { _ = client.Handshake() }()
	require.NoError(t, server.Handshake())
	synctest.Wait()
	b.acceptDirect(t.Context(), server)
	return b, b.newDirect(client)
}

func greet(t *testing.T, s *stream) {
	require.NoError(t, s.send((&hello{From: member("a", 1).Life, To: member("b", 1).Life, Count: NewCount(), Session: 1}).frame()))
	_, err := s.receiveHello()
	require.NoError(t, err)
}

// untilEnd reads a stream to its end, and returns the number of frames and how long that took.
func untilEnd(t *testing.T, s *stream) (frames int, took time.Duration) {
	began := time.Now()
	_, err := s.receive()
	for ; err == nil; frames++ {
		_, err = s.receive()
	}
	require.ErrorIs(t, err, io.EOF)
	return frames, time.Since(began)
}

func TestL9_the_hello_has_a_deadline(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, other := inMemory(t, &ear{})
		_, took := untilEnd(t, other)
		require.Equal(t, 5*time.Second, took)
	})
}

func TestL9_silence_is_noticed_after_40_seconds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, other := inMemory(t, &ear{})
		greet(t, other)
		time.Sleep(time.Second)
		require.NoError(t, other.send(ackFrame(1)))
		keepalives, took := untilEnd(t, other)
		require.Equal(t, 40*time.Second, took)
		require.Equal(t, 4, keepalives)
	})
}

func TestL9_waiting_in_receive_is_not_silence(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		gate, release := context.WithTimeout(t.Context(), 5*time.Minute)
		defer release()
		_, other := inMemory(t, &ear{gate: gate.Done()})
		greet(t, other)
		require.NoError(t, other.send(encode(1, []byte("batch"))))
		_, took := untilEnd(t, other)
		require.Equal(t, 5*time.Minute+40*time.Second, took)
	})
}

func TestL10_enqueue_and_flush_never_wait(t *testing.T) {
	gate, release := context.WithCancel(t.Context())
	defer release()
	eb := ear{gate: gate.Done()}
	a, b := open(t, secret, &ear{}), open(t, secret, &eb)
	require.False(t, a.Enqueue(1, nil))
	meet(a, b, 1)
	soon(t, "they meet", func() bool { return a.Up(1) })
	tcp := a.peer(1).stream.socket.Conn
	if w, ok := tcp.(interface{ NetConn() net.Conn }); ok {
		tcp = w.NetConn()
	}
	require.NoError(t, tcp.(*net.TCPConn).SetWriteBuffer(64<<10)) // so that the kernel's buffers fill before the window does
	var want []string
	batch := func() []byte { return append(fmt.Appendf(nil, "%020d", len(want)), make([]byte, 3000)...) }
	for ; a.Enqueue(1, batch()); a.Flush(1) {
		want = append(want, "2 "+string(batch()[:20]))
		require.Less(t, len(want)*3000, window+3000)
	}
	require.NotEmpty(t, want)
	release()
	eb.expect(t, 1, want...)
	require.NoError(t, a.Send(1, []byte("last")))
	eb.expect(t, 1, append(want, "2 last")...)
}

// worker is an inlineReceiver whose work for a batch is to call step.
type worker struct {
	ear
	step    func(batch string)
	inlined atomic.Int32
}

type workerTurn struct {
	*worker
	batch string
}

func (w *worker) Receive(from mesh.Node, batch []byte) { w.ReceiveInline(from, batch).Schedule() }

func (w *worker) ReceiveInline(from mesh.Node, batch []byte) Turn {
	w.ear.Receive(from, batch)
	return workerTurn{w, string(batch)}
}

func (workerTurn) MayBlock() bool { return true }
func (w workerTurn) Schedule()    { go w.step(w.batch) }

func (w workerTurn) Run() {
	w.inlined.Add(1)
	w.step(w.batch)
}

func TestL11_turns_delay_later_batches_by_at_most_10ms(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(2))
	for _, took := range []time.Duration{300 * time.Microsecond, 900 * time.Microsecond, 2 * time.Millisecond, time.Hour} {
		synctest.Test(t, func(t *testing.T) {
			w := &worker{step: func(batch string) {
				if batch == "slow" {
					select {
					case <-time.After(took):
					case <-t.Context().Done():
					}
				}
			}}
			_, other := inMemory(t, w)
			greet(t, other)
			count := NewCount()
			send := func(batch string, n int) {
				for range n {
					_, err := other.direct.secure.Write(encode(count.Out(), []byte(batch)))
					require.NoError(t, err)
				}
				require.NoError(t, other.send(nil)) // all arrive together
				synctest.Wait()
			}
			send("slow", 1)
			require.Zero(t, w.inlined.Load(), "a rare turn is not worth the watchdog")
			for round := range 5 {
				time.Sleep(time.Second)
				for range mostSkips / 4 {
					send("quick", 1)
				}
				time.Sleep(time.Duration(round) * 700 * time.Microsecond)
				began, inlined := time.Now(), w.inlined.Load()
				send("slow", 1000)
				time.Sleep(time.Until(began.Add(10 * time.Millisecond)))
				got, _ := w.heard()
				require.Equal(t, int(count.Next-1), len(got), "steps of %v", took)
				require.LessOrEqual(t, time.Since(began), 10*time.Millisecond)
				require.Greater(t, w.inlined.Load(), inlined)
			}
		})
	}
}

func TestL11_blocked_turns_stop_neither_the_link_nor_kill(t *testing.T) {
	w := &worker{step: func(batch string) {
		if batch[0] == 'b' {
			<-t.Context().Done()
		}
	}}
	a, b := open(t, secret, &ear{}), open(t, secret, w)
	meet(a, b, 1)
	var want []string
	for n := range 1000 {
		batch := fmt.Sprint("quick ", n)
		if n%100 == 99 {
			batch = fmt.Sprint("block ", n)
		}
		want = append(want, "2 "+batch)
		require.NoError(t, a.Send(1, []byte(batch)))
		runtime.Gosched()
	}
	w.expect(t, 1, want...)
	b.Kill()
}

// watchfulEar is an ear that also notes when it was told of an unreachable node.
type watchfulEar struct {
	ear
	givenUp chan time.Time
}

func (m *watchfulEar) Unreachable(mesh.Node) { m.givenUp <- time.Now() }

func TestL12_a_silent_member_is_given_up_after_40_seconds(t *testing.T) {
	for name, fault := range map[string]func(b *Streams, other *stream){
		"it stalls": func(_ *Streams, other *stream) { untilEnd(t, other) },
		"it breaks": func(_ *Streams, other *stream) { other.abort() },
		"gossip drops it and shows it again": func(b *Streams, other *stream) {
			other.abort()
			time.Sleep(7 * time.Second)
			b.Follow(&View{Self: alive("b", 1, 0)})
			time.Sleep(20 * time.Second)
			a := alive("a", 1, 2)
			a.Link = "in memory"
			b.Follow(&View{Self: alive("b", 1, 0), Others: []Member{a}})
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			m := &watchfulEar{givenUp: make(chan time.Time, 1)}
			b, other := inMemory(t, m)
			greet(t, other)
			synctest.Wait()
			began := time.Now()
			require.NoError(t, b.Send(2, []byte("a position")))
			fault(b, other)
			synctest.Wait()
			require.ErrorIs(t, b.Send(2, []byte("waits, and then fails")), ErrBroken, name)
			require.Equal(t, 40*time.Second, (<-m.givenUp).Sub(began), name)
		})
	}
}

func TestL12_nothing_old_arrives_when_the_link_returns(t *testing.T) {
	ea, eb := &watchfulEar{givenUp: make(chan time.Time, 100)}, &ear{}
	a, b := open(t, secret, ea), open(t, secret, eb)
	meet(a, b, 1)
	soon(t, "they meet", func() bool { return ea.synced(1)() && eb.synced(1)() })
	p := a.peer(1)
	p.mu.Lock()
	stream := p.stream
	p.stream = nil
	p.add(encode(0, []byte("old")))
	p.giveUp()
	p.mu.Unlock()
	stream.abort()

	soon(t, "both resync", func() bool { return ea.synced(2)() && eb.synced(2)() })
	require.NoError(t, a.Send(1, []byte("new")))
	eb.expect(t, 2, "2 new")
}
