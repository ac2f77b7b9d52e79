package socket

import (
	"slices"
	"sync"
	"time"
)

// A round of acknowledgements is spread over at most ackSpread, in steps of at least ackStep,
// at no less than ackBurst connections per ackStep.
const (
	ackSpread = 25 * time.Millisecond
	ackStep   = time.Millisecond
	ackBurst  = 8
)

// ackPacer spreads the acknowledgements of a group commit over time. Written at once,
// hundreds of them would delay the positions behind them. An acknowledgement that waits
// here also leaves with any earlier write to its connection.
type ackPacer struct {
	woken chan struct{}
	step  time.Duration

	mu    sync.Mutex
	conns []*Conn // each at most once: see output.ackPaced
}

// add schedules a flush of c. The caller holds c.mu.
func (a *ackPacer) add(c *Conn) {
	if c.out.flushing || c.out.ackPaced {
		return
	}
	c.out.ackPaced = true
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
	var due time.Time // of the next step
	for {
		select {
		case <-a.woken:
		case <-done:
			return
		}
		a.mu.Lock()
		round, a.conns = a.conns, round[:0]
		a.mu.Unlock()
		if now := time.Now(); due.Before(now) {
			due = now
		}
		size := max(ackBurst*int(a.step/ackStep), len(round)/max(int(ackSpread/a.step), 1)+1)
		for step := range slices.Chunk(round, size) {
			time.Sleep(time.Until(due))
			for _, c := range step {
				c.flushAck()
			}
			due = due.Add(a.step)
		}
		clear(round)
	}
}

// acknowledgeSoon is acknowledge, except that the ack may wait for the next write if the client
// allows it. Only one waits, so a client that sends faster is not slowed down. The caller holds c.mu.
func (c *Conn) acknowledgeSoon(seq uint64) {
	if c.out.ackDelay <= commitShare || c.due.ackBy != 0 || c.phase != open {
		c.acknowledge(seq)
		return
	}
	hub := c.sockets.hub
	c.due.ackBy = hub.clock() + c.out.ackDelay - commitShare
	hub.pulse.arm(c, c.next())
}

func (c *Conn) flushAck() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.out.ackPaced = false
	if c.out.pending != nil {
		c.wake()
	}
}
