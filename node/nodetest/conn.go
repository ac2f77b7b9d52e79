package nodetest

import (
	"bytes"
	"io"
	"net"
	"net/netip"
	"os"
	"sync"
	"time"
)

// bufferSize is the number of unread bytes at which Write blocks.
const bufferSize = 64 << 10

// stream is one direction of a connection.
type stream struct {
	changed        *sync.Cond
	data           bytes.Buffer
	reader, writer streamEnd
	stalled        bool // neither data nor the end arrives
}

type streamEnd struct {
	closed   bool
	deadline time.Time
}

func newStream() *stream { return &stream{changed: sync.NewCond(new(sync.Mutex))} }

func (s *stream) readable() bool { return !s.stalled && (s.data.Len() > 0 || s.writer.closed) }

// broken reports whether the writer can know that the reader has gone.
func (s *stream) broken() bool { return !s.stalled && s.reader.closed }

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

	// in guards the rest.
	userTimeout time.Duration
	giveUp      *time.Timer // runs during a stall
}

func (c *conn) LocalAddr() net.Addr  { return net.TCPAddrFromAddrPort(c.local) }
func (c *conn) RemoteAddr() net.Addr { return net.TCPAddrFromAddrPort(c.remote) }

func (c *conn) Read(b []byte) (n int, err error) {
	s := c.in
	s.update(func() {
		if err = s.await(&s.reader, s.readable); err == nil {
			n, err = s.data.Read(b) // io.EOF if the writer has closed
		}
	})
	return n, err
}

func (c *conn) Write(b []byte) (n int, err error) {
	s := c.out
	s.update(func() {
		err = s.await(&s.writer, func() bool { return s.data.Len() < bufferSize || s.broken() })
		if err == nil && s.broken() {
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

// stall holds back both directions, as lost packets do, or lets them continue.
func (c *conn) stall(on bool) {
	c.in.update(func() {
		switch {
		case on && !c.in.stalled && c.userTimeout > 0:
			c.giveUp = time.AfterFunc(c.userTimeout, func() { _ = c.Close() })
		case !on && c.giveUp != nil:
			c.giveUp.Stop()
		}
		c.in.stalled = on
	})
	c.out.update(func() { c.out.stalled = on })
}

// SetUserTimeout closes this end once a stall has lasted so long, as Linux does for a
// connection with TCP_USER_TIMEOUT and keepalive probes.
func (c *conn) SetUserTimeout(d time.Duration) { c.in.update(func() { c.userTimeout = d }) }

// reset ends both directions, and discards what has not been read.
func (c *conn) reset() {
	for _, s := range []*stream{c.in, c.out} {
		s.update(func() {
			s.data.Reset()
			s.stalled, s.reader.closed, s.writer.closed = false, true, true
		})
	}
}

// ended reports whether both ends are closed.
func (c *conn) ended() (ended bool) {
	c.out.update(func() { ended = c.out.writer.closed && c.out.reader.closed })
	return ended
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
