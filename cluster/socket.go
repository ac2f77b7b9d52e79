package cluster

import (
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kith-nearby/kith/internal/sys/rawio"
)

// socket is the connection beneath TLS. For a direct stream it collects TLS records until flush,
// because a tls.Conn cannot resume a write that would have blocked. For the handshake and for
// other protocols it passes everything through.
type socket struct {
	net.Conn
	silence time.Duration // how long Read waits; 0 = this is not a direct stream

	// These belong to the reader.
	behind bool      // the last Read filled its buffer, so the kernel may have more
	fresh  bool      // see caughtUp
	heard  time.Time // when the last Read began, so about when the one before it had data

	waiting atomic.Int64 // since when a Read waits, as an offset from opened; 0 = none does
	opened  time.Time

	mu  sync.Mutex // TLS also writes from within Read, to send an alert
	out []byte     // at most one frame and an alert
}

func newSocket(tcp net.Conn) *socket { return &socket{Conn: rawio.Wrap(tcp), opened: time.Now()} }

// Read starts the deadline anew, so the time that the reader spends delivering does not count as silence.
func (s *socket) Read(b []byte) (int, error) {
	if s.silence == 0 {
		return s.Conn.Read(b)
	}
	s.heard = time.Now()
	_ = s.SetReadDeadline(s.heard.Add(s.silence)) // after Close, Read fails too
	s.waiting.Store(int64(max(s.heard.Sub(s.opened), 1)))
	n, err := s.Conn.Read(b)
	s.waiting.Store(0)
	s.fresh, s.behind = !s.behind, n == len(b)
	return n, err
}

// silentFor is how long the present Read has waited. Any goroutine may call it.
func (s *socket) silentFor() time.Duration {
	since := time.Duration(s.waiting.Load())
	if since == 0 {
		return 0
	}
	return time.Since(s.opened) - since
}

// caughtUp is true once after each Read, unless the Read before that one left data in the kernel.
func (s *socket) caughtUp() (fresh bool) {
	fresh, s.fresh = s.fresh, false
	return fresh
}

func (s *socket) Write(b []byte) (int, error) {
	if s.silence == 0 {
		return s.Conn.Write(b)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.out = append(s.out, b...)
	return len(b), nil
}

// flush writes what has been collected.
func (s *socket) flush() error {
	n, err := s.Conn.Write(s.collected())
	s.discard(n)
	return err
}

// tryFlush writes what the kernel takes at once, and reports whether that was all.
func (s *socket) tryFlush() bool { return s.discard(rawio.TryWrite(s.Conn, s.collected())) == 0 }

func (s *socket) collected() []byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.out
}

func (s *socket) discard(n int) (left int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.out = s.out[:copy(s.out, s.out[n:])]
	return len(s.out)
}
