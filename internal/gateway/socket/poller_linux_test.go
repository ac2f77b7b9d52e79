package socket

import (
	"bytes"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/kith-nearby/kith/internal/gateway/edgetest"
	"github.com/kith-nearby/kith/presence"
)

// singlePoller returns a stage on which one blocked poller would stall every connection.
func singlePoller(t *testing.T, change func(*SocketConfig)) *stage {
	s := newStage(t, func(c *SocketConfig) {
		c.ConnectsPerS, c.FixesPerS, c.FrameBurst, c.SendBuffer, c.CloseWithin = 0, 1e6, 1e6, 4096, farAway
		if change != nil {
			change(c)
		}
	})
	s.hub.pollers[1:].stop()
	s.hub.pollers = s.hub.pollers[:1]
	s.live.durable = true
	return s
}

// parkedClient is both ends of a connection.
type parkedClient struct {
	*net.TCPConn
	stage  *stage
	server *descriptor
}

// parked connects a user and waits until the connection has no goroutine.
func (s *stage) parked(user presence.PublicID) parkedClient {
	s.t.Helper()
	nc := s.connectRaw(user, 4096)
	conn, _ := s.hub.conns.get(s.connID())
	c := parkedClient{nc.(*net.TCPConn), s, conn.net.(*descriptor)}
	s.eventually("parked", c.isParked)
	return c
}

func (c parkedClient) isParked() bool {
	c.server.mu.Lock()
	defer c.server.mu.Unlock()
	return c.server.parked
}

func (c parkedClient) send(frames ...[]byte) {
	c.stage.t.Helper()
	_, err := c.Write(join(frames...))
	require.NoError(c.stage.t, err)
}

// awaitAck reads on to the acknowledgement of seq.
func (c parkedClient) awaitAck(seq int) {
	c.stage.t.Helper()
	for want := fmt.Appendf(nil, `"ack","seq":%d,`, seq); ; {
		_, payload, err := readFrame(c.stage.t, c)
		require.NoError(c.stage.t, err)
		if bytes.Contains(payload, want) {
			return
		}
	}
}

// stallPoller blocks the poller until resume is called, so that events accumulate.
func (s *stage) stallPoller() (resume func()) {
	c := s.parked("staller")
	c.server.use.Lock()
	resume = sync.OnceFunc(c.server.use.Unlock)
	s.t.Cleanup(resume)
	c.send(textFrame(`{"type":"pong"}`))
	s.eventually("the poller has taken it", func() bool { return !c.isParked() })
	return resume
}

func textFrame(text string) []byte { return masked(finBit|textOp, []byte(text)) }

func fixFrame(seq int) []byte {
	return textFrame(fmt.Sprintf(`{"type":"fix","lat":1,"lng":2,"seq":%d}`, seq))
}

// goroutinesIn counts the goroutines that are inside a function of this package.
func goroutinesIn(function string) int {
	stacks := make([]byte, 4<<20)
	return bytes.Count(stacks[:runtime.Stack(stacks, true)], []byte("socket."+function+"("))
}

func TestGW19_IdleConnectionsHoldNoGoroutine(t *testing.T) {
	s := singlePoller(t, nil)
	clients := make([]parkedClient, 50)
	for i := range clients {
		clients[i] = s.parked("alice")
	}
	s.rawDial(nil) // has not sent connect
	idle := func() bool { return goroutinesIn("(*Conn).run") == 0 && goroutinesIn("(*poller).run") == 1 }
	s.eventually("no reader after the login", idle)
	for _, c := range clients {
		c.send(fixFrame(1), textFrame(`{"type":"still","seq":2}`))
		c.awaitAck(2)
	}
	require.EqualValues(t, 2*len(clients), s.live.prompt.Load(), "the poller itself reports")
	for _, c := range clients {
		c.send(textFrame(`{"type":"share","mode":"none"}`))
		require.Equal(t, `{"type":"ok"}`, nextButPing(t, c))
	}
	s.eventually("no reader after a call", idle)
}

