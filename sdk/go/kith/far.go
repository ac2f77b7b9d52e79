package kith

import (
	"context"
	"errors"
	"maps"
)

// FarFriend is a friend who is not in View: beyond the radius, not clearly within it (see
// Accuracy), or Offline. Entered is never set.
type FarFriend struct {
	Friend
	ErrorM float64 `json:"error_m"` // upper bound of the distance to the position last shared, metres; covers Accuracy
}

// Offline reports whether f is a last known position, from the time TS. Such items exist only
// on servers with presence.last_known, and may be within the radius.
func (f FarFriend) Offline() bool { return f.State == "offline" }

// Far is a change of the list of far friends.
type Far struct {
	Full bool        `json:"full"` // replaces the list
	Far  []FarFriend `json:"far"`
	Gone []Gone      `json:"gone"` // the reason "near" means that the friend is now in View
}

// WatchFar starts or stops watching friends beyond the radius, on this connection and later
// ones. Without a connection it returns nil at once. A server without presence.far answers
// with the code "unavailable"; see Connected.Far.
func (c *Client) WatchFar(ctx context.Context, on bool) error {
	c.mu.Lock()
	if c.watchesFar = on; !on {
		c.far = nil
	}
	c.mu.Unlock()
	if err := c.do(ctx, map[string]any{"type": "far", "on": on}); !errors.Is(err, ErrNotConnected) {
		return err
	}
	return nil
}

// Far returns the friends beyond the radius, by user. It is empty unless WatchFar is on.
func (c *Client) Far() map[string]FarFriend {
	c.mu.Lock()
	defer c.mu.Unlock()
	return maps.Clone(c.far)
}

// farOffer is the part of `connected` that says whether presence.far is set.
type farOffer struct {
	Config struct {
		Far bool `json:"far"`
	} `json:"config"`
}

// resumeFar watches again on a new connection, or empties the list if it cannot.
func (c *Client) resumeFar(offered bool) {
	c.mu.Lock()
	if c.watchesFar && offered {
		c.commands = append(c.commands, queued{text: encode(map[string]any{"type": "far", "on": true})})
	}
	outdated := !offered && len(c.far) > 0
	c.mu.Unlock()
	if outdated {
		c.applyFar(Far{Full: true})
	}
}

func (c *Client) applyFar(m Far) {
	c.mu.Lock()
	if !c.watchesFar { // the frame may have been under way
		m = Far{Full: true}
	}
	if m.Full || c.far == nil {
		c.far = make(map[string]FarFriend, len(m.Far))
	}
	for _, g := range m.Gone {
		delete(c.far, g.User)
	}
	for _, f := range m.Far {
		c.far[f.User] = f
	}
	c.mu.Unlock()
	invoke(c.opt.OnFar, m)
}
