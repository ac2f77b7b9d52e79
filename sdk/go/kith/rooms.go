package kith

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"slices"
	"time"
)

// Guest comes into a room by an invite, without an account.
type Guest struct {
	Invite string
	Name   string // how the others see the guest
	Token  string // instead of Invite: that of Connected, so that the same guest comes back
}

// Peer is somebody in a room. Without Lat and Lng it is not known where they are, or they
// do not show it.
type Peer struct {
	User      string   `json:"user"`
	Name      string   `json:"name"`
	Role      string   `json:"role"` // owner, member, guest
	Lat       *float64 `json:"lat"`
	Lng       *float64 `json:"lng"`
	TS        int64    `json:"ts"`
	Accuracy  *float64 `json:"acc"`
	Speed     *float64 `json:"speed"`
	Heading   *float64 `json:"heading"`
	Battery   *float64 `json:"battery"`
	State     string   `json:"state"`     // live, idle
	Precision string   `json:"precision"` // exact, area
}

// Pin is a point that belongs to a room.
type Pin struct {
	Key  string  `json:"key"`
	Lat  float64 `json:"lat"`
	Lng  float64 `json:"lng"`
	Name string  `json:"name"`
}

// RoomMessage is what somebody wrote in a room.
type RoomMessage struct {
	N    uint64          `json:"n"`
	User string          `json:"user"`
	Name string          `json:"name"` // of a guest
	TS   int64           `json:"ts"`
	Text string          `json:"text"`
	Data json.RawMessage `json:"data"`
}

// RoomEvent is what happened in a room. docs/asyncapi.yaml says which event has which
// fields.
type RoomEvent struct {
	Room  string `json:"room"`
	Event string `json:"event"`
	V     uint64 `json:"v"`
	RoomMessage
	Name     string        `json:"name"`
	Role     string        `json:"role"`
	Until    int64         `json:"until"`
	Capacity int           `json:"capacity"`
	Peers    []Peer        `json:"peers"`
	Peer     *Peer         `json:"peer"`
	Pins     []Pin         `json:"pins"`
	Messages []RoomMessage `json:"messages"`
	Reason   string        `json:"reason"`
}

// Room is a room that the user is in.
type Room struct {
	Room, Name string
	Role       string // what the user may do there: owner, member, guest
	Until      int64  // unix milliseconds of its end
	Capacity   int
	Peers      map[string]Peer // by user, with the user
	Pins       []Pin
	Messages   []RoomMessage // the last ones, oldest first

	v, n    uint64
	joining bool // its state was asked for
}

// RoomAnswer is what the answer to an operation says.
type RoomAnswer struct {
	Room   string `json:"room"`
	N      uint64 `json:"n"`
	Invite string `json:"invite"`
	URL    string `json:"url"`
}

// Room carries out an operation on a room (create, join, leave, position, send, signal,
// invite, revoke, pin, kick, close), with its fields as docs/asyncapi.yaml has them, and waits for
// the answer. until is by the device's clock. leave and position off are protective choices; see [Choice].
func (c *Client) Room(ctx context.Context, op string, fields map[string]any) (RoomAnswer, error) {
	frame := maps.Clone(fields)
	if frame == nil {
		frame = map[string]any{}
	}
	frame["type"], frame["op"] = "room", op
	var a RoomAnswer
	ok, err := c.ask(ctx, frame)
	if err != nil {
		return a, err
	}
	return a, decode(ok, func(got RoomAnswer) { a = got })
}

// Rooms returns the rooms that the user is in, by id. They are joined again on a new
// connection.
func (c *Client) Rooms() map[string]Room {
	c.mu.Lock()
	defer c.mu.Unlock()
	all := make(map[string]Room, len(c.rooms))
	for id, r := range c.rooms {
		if r.Peers == nil {
			continue // its state has not come
		}
		one := *r
		one.Peers, one.Messages = maps.Clone(r.Peers), slices.Clone(r.Messages)
		all[id] = one
	}
	return all
}

