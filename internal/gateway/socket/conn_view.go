package socket

import (
	"github.com/kith-nearby/kith/internal/wire"
)

// viewing says which views a client receives. The gateway filters them, so that nothing an
// actor sends to friends depends on it.
type viewing uint8

const (
	background    viewing = 1 << iota
	awaitsFriends         // the client has missed changes, so only a full view is of use
	awaitsFar             // likewise for the far list
	wantsFar              // by the client's last `far` message
)

// admits reports whether a change is sent, of the view that the flag awaits stands for.
func (v *viewing) admits(awaits viewing, full bool) bool {
	if *v&background != 0 {
		return false
	}
	if full {
		*v &^= awaits
	}
	return *v&awaits == 0
}

func (c *Conn) takeView(f *wire.Frame) {
	live := c.sockets.ports.Live
	if !f.On {
		c.enterBackground()
		c.ok(f)
		live.SetView(c.user, c.id, false)
		return
	}
	c.ok(f) // before the state
	was := c.enterForeground()
	live.SetView(c.user, c.id, true)
	if was&(awaitsFar|wantsFar) != 0 {
		c.sockets.ports.Far.Watch(c.user, c.id, was&wantsFar != 0)
	}
}

// enterBackground stops the views, and drops what waits of them.
func (c *Conn) enterBackground() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.out.viewing |= background | awaitsFriends; c.out.viewing&wantsFar != 0 {
		c.out.viewing |= awaitsFar
	}
	p := c.out.pending
	if p == nil {
		return
	}
	if p.far != nil {
		c.out.viewing |= awaitsFar
	}
	if p.strangers != nil {
		c.tellStrangers(p.strangers)
	}
	p.view.reset()
	p.far, p.strangers, p.rooms.moves = nil, nil, nil
}

// enterForeground resumes the views, and queues the full list of strangers.
func (c *Conn) enterForeground() (was viewing) {
	c.mu.Lock()
	defer c.mu.Unlock()
	was = c.out.viewing
	c.out.viewing &^= background
	if l := c.out.lookout; l != nil && c.phase == open && (c.out.pending == nil || c.out.pending.strangers == nil) {
		c.tellStrangers(l.known)
	}
	if c.out.lookout != nil {
		c.out.lookout.known = nil
	}
	return was
}

// wantFar records a `far` message, and reports whether it takes effect now.
func (c *Conn) wantFar(on bool) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.out.viewing &^= wantsFar; on {
		c.out.viewing |= wantsFar
	}
	return c.out.viewing&background == 0
}
