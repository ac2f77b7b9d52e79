package socket

import (
	"sync"
	"time"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/work/task"
)

// pulse is the node's one timing wheel for connections: pings, deadlines and
// ends of tokens. One goroutine serves all of them.
type pulse struct {
	every time.Duration
	lead  time.Duration // added to the hub's clock, it puts the even ticks on the grid of other periodic jobs
	mu    sync.Mutex
	wheel wheel
}

const wheelSlots = 512

func newPulse(every time.Duration) *pulse {
	return &pulse{every: every, lead: task.Phase(2 * every), wheel: newWheel(wheelSlots)}
}

// arm wakes c at or after the time at, instead of when it was to be woken.
// Times are those of Hub.clock.
func (p *pulse) arm(c *Conn, at time.Duration) {
	tick := int64((at + p.lead + p.every - 1) / p.every)
	p.mu.Lock()
	p.wheel.set(&c.spoke, tick)
	p.mu.Unlock()
}

func (p *pulse) disarm(c *Conn) {
	p.mu.Lock()
	p.wheel.clear(&c.spoke)
	p.mu.Unlock()
}

// run wakes connections until stop is closed.
func (p *pulse) run(clock func() time.Duration, stop <-chan struct{}) {
	timer := time.NewTimer(p.every)
	defer timer.Stop()
	var due []*Conn
	for {
		select {
		case <-stop:
			return
		case <-timer.C:
		}
		now := clock()
		p.mu.Lock()
		due = p.wheel.advance(int64((now+p.lead)/p.every), due[:0])
		period := p.every
		if !p.wheel.dueNext() {
			period *= 2 // skips an odd tick
		}
		p.mu.Unlock()
		timer.Reset(period - task.Phase(period))
		for i, c := range due {
			due[i] = nil
			c.wakeUp(now)
		}
		if cap(due) > 4096 {
			due = nil
		}
	}
}

// wakeUp is onPulse for a goroutine that serves others too: a panic ends only this
// connection.
func (c *Conn) wakeUp(now time.Duration) {
	defer func() {
		if v := recover(); v != nil {
			c.sockets.hub.panicked("pulse", v)
			if c.alive() {
				c.close(model.Internal, "")
			} else { // it was closed already, and that went wrong
				_ = c.net.Close()
			}
		}
	}()
	c.onPulse(now)
}