func TestGW19_AWaitingConnectionDelaysNobodyElse(t *testing.T) {
	refused := textFrame(`{"type":"fixes","fixes":[` + strings.Repeat(`{},`, 999) + `{}]}`)
	for name, row := range map[string]struct {
		prepare func(*stage)
		in      []byte
		waitsIn string
	}{
		"partial header":  {in: fixFrame(1)[:1], waitsIn: "(*reader).fill"},
		"partial payload": {in: fixFrame(1)[:20], waitsIn: "(*reader).fill"},
		"malformed frame": {in: masked(finBit|3, nil), waitsIn: "(*reader).discard"},
		"unread answers":  {in: refused, waitsIn: "(*Conn).enqueueWaiting"},
		"rate limit": {
			prepare: func(s *stage) { s.pass(-time.Hour) }, // the rest lasts until the second is over
			in:      bytes.Repeat(textFrame(`{"type":"pong"}`), 4), waitsIn: "(*Conn).rest",
		},
		"store call": {
			prepare: func(s *stage) { s.people.set(nil, true) },
			in:      textFrame(`{"type":"share","mode":"none"}`), waitsIn: "(*stageAccounts).do",
		},
		"overloaded node": {
			prepare: func(s *stage) {
				s.live.mu.Lock()
				defer s.live.mu.Unlock()
				s.live.hold = make(chan struct{})
				s.t.Cleanup(func() { close(s.live.hold) })
			},
			in: fixFrame(1), waitsIn: "(*stageLive).Report",
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := singlePoller(t, func(c *SocketConfig) {
				c.CallWithin = farAway
				if name == "rate limit" {
					c.FixesPerS = 0.035 // three frames a second are read without a rest
				}
			})
			s.pass(2 * time.Hour)
			alice, bob := s.parked("alice"), s.parked("bob")
			resume := s.stallPoller() // both events arrive in one batch
			if row.prepare != nil {
				row.prepare(s)
			}
			alice.send(row.in)
			bob.send(masked(finBit|pingOp, []byte("hello")))
			resume()
			require.Equal(t, "hello", nextButPing(t, bob))
			s.eventually("alice waits", func() bool { return goroutinesIn(row.waitsIn) == 1 })
			bob.send(masked(finBit|pingOp, []byte("again")))
			require.Equal(t, "again", nextButPing(t, bob))
		})
	}
}

// The kernel reports one edge for all that arrives while the poller is busy.
func TestPoller_OneEventDeliversAllInput(t *testing.T) {
	padded := func(size int) []byte {
		return textFrame(`{"type":"pong","x":"` + strings.Repeat("x", size-30) + `"}`)
	}
	require.Len(t, padded(readBuffer), readBuffer)
	for name, send := range map[string]func(parkedClient){
		"a frame ends with the buffer": func(c parkedClient) { c.send(padded(readBuffer), fixFrame(1)) },
		"a frame spans two buffers":    func(c parkedClient) { c.send(padded(readBuffer-10), fixFrame(1)) },
		"urgent data shortens a read": func(c parkedClient) {
			c.send(padded(200))
			control(c.TCPConn, func(fd int) { _ = unix.Send(fd, []byte{0}, unix.MSG_OOB) })
			c.send(fixFrame(1))
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := singlePoller(t, nil)
			c, resume := s.parked("alice"), s.stallPoller()
			send(c)
			resume()
			c.awaitAck(1)
		})
	}
}

func TestPoller_AHalfCloseBehindDataEndsTheConnection(t *testing.T) {
	s := singlePoller(t, nil)
	c, resume := s.parked("alice"), s.stallPoller()
	c.send(fixFrame(1))
	require.NoError(t, c.CloseWrite())
	resume()
	s.eventually("ended", func() bool { return s.hub.Len() == 1 })
	require.Len(t, s.live.reported(), 1)
}

func TestPoller_AResetEndsAParkedConnection(t *testing.T) {
	s := singlePoller(t, nil)
	c := s.parked("alice")
	require.NoError(t, c.SetLinger(0))
	require.NoError(t, c.Close())
	s.eventually("ended", func() bool { return s.hub.Len() == 0 })
}

func TestPoller_InputDuringACallIsReadAfterIt(t *testing.T) {
	s := singlePoller(t, nil)
	c := s.parked("alice")
	func() {
		s.people.mu.Lock()
		defer s.people.mu.Unlock()
		c.send(textFrame(`{"type":"share","mode":"none"}`))
		s.eventually("in the call", func() bool { return goroutinesIn("(*stageAccounts).do") == 1 })
		c.send(fixFrame(1))
	}()
	c.awaitAck(1)
}

