package socket

import (
	"errors"
	"io"
	"net"
	"runtime"
	"syscall"
	"time"

	"github.com/kith-nearby/kith/internal/sys/rawio"
)

// stream is the part of net.Conn that a connection needs.
type stream interface {
	io.ReadWriteCloser
	SetWriteDeadline(t time.Time) error
}

// controller gives access to a descriptor, as syscall.RawConn does.
type controller interface {
	Control(f func(fd uintptr)) error
}

// polledStream is a stream whose connection needs no goroutine while it is idle. Only the
// reading goroutine calls these methods.
type polledStream interface {
	awaitInput(in *reader) error
	onPoller() bool
	mayBlock()
}

// errParked tells the reading goroutine that a poller now waits for the connection's input.
var errParked = errors.New("the connection is parked")

// onPoller reports whether the reading goroutine also serves other connections.
func (c *Conn) onPoller() bool { return c.polled != nil && c.polled.onPoller() }

// mayBlock must be called by the reading goroutine before it waits for anything but a mutex.
// If it runs a poller, another goroutine takes that over, and runs first. Otherwise the poller
// would wait for a processor after each login or close, and in a wave of those read almost nothing.
func (c *Conn) mayBlock() {
	if c.onPoller() {
		c.polled.mayBlock()
		runtime.Gosched()
	}
}

// useDescriptor lets a plain TCP connection read and write on its descriptor. net.Conn
// can neither wait for input without a buffer nor try a write without waiting.
func (c *Conn) useDescriptor() {
	if memory, ok := c.net.(MemoryConn); ok {
		c.useMemory(memory)
	} else if tcp, ok := c.net.(*net.TCPConn); ok && rawio.Supported && !c.sockets.hub.pollers.adopt(c, tcp) {
		if raw, err := tcp.SyscallConn(); err == nil {
			c.raw, c.in.onReadable = raw, c.in.readFrom
		}
	}
}

// direct reports whether the connection can be read and written without waiting.
func (c *Conn) direct() bool { return c.raw != nil || c.polled != nil }

// awaitInput is reader.wait with one system call less.
func (c *Conn) awaitInput() error {
	r := &c.in.reader
	if !c.direct() || r.to > r.from {
		return r.wait(c.net)
	}
	r.putBuf()
	if c.polled != nil {
		return c.polled.awaitInput(r)
	}
	if err := c.raw.(syscall.RawConn).Read(r.onReadable); err != nil || r.to > 0 {
		return err
	}
	return io.EOF
}

// readFrom keeps a buffer only if there was input. It returns false to wait for some.
func (r *reader) readFrom(fd uintptr) (done bool) {
	buf := readBuffers.Get().(*[readBuffer]byte)
	n, err := rawio.Receive(fd, buf[:])
	if n > 0 {
		r.buf, r.to = buf[:], n
		return true
	}
	readBuffers.Put(buf)
	return !errors.Is(err, syscall.EAGAIN)
}

// writeBatch writes what the kernel takes at once, and leaves the rest, and all errors,
// to the blocking path.
func (c *Conn) writeBatch(f *batch) bool {
	f.sent = 0
	if c.raw != nil {
		if f.onWritable == nil {
			f.onWritable = f.sendTo
		}
		_ = c.raw.Control(f.onWritable)
	} else if c.polled != nil { // a MemoryConn
		f.sent, _ = c.net.Write(f.buf)
	}
	c.traffic.written.Add(int64(f.sent))
	c.sockets.hub.metrics.bytesOut.Add(float64(f.sent))
	if f.sent == len(f.buf) {
		return true
	}
	f.mayBlock()
	return c.write(f.buf[f.sent:])
}

func (f *batch) sendTo(fd uintptr) {
	for f.sent < len(f.buf) {
		n := rawio.Send(fd, f.buf[f.sent:min(len(f.buf), f.sent+writeChunk)])
		if n <= 0 {
			return
		}
		f.sent += n
	}
}
