//go:build linux

package main

import (
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/kith-nearby/kith/bench/internal/population"
)

// crowd is all phones and their load balancer. One lock guards it, and no phone has a goroutine.
type crowd struct {
	*options

	mu        sync.Mutex
	phones    []phone
	serving   []*server
	lines     map[uint32]*line
	dialed    uint32
	awaiting  int // phones that are in a session, and have yet to log in
	returning int // those of them that have lost a connection
	ended     bool
	tally
}

// tally is what the phones have seen during one phase.
type tally struct {
	latencies                    []time.Duration // from a fix to a friend
	fixes, logins, failed, views int             // failed counts connections that were refused or cut off
	falseGones, wrongViews       int
	errors                       int
}

// line is one WebSocket.
type line struct {
	phone    *phone
	id       uint32
	server   *server
	tcp      net.Conn // nil = it is in the server's pipe
	upgraded bool
	input    []byte // an incomplete frame
}

func (c *crowd) locked(do func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	do()
}

func (c *crowd) after(d time.Duration, do func()) { time.AfterFunc(d, func() { c.locked(do) }) }

func (c *crowd) servers() (all []*server) {
	c.locked(func() { all = slices.Clone(c.serving) })
	return all
}

func (c *crowd) take() (t tally) {
	c.locked(func() { t, c.tally = c.tally, tally{} })
	slices.Sort(t.latencies)
	return t
}

// tick gives each phone a turn in every interval, evenly spread.
func (c *crowd) tick(ctx context.Context) {
	for n, start := 0, time.Now(); ctx.Err() == nil; n++ {
		due := start.Add(time.Duration(float64(population.Interval) * float64(n) / float64(c.users)))
		time.Sleep(time.Until(due))
		user, _ := c.people.Sender(n)
		c.locked(func() { c.phones[user].tick(due) })
	}
}

func (c *crowd) add(s *server) {
	c.locked(func() { c.serving = append(c.serving, s) })
	go func() {
		for id, data, err := s.pipe.receive(); err == nil; id, data, err = s.pipe.receive() {
			c.receive(id, data)
		}
		c.remove(s)
		c.drop(s)
	}()
}

// remove takes a node out of the load balancer.
func (c *crowd) remove(s *server) {
	c.locked(func() { c.serving = slices.DeleteFunc(c.serving, func(other *server) bool { return other == s }) })
}

// drop cuts all connections to a node.
func (c *crowd) drop(s *server) {
	var ids []uint32
	c.locked(func() {
		for id, l := range c.lines {
			if l.server == s {
				ids = append(ids, id)
			}
		}
	})
	for _, id := range ids {
		c.receive(id, nil)
	}
}

const upgrade = "GET /v1/ws HTTP/1.1\r\nHost: kith\r\nConnection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\n" +
	"Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\nSec-WebSocket-Protocol: kith.v1.json\r\n\r\n"

const maxBacklog = 65535

func (c *crowd) dial(p *phone) {
	if c.ended || len(c.serving) == 0 {
		return
	}
	c.dialed++
	l := &line{phone: p, id: c.dialed, server: c.serving[int(c.dialed)%len(c.serving)]}
	if l.server.opening >= c.backlog {
		p.lost()
		return
	}
	if c.tcp {
		conn, err := (&net.Dialer{KeepAlive: -1}).Dial("tcp", l.server.public)
		if err != nil {
			p.lost()
			return
		}
		l.tcp = conn
		go func() {
			for b, n := make([]byte, 1024), 1; n > 0; {
				n, _ = conn.Read(b)
				c.receive(l.id, b[:n])
			}
		}()
	}
	c.lines[l.id], p.line = l, l
	l.server.opening++
	l.write([]byte(upgrade))
}

func (l *line) write(b []byte) {
	if l.tcp != nil {
		_, _ = l.tcp.Write(b) // the reader notices the end
	} else {
		l.server.pipe.send(l.id, b)
	}
}

// send writes a text frame, with a mask of zeros.
func (l *line) send(format string, args ...any) {
	b := fmt.Appendf(append(make([]byte, 0, 256), 0x81, 0x80|126, 0, 0, 0, 0, 0, 0), format, args...)
	if n := len(b) - 8; n < 126 {
		b = b[2:]
		b[0], b[1] = 0x81, 0x80|byte(n)
	} else {
		binary.BigEndian.PutUint16(b[2:], uint16(n))
	}
	l.write(b)
}

func (c *crowd) hangUp(l *line) {
	if delete(c.lines, l.id); !l.upgraded {
		l.server.opening--
	}
	if l.phone.line = nil; l.tcp != nil {
		_ = l.tcp.Close()
	} else {
		l.server.pipe.send(l.id, nil)
	}
}

// receive takes bytes from a node. None mean the end of the connection.
func (c *crowd) receive(id uint32, data []byte) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if l := c.lines[id]; l != nil && (len(data) == 0 || !l.parse(data)) {
		c.hangUp(l)
		l.phone.lost()
	}
}

// parse returns false if the node has refused or closed the connection.
func (l *line) parse(b []byte) bool {
	if l.input != nil {
		b, l.input = append(l.input, b...), nil
	}
	if head, rest, whole := bytes.Cut(b, []byte("\r\n\r\n")); !l.upgraded && whole {
		if l.upgraded = bytes.HasPrefix(head, []byte("HTTP/1.1 101")); !l.upgraded {
			return false
		}
		b = rest
		l.server.opening--
		l.phone.connect()
	}
	for l.upgraded && len(b) >= 4 {
		start, size := 2, int(b[1])
		if size == 126 { // no frame of this population needs a longer length
			start, size = 4, int(binary.BigEndian.Uint16(b[2:]))
		}
		if b[0] != 0x81 {
			return false
		} else if len(b) < start+size {
			break
		}
		l.phone.receive(b[start : start+size])
		b = b[start+size:]
	}
	if len(b) > 0 {
		l.input = bytes.Clone(b)
	}
	return true
}
