package socket

import (
	"errors"
	"io"
	"net"
	"os"
	"sync"
	"syscall"
	"time"
)

// descriptor is a TCP socket that a poller watches. It replaces net.TCPConn, which would keep
// the socket registered with the runtime's poller as well.
//
// The connection has exactly one reader at any time, unless it is parked. The poller
// becomes the reader of a parked connection when input arrives. Close starts a new reader for one.
type descriptor struct {
	conn     *Conn
	shift    *shift    // owned by the reader; nil unless the reader also runs the poller
	deadline time.Time // for Write; owned by the writer

	// use is held shared during each system call, none of which blocks, and exclusively to
	// close fd. No call can therefore reach a reused descriptor number.
	use sync.RWMutex
	fd  int32 // -1 once closed

	mu                 sync.Mutex
	parked             bool
	readable, writable readiness
}

// readiness remembers an edge-triggered event until it is consumed. It is guarded by descriptor.mu.
type readiness struct {
	pending bool
	waiter  chan struct{} // nil unless a goroutine waits
}

func (r *readiness) signal() {
	if r.waiter == nil {
		r.pending = true
		return
	}
	close(r.waiter)
	r.waiter = nil
}

// await returns true once r has been signalled since the previous call, or false on timeout.
func (d *descriptor) await(r *readiness, timeout <-chan time.Time) bool {
	d.mu.Lock()
	if r.pending {
		r.pending = false
		d.mu.Unlock()
		return true
	}
	signalled := make(chan struct{})
	r.waiter = signalled
	d.mu.Unlock()
	select {
	case <-signalled:
		return true
	case <-timeout:
		d.mu.Lock()
		r.waiter = nil // it would swallow the next event
		d.mu.Unlock()
		return false
	}
}

// notify records epoll events. If it returns true, the caller must provide a reader.
func (d *descriptor) notify(events uint32) (unparked bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if events&writeEvents != 0 {
		d.writable.signal()
	}
	if events&readEvents == 0 {
		return false
	}
	if unparked, d.parked = d.parked, false; !unparked {
		d.readable.signal()
	}
	return unparked
}

// park gives up reading a drained socket. It fails if there has been an event meanwhile.
// After it succeeds, the caller must not touch the reader's state.
func (d *descriptor) park() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.parked, d.readable.pending = !d.readable.pending, false
	return d.parked
}

// onEvent serves a parked connection on the poller's goroutine, with a single read.
func (d *descriptor) onEvent(events uint32, s *shift) {
	if !d.notify(events) {
		return
	}
	in := &d.conn.in.reader
	done := d.readInto(in)
	// A short read drains a stream socket (epoll(7)), which saves the read that returns EAGAIN.
	s.drained = !done || in.to > 0 && in.to < readBuffer && events&readPastShort == 0
	d.shift = s
	d.conn.run()
}

// readInto is reader.readFrom; a closed descriptor is at the end of its input.
func (d *descriptor) readInto(in *reader) (done bool) {
	return d.Control(func(fd uintptr) { done = in.readFrom(fd) }) != nil || done
}

// awaitInput fills the empty reader, or parks the connection and returns errParked.
func (d *descriptor) awaitInput(in *reader) error {
	if s := d.shift; s != nil && s.drained {
		if d.shift = nil; d.park() {
			return errParked
		}
		d.shift = s
	}
	d.mayBlock() // a client that keeps sending must not keep the poller
	for !d.readInto(in) {
		if d.park() {
			return errParked
		}
	}
	if in.to == 0 {
		return io.EOF
	}
	return nil
}

func (d *descriptor) onPoller() bool { return d.shift != nil }

func (d *descriptor) mayBlock() {
	if s := d.shift; s != nil {
		d.shift = nil
		s.handOver()
	}
}

// Control calls f, which must not block, unless the descriptor is closed.
func (d *descriptor) Control(f func(fd uintptr)) error {
	d.use.RLock()
	defer d.use.RUnlock()
	if d.fd < 0 {
		return net.ErrClosed
	}
	f(uintptr(d.fd))
	return nil
}

// try makes one nonblocking read or write.
func (d *descriptor) try(call func(fd int, b []byte) (int, error), b []byte) (n int, err error) {
	if closed := d.Control(func(fd uintptr) { n, err = call(int(fd), b) }); closed != nil {
		return 0, closed
	}
	return max(n, 0), err
}

// Read waits for input. Only the reader calls it.
func (d *descriptor) Read(b []byte) (int, error) {
	d.mayBlock()
	for {
		switch n, err := d.try(syscall.Read, b); {
		case errors.Is(err, syscall.EAGAIN):
			d.await(&d.readable, nil)
		case errors.Is(err, syscall.EINTR):
		case n == 0 && err == nil:
			return 0, io.EOF
		default:
			return n, err
		}
	}
}

// SetWriteDeadline sets the deadline of later calls of Write, which must have one.
func (d *descriptor) SetWriteDeadline(t time.Time) error {
	d.deadline = t
	return nil
}

// Write writes all of b, or fails with os.ErrDeadlineExceeded. It may be called again after that.
func (d *descriptor) Write(b []byte) (written int, _ error) {
	for written < len(b) {
		n, err := d.try(syscall.Write, b[written:])
		written += n
		switch {
		case errors.Is(err, syscall.EAGAIN):
			if !d.await(&d.writable, time.After(time.Until(d.deadline))) {
				return written, os.ErrDeadlineExceeded
			}
		case err != nil && !errors.Is(err, syscall.EINTR):
			return written, err
		}
	}
	return written, nil
}

// Close closes the socket and wakes its reader and writer. A parked connection gets a reader,
// which ends it. Any goroutine may call Close, also repeatedly.
func (d *descriptor) Close() error {
	d.use.Lock()
	fd := d.fd
	d.fd = -1
	d.use.Unlock()
	if fd < 0 {
		return net.ErrClosed
	}
	err := syscall.Close(int(fd))
	if d.notify(syscall.EPOLLHUP) {
		go d.conn.run()
	}
	return err
}
