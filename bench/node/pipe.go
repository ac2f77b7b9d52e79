//go:build linux

package main

import (
	"bufio"
	"encoding/binary"
	"io"
	"net"
	"sync"
)

// A pipe carries all connections to one node over a Unix socket. A packet is a connection's
// number, a length, and that many bytes. The first packet of a number opens the connection,
// and an empty one closes it.
type pipe struct {
	conn net.Conn
	in   *bufio.Reader // of the one reader
	data []byte        // likewise

	mu          sync.Mutex
	writing     bool
	queue, sent []byte
	later       bool // another goroutine writes
}

func newPipe(conn net.Conn) *pipe { return &pipe{conn: conn, in: bufio.NewReaderSize(conn, 256<<10)} }

// send makes a system call for each packet, as a socket would. Packets that arrive during that
// call share the next one.
func (p *pipe) send(id uint32, data []byte) {
	p.mu.Lock()
	p.queue = binary.LittleEndian.AppendUint64(p.queue, uint64(id)<<32|uint64(len(data)))
	p.queue = append(p.queue, data...)
	first := !p.writing
	p.writing = true
	p.mu.Unlock()
	if first && p.later {
		go p.flush()
	} else if first {
		p.flush()
	}
}

func (p *pipe) flush() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for len(p.queue) > 0 {
		p.sent, p.queue = p.queue, p.sent[:0]
		p.mu.Unlock()
		_, _ = p.conn.Write(p.sent) // the reader notices the end
		p.mu.Lock()
	}
	p.writing = false
}

// receive returns the next packet, which is valid until the next call.
func (p *pipe) receive() (id uint32, data []byte, err error) {
	b, err := p.in.Peek(8)
	if err != nil {
		return 0, nil, err
	}
	header := binary.LittleEndian.Uint64(b)
	_, _ = p.in.Discard(8)
	p.data = append(p.data[:0], make([]byte, uint32(header))...)
	_, err = io.ReadFull(p.in, p.data)
	return uint32(header >> 32), p.data, err
}
