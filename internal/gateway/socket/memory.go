package socket

import (
	"net"
	"net/http"
)

// MemoryNetwork is the network of a MemoryConn's local address. Limits on open files do not count such connections.
const MemoryNetwork = "memory"

// MemoryConn is a connection without a descriptor, whose transport does the work of a poller.
// It lets bench/node connect more clients than a process can open files, and like plain TCP
// without a goroutine for each. Its Write must not wait for the client.
type MemoryConn interface {
	net.Conn
	// Park returns false if Read would not wait. Otherwise the transport calls resume once that
	// is so. If its goroutine serves other connections too, it passes a function that makes
	// another goroutine take them over.
	Park(resume func(handOver func())) bool
}

func inMemory(r *http.Request) bool {
	local, ok := r.Context().Value(http.LocalAddrContextKey).(net.Addr)
	return ok && local.Network() == MemoryNetwork
}

// memoryStream is the polledStream of a MemoryConn.
type memoryStream struct {
	MemoryConn
	resume   func(handOver func())
	handOver func() // owned by the reader; nil unless it is the transport's goroutine
}

func (c *Conn) useMemory(nc MemoryConn) {
	m := &memoryStream{MemoryConn: nc}
	m.resume = func(handOver func()) {
		m.handOver = handOver
		c.run()
	}
	c.net, c.polled = m, m
}

func (m *memoryStream) awaitInput(in *reader) (err error) {
	handOver := m.handOver
	if m.handOver = nil; m.Park(m.resume) {
		return errParked
	}
	m.handOver, in.buf = handOver, readBuffers.Get().(*[readBuffer]byte)[:]
	in.to, err = m.MemoryConn.Read(in.buf)
	return err
}

func (m *memoryStream) onPoller() bool { return m.handOver != nil }

func (m *memoryStream) mayBlock() {
	if handOver := m.handOver; handOver != nil {
		m.handOver = nil
		handOver()
	}
}

// Read waits for input. Only the reader calls it.
func (m *memoryStream) Read(b []byte) (int, error) {
	m.mayBlock()
	return m.MemoryConn.Read(b)
}