func TestDescriptor_NoEventIsLost(t *testing.T) {
	var d descriptor
	require.False(t, d.notify(unix.EPOLLIN), "there is a reader")
	require.False(t, d.park(), "an event came after the last read")
	require.True(t, d.park())
	require.False(t, d.notify(unix.EPOLLOUT))
	require.True(t, d.notify(unix.EPOLLIN))
	require.False(t, d.notify(unix.EPOLLHUP), "only one reader is started")

	require.True(t, d.await(&d.writable, nil))
	require.False(t, d.await(&d.writable, time.After(0)))
	d.notify(unix.EPOLLOUT)
	require.True(t, d.await(&d.writable, time.After(edgetest.Patience)), "an event after a timeout")
}

func TestGW3_ConcurrentClosesEndAConnectionOnce(t *testing.T) {
	const n = 30
	s := singlePoller(t, nil)
	for range n {
		c := s.parked("alice")
		var all sync.WaitGroup
		all.Go(func() { _, _ = c.Write(fixFrame(1)); _ = c.Close() })
		all.Go(c.server.conn.kill)
		all.Go(c.server.conn.hangUp)
		all.Wait()
	}
	s.hub.Stop()
	require.Zero(t, s.hub.Len())
	require.Equal(t, n, strings.Count(fmt.Sprint(s.live.called()), "detach"))
}

func TestDescriptor_AClosedOneLeavesItsNumberAlone(t *testing.T) {
	s := singlePoller(t, nil)
	old := s.parked("alice")
	client, server := tcpPair(t)
	defer server.Close()
	number := int(old.server.fd)
	old.server.conn.kill()
	var reused int
	var err error
	control(server, func(fd int) { reused, err = unix.FcntlInt(uintptr(fd), unix.F_DUPFD_CLOEXEC, number) })
	require.NoError(t, err)
	require.Equal(t, number, reused)
	defer unix.Close(reused)

	_, err = old.server.Write([]byte("stale"))
	require.ErrorIs(t, err, net.ErrClosed)
	require.ErrorIs(t, old.server.Close(), net.ErrClosed)
	_, err = unix.Write(reused, []byte("fresh"))
	require.NoError(t, err)
	got := make([]byte, 5)
	_, err = io.ReadFull(client, got)
	require.NoError(t, err)
	require.Equal(t, "fresh", string(got))
}

func TestGW17_APanicOnThePollerEndsOneConnection(t *testing.T) {
	s := singlePoller(t, nil)
	alice, bob := s.parked("alice"), s.parked("bob")
	s.live.explode.Store(true)
	alice.send(fixFrame(1))
	require.Equal(t, 4103, closeCode(t, alice))
	bob.send(fixFrame(1))
	bob.awaitAck(1)
	require.EqualValues(t, 1, testutil.ToFloat64(s.hub.metrics.panics))
}

func TestGW17_StopClosesPollersAndParkedConnections(t *testing.T) {
	client, server := tcpPair(t)
	late, lateServer := tcpPair(t)
	defer late.Close()
	defer lateServer.Close()
	epolls := func() (n int) {
		files, err := os.ReadDir("/proc/self/fd")
		require.NoError(t, err)
		for _, f := range files {
			if target, _ := os.Readlink("/proc/self/fd/" + f.Name()); strings.Contains(target, "eventpoll") {
				n++
			}
		}
		return n
	}
	before := epolls()
	cfg := DefaultSocketConfig()
	cfg.ConnectWithin = farAway
	hub, err := NewHub(cfg, prometheus.NewRegistry(), slog.New(slog.DiscardHandler))
	require.NoError(t, err)
	t.Cleanup(hub.Stop)
	require.Equal(t, before+len(hub.pollers), epolls())
	c := parkedClient{server: NewSockets(hub, SocketPorts{}, nil).adopt(server, nil, false).net.(*descriptor)}
	require.Eventually(t, c.isParked, edgetest.Patience, time.Millisecond)

	hub.Stop()
	require.Equal(t, before, epolls())
	_, _, err = readFrame(t, client)
	require.ErrorIs(t, err, io.EOF)
	require.False(t, hub.pollers.adopt(&Conn{}, lateServer))
	_, err = lateServer.Write([]byte{0})
	require.NoError(t, err, "a connection that cannot be watched stays usable")
}