// hello is the connect frame.
func (c *Client) hello(token string) map[string]any {
	hello := map[string]any{"type": "connect", "device": c.opt.Device, "ping_s": cmp.Or(max(c.opt.Ping, 0), longestPing).Seconds()}
	if c.opt.AckDelay > 0 {
		hello["ack_delay_ms"] = min(c.opt.AckDelay, 30*time.Second).Milliseconds()
	}
	if c.opt.OnSelf != nil {
		hello["self"] = true
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.helloBackground = c.background; c.background {
		hello["view"] = false
	}
	switch g := c.opt.Guest; {
	case g == nil:
		hello["token"] = token
	case g.Token != "":
		hello["token"] = g.Token
	default:
		hello["invite"], hello["name"] = g.Invite, g.Name
	}
	return hello
}

// rejoin asks for the state of all rooms on a new connection. The caller holds c.mu.
func (c *Client) rejoin(m *Connected) {
	if c.opt.Guest != nil && m.Token != "" {
		g := *c.opt.Guest
		g.Token = m.Token
		c.opt.Guest = &g
	}
	for _, r := range c.rooms {
		r.joining = false
		c.joinAgain(r)
	}
}

// joinAgain asks for a room's state. Who is in it no more learns that from the answer. The
// caller holds c.mu.
func (c *Client) joinAgain(r *Room) {
	if r.joining || c.outbox.leaves(r.Room) {
		return
	}
	_, err := c.enqueue(queued{}, map[string]any{"type": "room", "op": "join", "room": r.Room}, func(a answer) {
		if a.err == nil || a.err == ErrNotConnected {
			return
		}
		r.joining = false
		if e, ok := a.err.(*ServerError); ok && !e.Temporary {
			delete(c.rooms, r.Room)
		}
	})
	r.joining = err == nil
}

func (s *socket) onRoom(text []byte) error {
	return decode(text, func(m RoomEvent) {
		if m.Event == "message" {
			m.RoomMessage.Name = m.Name // the outer field hides it from the decoder
		}
		c := s.client
		c.mu.Lock()
		c.inRoom(&m)
		c.mu.Unlock()
		c.nudge()
		if c.opt.OnRoom != nil {
			c.opt.OnRoom(m)
		}
	})
}

// inRoom applies an event. The caller holds c.mu.
func (c *Client) inRoom(m *RoomEvent) {
	r := c.rooms[m.Room]
	switch {
	case m.Event == "state":
		r = &Room{
			Room: m.Room, Name: m.Name, Role: m.Role, Until: m.Until, Capacity: m.Capacity,
			Peers: map[string]Peer{}, Pins: m.Pins, Messages: m.Messages, v: m.V, n: m.N,
		}
		for _, p := range m.Peers {
			r.Peers[p.User] = p
		}
		c.rooms[m.Room] = r
	case r == nil:
	case m.Event == "closed" || m.Event == "left" && m.User == c.user:
		delete(c.rooms, m.Room)
	case r.joining, m.Event == "moved": // the state that comes has it
	case m.V != 0 && m.V != r.v+1 || m.Event == "message" && m.N != r.n+1:
		c.joinAgain(r)
	default:
		r.apply(m, c.user)
	}
}

// lastMessages is how many messages of a room are kept, as the server does.
const lastMessages = 100

func (r *Room) apply(m *RoomEvent, me string) {
	r.v = max(r.v, m.V)
	switch m.Event {
	case "peer":
		if m.Peer != nil {
			r.Peers[m.Peer.User] = *m.Peer
			if m.Peer.User == me {
				r.Role = m.Peer.Role
			}
		}
	case "left":
		delete(r.Peers, m.User)
	case "positions":
		for _, at := range m.Peers {
			if p, ok := r.Peers[at.User]; ok {
				at.Name, at.Role = p.Name, p.Role
				r.Peers[at.User] = at
			}
		}
	case "message":
		r.n = m.N
		r.Messages = append(r.Messages, m.RoomMessage)
		r.Messages = r.Messages[max(0, len(r.Messages)-lastMessages):]
	case "pins":
		r.Pins = m.Pins
	}
}
