package kith

import (
	"context"
	"errors"
)

// SetBackground says whether nobody looks at the map, on this connection and later ones. Without
// a connection it returns nil at once.
//
// In the background the server sends no positions of friends, strangers or rooms, so View, Far,
// Strangers and Rooms become outdated; alerts, notices and messages still arrive. The user stays
// visible. Once the device has been at one place for two minutes, Fix leaves out what only repeats
// that, unless Options.NoStills is set. In the foreground, the server sends the full state.
func (c *Client) SetBackground(ctx context.Context, on bool) error {
	c.mu.Lock()
	c.background = on
	c.mu.Unlock()
	err := c.do(ctx, viewFrame(on))
	if errors.Is(err, ErrNotConnected) {
		return nil // the next connection states it
	}
	return err
}

func viewFrame(background bool) map[string]any {
	return map[string]any{"type": "view", "on": !background}
}
