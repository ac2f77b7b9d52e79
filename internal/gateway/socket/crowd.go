package socket

import (
	"sync"
	"time"

	"github.com/kith-nearby/kith/presence"
)

// surge is the gain or loss of connections within a second that makes a node crowded, since the
// kernel may be refusing others. In ordinary churn, logins and closes cancel out.
const surge = 200

// Crowd records until when the servers have kept clients from connecting.
type Crowd struct {
	now func() time.Time // the clock of the actors

	mu         sync.Mutex
	own, until time.Time       // of this node, and of any
	millis     presence.Millis // until, by the clock of the actors
	second     time.Time       // when base was counted
	base, peak int64           // connections
}

// CrowdOf returns the Crowd of a hub.
func CrowdOf(h *Hub) *Crowd { return &h.crowd }

// note records that this node keeps a client away for d from now.
func (c *Crowd) note(d time.Duration) {
	c.NoteRemote(d)
	c.mu.Lock()
	defer c.mu.Unlock()
	if until := time.Now().Add(d); until.After(c.own) {
		c.own = until
	}
}

// NoteRemote records the same of another node.
func (c *Crowd) NoteRemote(d time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if until := time.Now().Add(d); until.After(c.until) {
		c.until, c.millis = until, presence.Millis(c.now().Add(d).UnixMilli())
	}
}

// Until returns the latest times that were noted of this node and of any.
func (c *Crowd) Until() (own, anywhere time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.own, c.until
}

// UntilFor is the latter plus an offset that spreads the sign-offs of those who never return:
// over a millisecond per connection that the node has had, and 20 s at most.
func (c *Crowd) UntilFor(user presence.UserID) presence.Millis {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.millis + presence.Millis(int64(user%1009)*min(c.peak, 20_000)/1009)
}

// count takes the number of connections after each change.
func (c *Crowd) count(open int64) {
	c.mu.Lock()
	if c.peak = max(c.peak, open); time.Since(c.second) >= time.Second {
		c.second, c.base = time.Now(), open
	}
	change := max(open-c.base, c.base-open)
	c.mu.Unlock()
	if change > surge {
		c.note(0)
	}
}
