// Package rawio reads and writes nonblocking sockets without the Go scheduler's bookkeeping.
//
// An ordinary system call wakes the runtime's monitor thread, which then polls every 20 µs
// until the process is idle again. On a node that wakes thousands of times a second for
// little work, that costs more than the calls themselves. These calls never block, so the
// scheduler need not know of them.
package rawio

import (
	"errors"
	"io"
	"net"
	"os"
	"sync"
	"syscall"
)

// Wrap returns c with raw reads and writes, or c itself if it is not plain TCP. Like any
// net.Conn, the result is safe for concurrent use.
func Wrap(c net.Conn) net.Conn {
	tcp, ok := c.(*net.TCPConn)
	if !ok || !Supported {
		return c
	}
	raw, err := tcp.SyscallConn()
	if err != nil {
		return c
	}
	w := &conn{Conn: c, raw: raw}
	w.in.try, w.out.try = w.in.receive, w.out.send
	return w
}

type conn struct {
	net.Conn
	raw     syscall.RawConn
	in, out call
}

// NetConn returns the wrapped connection, for setting socket options.
func (c *conn) NetConn() net.Conn { return c.Conn }

// call holds the arguments and results of try, which is bound once to avoid an allocation per call.
type call struct {
	mu  sync.Mutex // held for a whole Read or Write, which a deadline or Close ends
	try func(fd uintptr) (done bool)
	b   []byte
	n   int
	err error
}

func (c *call) receive(fd uintptr) bool {
	c.n, c.err = Receive(fd, c.b)
	return !errors.Is(c.err, syscall.EAGAIN)
}

func (c *call) send(fd uintptr) bool {
	c.n = Send(fd, c.b)
	return true
}

func (c *conn) Read(b []byte) (int, error) {
	if len(b) == 0 {
		return 0, nil
	}
	c.in.mu.Lock()
	defer c.in.mu.Unlock()
	c.in.b = b
	err := c.raw.Read(c.in.try)
	c.in.b = nil
	switch {
	case err != nil:
		return 0, err
	case c.in.err != nil:
		return 0, &net.OpError{Op: "read", Net: "tcp", Source: c.LocalAddr(), Addr: c.RemoteAddr(), Err: os.NewSyscallError("read", c.in.err)}
	case c.in.n == 0:
		return 0, io.EOF
	}
	return c.in.n, nil
}

// TryWrite returns how many bytes of b the kernel took at once. It is 0 after an error, during
// another write, and for a connection that Wrap has not wrapped.
func TryWrite(to net.Conn, b []byte) int {
	c, ok := to.(*conn)
	if !ok || !c.out.mu.TryLock() {
		return 0
	}
	defer c.out.mu.Unlock()
	return c.tryWrite(b)
}

func (c *conn) tryWrite(b []byte) int {
	if len(b) == 0 {
		return 0
	}
	c.out.b, c.out.n = b, 0
	_ = c.raw.Write(c.out.try)
	c.out.b = nil
	return c.out.n
}

// Write leaves what the kernel does not take at once, and all errors, to the ordinary path.
func (c *conn) Write(b []byte) (int, error) {
	c.out.mu.Lock()
	defer c.out.mu.Unlock()
	sent := c.tryWrite(b)
	if sent == len(b) {
		return sent, nil
	}
	n, err := c.Conn.Write(b[sent:])
	return sent + n, err
}
