package socket

import (
	"slices"
	"sync"
	"time"
)

// A round of acknowledgements is written in at most ackSteps steps, ackStep apart, of at
// least ackBurst connections.
const (
	ackStep  = time.Millisecond
	ackSteps = 25
	ackBurst = 8
)

// ackPacer spreads the acknowledgements of a group commit over time. Written at once,
// hundreds of them would delay the positions behind them. An acknowledgement that waits
// here also leaves with any earlier write to its connection.
type ackPacer struct {
	woken chan struct{}

	mu    sync.Mutex
	conns []*Conn // each at most once: see Conn.ackPaced
}

// add schedules a flush of c. The caller holds c.mu.
func (a *ackPacer) add(c *Conn) {
	if c.flushing || c.ackPaced {
		return
	}
	c.ackPaced = true
	a.mu.Lock()
	a.conns = append(a.conns, c)
	a.mu.Unlock()
	select {
	case a.woken <- struct{}{}:
	default:
	}
}

func (a *ackPacer) run(done <-chan struct{}) {
	var round []*Conn
	for {
		select {
		case <-a.woken:
		case <-done:
			return
		}
		a.mu.Lock()
		round, a.conns = a.conns, round[:0]
		a.mu.Unlock()
		due := time.Now()
		for step := range slices.Chunk(round, max(ackBurst, len(round)/ackSteps+1)) {
			for _, c := range step {
				c.flushAck()
			}
			due = due.Add(ackStep)
			time.Sleep(time.Until(due))
		}
		clear(round)
	}
}

func (c *Conn) flushAck() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.ackPaced = false
	if c.pending != nil {
		c.wake()
	}
}
