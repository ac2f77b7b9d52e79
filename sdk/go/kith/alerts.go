package kith

import (
	"context"
	"maps"
	"net/http"
)

// PlaceEvent says that a friend has arrived at or left one of their places.
type PlaceEvent struct {
	User  string `json:"user"`
	Place string `json:"place"` // its id among the friend's places
	Name  string `json:"name"`  // of the place
	Event string `json:"event"` // arrived, left
	TS    int64  `json:"ts"`
}

// SOS is a call for help by a friend or by this user. It is repeated when the position changes.
type SOS struct {
	User      string   `json:"user"`
	On        bool     `json:"on"`    // false = it has ended
	TS        int64    `json:"ts"`    // of the position, or else of the change
	Since     int64    `json:"since"` // when it started; 0 if it has ended
	Lat       *float64 `json:"lat"`   // nil = no position is known
	Lng       *float64 `json:"lng"`
	Accuracy  *float64 `json:"acc"`
	Precision string   `json:"precision"` // exact, area; "" without a position
	Pressed   int64    `json:"pressed"`   // when it was last sent again; 0 = never
}

// SetSOS starts or ends this user's SOS, and returns the number of friends who are told.
// Starting it again notifies them again. A start is a protective [Choice], which
// another start joins and an end cancels. After ErrNotConnected, repeat an end.
func (c *Client) SetSOS(ctx context.Context, on bool) (friends int, err error) {
	ok, err := c.ask(ctx, map[string]any{"type": "sos", "on": on})
	if err != nil {
		return 0, err
	}
	err = decode(ok, func(a sosAnswer) { friends = a.Friends })
	return friends, err
}

// SendSOS starts or repeats this user's SOS. reachable is how many of the friends are connected
// or have notifications.
func (c *Client) SendSOS(ctx context.Context) (friends, reachable int, err error) {
	ok, err := c.ask(ctx, map[string]any{"type": "sos", "on": true})
	if err == nil {
		err = decode(ok, func(a sosAnswer) { friends, reachable = a.Friends, a.Reachable })
	}
	return friends, reachable, err
}

// MarkSOSSeen tells a friend that this user has seen their SOS.
func (c *Client) MarkSOSSeen(ctx context.Context, user string) error {
	return c.call(ctx, http.MethodPut, nil, nil, "sos", "seen", user)
}

// TakeLead makes this the device whose position counts. Call it when the user asks for that.
func (c *Client) TakeLead(ctx context.Context) error {
	return c.do(ctx, map[string]any{"type": "lead"})
}

type sosAnswer struct {
	Friends   int `json:"friends"`
	Reachable int `json:"reachable"`
}

// sosSeen is apart from SOS, which must stay comparable.
type sosSeen struct {
	Seen []string `json:"seen"`
}

func (c *Client) onSOSSeen(m sosSeen) {
	if c.opt.OnSOSSeen != nil && len(m.Seen) > 0 {
		c.opt.OnSOSSeen(m.Seen)
	}
}

// ActiveSOS returns the calls that are on, by user, including this user's own. Each new
// connection empties the list, and the server then sends the active calls again. That, and
// the removal of a friend, drop a call without a call of Options.OnSOS.
func (c *Client) ActiveSOS() map[string]SOS {
	c.mu.Lock()
	defer c.mu.Unlock()
	return maps.Clone(c.sos)
}

func (c *Client) applySOS(m SOS) {
	c.mu.Lock()
	if c.sos == nil {
		c.sos = map[string]SOS{}
	}
	if m.On {
		c.sos[m.User] = m
	} else {
		delete(c.sos, m.User)
	}
	c.mu.Unlock()
	invoke(c.opt.OnSOS, m)
}

func (c *Client) dropSOS(user string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.sos, user)
}
