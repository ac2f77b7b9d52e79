package kith

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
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
	Keep     bool          `json:"keep"`
	Kind     string        `json:"kind"`
	Absent   []Peer        `json:"-"` // of state; of absent, the changed one; of left, the peer if they stay in the room as absent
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

	Keep   bool            // messages and members' last positions are stored until the room ends
	Kind   string          // of the room's actor; "" = it has none
	Absent map[string]Peer // members and guests who are offline; with Keep, members have their last position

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
// A signal to "#" and the room's Kind goes to the room's actor.
//
// A send without a key gets a random one. A room with Keep stores a message once for each key. There, if the
// connection ends before the answer, Room waits up to 20 s for the next one and repeats the message once.
func (c *Client) Room(ctx context.Context, op string, fields map[string]any) (RoomAnswer, error) {
	frame := maps.Clone(fields)
	if frame == nil {
		frame = map[string]any{}
	}
	frame["type"], frame["op"] = "room", op
	ask := c.ask
	if op == "send" {
		ask = c.sendToRoom
	}
	var a RoomAnswer
	ok, err := ask(ctx, frame)
	if err != nil {
		return a, err
	}
	return a, decode(ok, func(got RoomAnswer) { a = got })
}

// resendWithin is how long a message whose answer was lost waits for the next connection.
const resendWithin = 20 * time.Second

func (c *Client) sendToRoom(ctx context.Context, frame map[string]any) ([]byte, error) {
	if frame["key"] == nil {
		frame["key"] = rand.Text()
	}
	id, _ := frame["room"].(string)
	c.mu.Lock()
	repeatable := c.connected && c.rooms[id] != nil && c.rooms[id].Keep
	c.mu.Unlock()
	ok, err := c.ask(ctx, frame)
	if repeatable && errors.Is(err, ErrNotConnected) && c.reconnected(ctx) {
		return c.ask(ctx, frame)
	}
	return ok, err
}

// reconnected waits for a connection, and reports whether there is one.
func (c *Client) reconnected(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, resendWithin)
	defer cancel()
	for {
		c.mu.Lock()
		connected, stopped, changed := c.connected, c.stop == nil, c.changed
		c.mu.Unlock()
		if connected || stopped {
			return connected
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return false
		}
	}
}

// Rooms returns the rooms that the user is in, by id. Each connection enters them all
// again, also in a new process.
func (c *Client) Rooms() map[string]Room {
	c.mu.Lock()
	defer c.mu.Unlock()
	all := make(map[string]Room, len(c.rooms))
	for id, r := range c.rooms {
		if r.Peers == nil {
			continue // its state has not come
		}
		one := *r
		one.Peers, one.Absent, one.Messages = maps.Clone(r.Peers), maps.Clone(r.Absent), slices.Clone(r.Messages)
		all[id] = one
	}
	return all
}

