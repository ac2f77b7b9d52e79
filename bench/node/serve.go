//go:build linux

package main

import (
	"io"
	"net"
	"os"
	"sync"
	"time"

	"github.com/kith-nearby/kith/cmd/command"
	"github.com/kith-nearby/kith/internal/gateway/socket"
	"github.com/kith-nearby/kith/node"
	"github.com/kith-nearby/kith/node/config"
)

// serve is kith serve, except that the public port also accepts the connections of the pipe at descriptor 3.
func serve() {
	command.Main(node.Options{Listen: func(addr string) (net.Listener, error) {
		tcp, err := (&net.ListenConfig{KeepAlive: -1}).Listen(background, "tcp", addr)
		if err != nil || addr != os.Getenv("KITH_NODE_LISTEN") {
			return tcp, err
		}
		l := &listener{
			Listener: tcp, pipe: newPipe(must(net.FileConn(os.NewFile(3, "pipe")))),
			accepted: make(chan net.Conn, maxBacklog), closed: make(chan struct{}), conns: map[uint32]*memoryConn{},
		}
		if os.Getenv("KITH_CLUSTER_SECRET") != "" {
			l.tick = config.Default().Cluster.Tick
		}
		go l.acceptTCP()
		go l.poll()
		return l, nil
	}}, nil)
}

type listener struct {
	net.Listener
	pipe     *pipe
	tick     time.Duration // as in a cluster node's pollers; 0 = none
	accepted chan net.Conn
	closed   chan struct{}
	conns    map[uint32]*memoryConn // of poll; a client closes each of its connections
}

func (l *listener) acceptTCP() {
	defer close(l.closed)
	for conn, err := l.Listener.Accept(); err == nil; conn, err = l.Listener.Accept() {
		l.accepted <- conn
	}
}

func (l *listener) Accept() (net.Conn, error) {
	select {
	case conn := <-l.accepted:
		return conn, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

// poll does the work of the gateway's poller, until another goroutine takes over.
func (l *listener) poll() {
	over := false
	handOver := func() {
		over = true
		go l.poll()
	}
	for next := time.Now(); !over; {
		if l.tick > 0 && l.pipe.in.Buffered() == 0 {
			time.Sleep(time.Until(next))
			next = time.Now().Truncate(l.tick).Add(l.tick)
		}
		id, data, err := l.pipe.receive()
		if err != nil {
			os.Exit(1) // the benchmark has ended
		}
		c := l.conns[id]
		if c == nil {
			c = &memoryConn{pipe: l.pipe, id: id}
			l.conns[id] = c
			l.accepted <- c // the crowd keeps to the backlog
		}
		if len(data) == 0 {
			delete(l.conns, id)
		}
		if resume := c.feed(data); resume != nil {
			resume(handOver)
		}
	}
}

// memoryConn is the node's end of a connection in the pipe. Of deadlines it keeps only a read
// deadline in the past, with which net/http ends a read.
type memoryConn struct {
	pipe *pipe
	id   uint32

	mu                     sync.Mutex
	ended, closed, expired bool
	input                  []byte
	resume                 func(handOver func()) // nil unless it is parked
	changed                chan struct{}         // nil unless Read waits
}

var _ socket.MemoryConn = (*memoryConn)(nil)

// feed adds input, or ends it if there is none. The caller must run resume, if there is one.
func (c *memoryConn) feed(data []byte) (resume func(func())) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.input, c.ended = append(c.input, data...), c.ended || len(data) == 0
	c.wake()
	resume, c.resume = c.resume, nil
	return resume
}

func (c *memoryConn) wake() {
	if c.changed != nil {
		close(c.changed)
		c.changed = nil
	}
}

func (c *memoryConn) Park(resume func(func())) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.input) > 0 || c.ended {
		return false
	}
	c.resume = resume
	return true
}

func (c *memoryConn) Read(b []byte) (int, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for len(c.input) == 0 {
		if c.ended {
			return 0, io.EOF
		} else if c.expired {
			return 0, os.ErrDeadlineExceeded
		}
		changed := make(chan struct{})
		c.changed = changed
		c.mu.Unlock()
		<-changed
		c.mu.Lock()
	}
	n := copy(b, c.input)
	if c.input = c.input[n:]; len(c.input) == 0 {
		c.input = nil
	}
	return n, nil
}

func (c *memoryConn) Write(b []byte) (int, error) {
	c.mu.Lock()
	closed := c.closed
	c.mu.Unlock()
	if closed {
		return 0, net.ErrClosed
	}
	if len(b) > 0 {
		c.pipe.send(c.id, b)
	}
	return len(b), nil
}

func (c *memoryConn) Close() error {
	c.mu.Lock()
	closed := c.closed
	c.closed = true
	c.mu.Unlock()
	if !closed {
		c.pipe.send(c.id, nil)
	}
	if resume := c.feed(nil); resume != nil {
		go resume(nil)
	}
	return nil
}

func (c *memoryConn) SetReadDeadline(t time.Time) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.expired = !t.IsZero() && time.Until(t) <= 0; c.expired {
		c.wake()
	}
	return nil
}

func (c *memoryConn) SetDeadline(t time.Time) error  { return c.SetReadDeadline(t) }
func (*memoryConn) SetWriteDeadline(time.Time) error { return nil }
func (*memoryConn) LocalAddr() net.Addr              { return &net.UnixAddr{Net: socket.MemoryNetwork} }

func (*memoryConn) RemoteAddr() net.Addr { return &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)} }
