package kith

import (
	"context"
	"errors"
	"strconv"
)

// Errors of what waits for an answer: Friend, Share, SetRadius, Room.
var (
	ErrNotConnected = errors.New("kith: not connected")
	ErrTooMany      = errors.New("kith: too many commands are pending")
)

// Friend carries out a friend operation (request, accept, decline, remove,
// block, unblock) and waits for the answer.
func (c *Client) Friend(ctx context.Context, op, user string) error {
	return c.do(ctx, map[string]any{"type": "friend", "op": op, "user": user})
}

// Share sets how one friend ("" = everyone) sees this user, until a unix time in
// milliseconds (0 = no end), and waits for the answer.
func (c *Client) Share(ctx context.Context, user, mode string, until int64) error {
	frame := map[string]any{"type": "share", "mode": mode}
	if user != "" {
		frame["user"] = user
	}
	if until != 0 {
		frame["until"] = until
	}
	return c.do(ctx, frame)
}

// SetRadius changes how far this user sees, in metres, and waits for the answer.
// It holds for this connection and those after it.
func (c *Client) SetRadius(ctx context.Context, metres float64) error {
	c.mu.Lock()
	c.opt.Radius = metres
	c.mu.Unlock()
	return c.do(ctx, map[string]any{"type": "radius", "radius_m": metres})
}

// do sends one frame with an id and waits for its ok (nil) or error
// (*ServerError). A connection that ends meanwhile leaves the outcome unknown
// and gives ErrNotConnected.
func (c *Client) do(ctx context.Context, frame map[string]any) error {
	_, err := c.ask(ctx, frame)
	return err
}

// answer is the ok frame that answers a command, or an error.
type answer struct {
	ok  []byte
	err error
}

// ask is do, and returns the ok frame.
func (c *Client) ask(ctx context.Context, frame map[string]any) ([]byte, error) {
	got := make(chan answer, 1)
	c.mu.Lock()
	id, err := c.command(frame, func(a answer) { got <- a })
	c.mu.Unlock()
	if err != nil {
		return nil, err
	}
	c.nudge()
	select {
	case a := <-got:
		return a.ok, a.err
	case <-ctx.Done():
		c.mu.Lock()
		delete(c.calls, id)
		c.mu.Unlock()
		return nil, ctx.Err()
	}
}

// command queues a frame. then gets the answer, while c.mu is held. The caller holds c.mu.
func (c *Client) command(frame map[string]any, then func(answer)) (id string, err error) {
	switch {
	case !c.connected:
		return "", ErrNotConnected
	case len(c.calls) >= mostCommands:
		return "", ErrTooMany
	}
	c.callID++
	id = strconv.FormatUint(c.callID, 10)
	frame["id"] = id
	c.calls[id] = then
	c.commands = append(c.commands, encode(frame))
	return id, nil
}

// answered hands an answer to whoever waits for it, and reports whether anybody
// does.
func (c *Client) answered(id string, a answer) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	then, ok := c.calls[id]
	if ok {
		delete(c.calls, id)
		then(a)
	}
	return ok
}