// hello is the connect frame.
func (c *Client) hello(token string) map[string]any {
	hello := map[string]any{
		"type": "connect", "device": c.opt.Device, "ping_s": cmp.Or(max(c.opt.Ping, 0), longestPing).Seconds(),
		"rooms": true, "absent_events": true, "short_events": true,
	}
	if c.opt.AckDelay > 0 {
		hello["ack_delay_ms"] = min(c.opt.AckDelay, 30*time.Second).Milliseconds()
	}
	if c.opt.OnSelf != nil {
		hello["self"] = true
	}
	if c.opt.OnAllowed != nil {
		hello["allowed"] = true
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
	c.wakeWaiters()
}

// joinAgain asks for a room's state. Who is in it no more learns that from the answer. The
// caller holds c.mu.
func (c *Client) joinAgain(r *Room) {
	if r.joining || c.outbox.leaves(r.Room) {
		return
	}
	_, err := c.enqueue(queued{}, map[string]any{"type": "room", "op": "join", "room": r.Room, "rooms": true}, func(a answer) {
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

// roomFrame is a RoomEvent as it arrives.
type roomFrame struct {
	RoomEvent
	Absent peerList `json:"absent"`
}

// peerList is decoded from an array, as in state, or from one object, as in left.
type peerList []Peer

func (l *peerList) UnmarshalJSON(text []byte) error {
	if text[0] != '{' {
		return json.Unmarshal(text, (*[]Peer)(l))
	}
	*l = make(peerList, 1)
	return json.Unmarshal(text, &(*l)[0])
}

func (s *socket) onRoom(text []byte) error {
	return decode(text, func(f roomFrame) {
		m := f.RoomEvent
		if m.Absent = f.Absent; m.Event == "message" {
			m.RoomMessage.Name = m.Name // the outer field hides it from the decoder
		}
		c := s.client
		c.mu.Lock()
		missed, report := c.inRoom(&m)
		c.mu.Unlock()
		c.nudge()
		if c.opt.OnRoom == nil || !report {
			return
		}
		c.opt.OnRoom(m)
		for _, said := range missed {
			c.opt.OnRoom(RoomEvent{Room: m.Room, Event: "message", RoomMessage: said, Name: said.Name})
		}
	})
}

// inRoom applies an event. A message that arrives out of order is not to be reported: it is
// among the missed ones of the next state. The caller holds c.mu.
func (c *Client) inRoom(m *RoomEvent) (missed []RoomMessage, report bool) {
	r := c.rooms[m.Room]
	switch {
	case m.Event == "state":
		if r != nil {
			missed = slices.DeleteFunc(slices.Clone(m.Messages), func(said RoomMessage) bool { return said.N <= r.n })
		}
		c.rooms[m.Room] = &Room{
			Room: m.Room, Name: m.Name, Role: m.Role, Until: m.Until, Capacity: m.Capacity, Keep: m.Keep, Kind: m.Kind,
			Peers: byUser(m.Peers), Absent: byUser(m.Absent), Pins: m.Pins, Messages: m.Messages, v: m.V, n: m.N,
		}
	case m.Event == "retracted" || m.Event == "edited":
		if r == nil || r.joining { // the awaited state has it
			return nil, false
		}
		r.apply(m, c.user)
		*m = r.state()
	case r == nil:
	case m.Event == "closed" || m.Event == "left" && m.User == c.user:
		delete(c.rooms, m.Room)
	case m.Event == "moved": // a state follows
	case r.joining, m.V != 0 && m.V != r.v+1, m.Event == "message" && m.N != r.n+1:
		c.joinAgain(r)
		return nil, m.Event != "message"
	default:
		r.apply(m, c.user)
	}
	return missed, true
}

// state returns the event that the server would have sent instead of a short one.
func (r *Room) state() RoomEvent {
	return RoomEvent{
		Room: r.Room, Event: "state", V: r.v, RoomMessage: RoomMessage{N: r.n},
		Name: r.Name, Role: r.Role, Until: r.Until, Capacity: r.Capacity, Keep: r.Keep, Kind: r.Kind,
		Peers: slices.Collect(maps.Values(r.Peers)), Absent: slices.Collect(maps.Values(r.Absent)),
		Pins: r.Pins, Messages: slices.Clone(r.Messages),
	}
}

func byUser(peers []Peer) map[string]Peer {
	all := make(map[string]Peer, len(peers))
	for _, p := range peers {
		all[p.User] = p
	}
	return all
}

// lastMessages is how many messages of a room are kept, as the server does.
const lastMessages = 100

func (r *Room) apply(m *RoomEvent, me string) {
	r.v = max(r.v, m.V)
	switch m.Event {
	case "peer":
		if m.Peer != nil {
			r.Peers[m.Peer.User] = *m.Peer
			delete(r.Absent, m.Peer.User)
			if m.Peer.User == me {
				r.Role = m.Peer.Role
			}
		}
	case "left":
		delete(r.Peers, m.User)
		delete(r.Absent, m.User)
		maps.Copy(r.Absent, byUser(m.Absent))
	case "absent":
		for _, p := range m.Absent {
			if _, present := r.Peers[p.User]; !present {
				r.Absent[p.User] = p
			}
		}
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
	case "retracted":
		r.Messages = slices.DeleteFunc(slices.Clone(r.Messages), func(said RoomMessage) bool { return said.User == m.User })
	case "edited":
		r.Name, r.Until, r.Capacity = m.Name, m.Until, m.Capacity
	case "pins":
		r.Pins = m.Pins
	}
}
