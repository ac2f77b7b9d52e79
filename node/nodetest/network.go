package nodetest

import (
	"bytes"
	"context"
	"io"
	"net"
	"net/netip"
	"os"
	"sync"
	"syscall"
	"time"
)

const (
	backlog    = 1024     // connections that wait for Accept
	bufferSize = 64 << 10 // unread bytes at which Write blocks
)

// Network is a loopback interface in memory. Unlike real sockets, its connections let the
// clock of testing/synctest advance while they wait. The zero value is ready to use.
type Network struct {
	mu        sync.Mutex
	listeners map[netip.AddrPort]*listener
	ports     uint16 // assigned so far
}

// Listen is net.Listen for an IP:PORT. Port 0 selects a free one.
func (n *Network) Listen(address string) (net.Listener, error) {
	at, err := netip.ParseAddrPort(address)
	if err != nil {
		return nil, err
	}
	if at.Port() == 0 {
		at = n.spare()
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.listeners[at] != nil {
		return nil, syscall.EADDRINUSE
	}
	if n.listeners == nil {
		n.listeners = map[netip.AddrPort]*listener{}
	}
	n.listeners[at] = &listener{network: n, at: at, waiting: make(chan *conn, backlog)}
	return n.listeners[at], nil
}

// Dial is net.Dialer.DialContext.
func (n *Network) Dial(_ context.Context, _, address string) (net.Conn, error) {
	to, err := netip.ParseAddrPort(address)
	if err != nil {
		return nil, err
	}
	from, up, down := n.spare(), newStream(), newStream()
	n.mu.Lock()
	defer n.mu.Unlock()
	l := n.listeners[to]
	if l == nil || len(l.waiting) == backlog {
		return nil, syscall.ECONNREFUSED
	}
	l.waiting <- &conn{in: up, out: down, local: to, remote: from}
	return &conn{in: down, out: up, local: from, remote: to}, nil
}

func (n *Network) spare() netip.AddrPort {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.ports++
	return netip.AddrPortFrom(netip.AddrFrom4([4]byte{127, 0, 0, 1}), 1<<15|n.ports)
}

type listener struct {
	network *Network
	at      netip.AddrPort
	waiting chan *conn
}

func (l *listener) Addr() net.Addr { return net.TCPAddrFromAddrPort(l.at) }

func (l *listener) Accept() (net.Conn, error) {
	if c, ok := <-l.waiting; ok {
		return c, nil
	}
	return nil, net.ErrClosed
}

func (l *listener) Close() error {
	l.network.mu.Lock()
	defer l.network.mu.Unlock()
	if l.network.listeners[l.at] != l {
		return net.ErrClosed
	}
	delete(l.network.listeners, l.at)
	close(l.waiting)
	for c := range l.waiting {
		_ = c.Close()
	}
	return nil
}

// stream is one direction of a connection.
type stream struct {
	changed        *sync.Cond
	data           bytes.Buffer
	reader, writer streamEnd
}

type streamEnd struct {
	closed   bool
	deadline time.Time
}

func newStream() *stream { return &stream{changed: sync.NewCond(new(sync.Mutex))} }

// update calls f under the lock, and wakes all that wait.
func (s *stream) update(f func()) {
	s.changed.L.Lock()
	defer s.changed.L.Unlock()
	f()
	s.changed.Broadcast()
}

// await blocks inside update until ready holds, or the end is closed or has timed out.
func (s *stream) await(end *streamEnd, ready func() bool) error {
	for {
		switch {
		case end.closed:
			return net.ErrClosed
		case !end.deadline.IsZero() && time.Until(end.deadline) <= 0:
			return os.ErrDeadlineExceeded
		case ready():
			return nil
		case end.deadline.IsZero():
			s.changed.Wait()
		default:
			timer := time.AfterFunc(time.Until(end.deadline), func() { s.update(func() {}) })
			s.changed.Wait()
			timer.Stop()
		}
	}
}

type conn struct {
	in, out       *stream
	local, remote netip.AddrPort
}

func (c *conn) LocalAddr() net.Addr  { return net.TCPAddrFromAddrPort(c.local) }
func (c *conn) RemoteAddr() net.Addr { return net.TCPAddrFromAddrPort(c.remote) }

func (c *conn) Read(b []byte) (n int, err error) {
	s := c.in
	s.update(func() {
		if err = s.await(&s.reader, func() bool { return s.data.Len() > 0 || s.writer.closed }); err == nil {
			n, err = s.data.Read(b) // io.EOF if the writer has closed
		}
	})
	return n, err
}

func (c *conn) Write(b []byte) (n int, err error) {
	s := c.out
	s.update(func() {
		err = s.await(&s.writer, func() bool { return s.data.Len() < bufferSize || s.reader.closed })
		if err == nil && s.reader.closed {
			err = io.ErrClosedPipe
		} else if err == nil {
			n, err = s.data.Write(b)
		}
	})
	return n, err
}

func (c *conn) Close() error {
	c.in.update(func() { c.in.reader.closed = true })
	c.out.update(func() { c.out.writer.closed = true })
	return nil
}

func (c *conn) SetDeadline(t time.Time) error {
	_ = c.SetReadDeadline(t)
	return c.SetWriteDeadline(t)
}

func (c *conn) SetReadDeadline(t time.Time) error {
	c.in.update(func() { c.in.reader.deadline = t })
	return nil
}

func (c *conn) SetWriteDeadline(t time.Time) error {
	c.out.update(func() { c.out.writer.deadline = t })
	return nil
}
