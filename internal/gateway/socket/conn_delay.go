package socket

import (
	"time"

	"github.com/kith-nearby/kith/internal/model"
)

// Of a client's ack_delay_ms, up to commitShare is spent on a longer group commit, and the rest on
// waiting for a frame to share a packet with. commitMargin is left for the commit and the ackPacer.
const (
	commitShare  = time.Second
	commitMargin = 100 * time.Millisecond
)

// commitDelay returns the CommitDelay for a single, current fix that is about to be reported.
// The caller holds c.mu.
func (c *Conn) commitDelay() uint16 {
	first, busy := c.out.acks.reported == 0, c.out.acks.waiting() > 0
	if first || busy || c.out.ownSOS || c.out.ackDelay <= commitMargin {
		return 0
	}
	c.out.delayed = true
	return uint16((min(c.out.ackDelay, commitShare) - commitMargin).Milliseconds())
}

// endDelay has a delayed fix committed. The caller holds c.mu.
func (c *Conn) endDelay() {
	if c.out.delayed {
		c.out.delayed = false
		c.sockets.ports.Live.Hurry()
	}
}

// noteAlert tracks the SOS calls that the client is told of. The caller holds c.mu.
func (c *Conn) noteAlert(a *model.Alert) {
	if a.Kind != model.SOSAlert {
		return
	}
	if c.out.hadSOS = true; a.User == c.public {
		c.out.ownSOS = a.On
		c.endDelay()
	}
}

// admitMessage reports whether the connection still takes messages. Any message ends a delay,
// so a client that waits for an acknowledgement can ask for it with a pong.
func (c *Conn) admitMessage() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.endDelay()
	return c.phase < closing
}
