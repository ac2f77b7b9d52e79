package socket

import (
	"context"
	"errors"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/kith-nearby/kith/internal/domain/consent"
	"github.com/kith-nearby/kith/internal/domain/followlink"
	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/wire"
	"github.com/kith-nearby/kith/presence"
)

// takeRoom carries out an operation on a room. What follows from it waits until the
// answer is queued (GW18).
func (c *Conn) takeRoom(f *wire.Frame) {
	rooms := c.sockets.ports.Rooms
	if rooms == nil {
		c.fail(f, edge.PortError(ports.ErrNoRooms))
		return
	}
	c.hold()
	defer c.letGo()
	ctx, cancel := c.choice(f)
	defer cancel()
	if f.Op == "join" && f.Rooms {
		ctx = consent.Without(ctx)
	}
	done, err := rooms.Call(ctx, c.user, c.id, &ports.RoomCall{RoomCall: f.Call, Op: f.Op, Until: f.Until, On: f.On})
	if err != nil {
		c.fail(f, edge.PortError(err))
		return
	}
	if f.Op == "leave" {
		c.forgetRoom(f.Call.Room)
	}
	id := f.ID
	c.answer(func(b []byte) []byte { return wire.AppendDone(b, id, &done) })
}

// Signals have their own allowance, in multiples of that for other frames: setting up a
// WebRTC call of eight takes about 200 at once, and must not crowd out fixes.
const (
	signalRate  = 2
	signalBurst = 6
)

// allowFrame charges a frame to its sender's allowance.
func (c *Conn) allowFrame(f *wire.Frame) bool {
	hub := c.sockets.hub
	if f.Type == wire.SOS && f.On { // takeSOS has its allowance
		return true
	}
	if f.Type == wire.Room && f.Op == "signal" {
		return c.in.most.Signals.Take(hub.clock(), edge.Quota{PerS: signalRate * hub.cfg.FixesPerS, Burst: signalBurst * hub.cfg.FrameBurst}, 1) == 0
	}
	return c.in.most.Frames.Take(hub.clock(), edge.Quota{PerS: hub.cfg.FixesPerS, Burst: hub.cfg.FrameBurst}, 1) == 0
}

// isGuest reports whether a connect is that of somebody without an account.
func isGuest(f *wire.Frame) bool {
	return f.Token == "" || strings.HasPrefix(f.Token, ports.GuestToken)
}

// connectGuest lets a guest in. One who may not come in is sent away.
func (c *Conn) connectGuest(f *wire.Frame, raw []byte, radius float32) {
	ready := make(chan struct{})
	if !c.enter(&entrance{id: f.ID, ready: ready}) {
		return
	}
	ctx, cancel := c.command()
	g, err := c.admitGuest(ctx, f)
	cancel()
	if err != nil {
		bad, code := edge.PortError(err), model.Unauthorized
		if bad.Temporary {
			code = model.Overloaded
		}
		c.reject(f, bad, code)
		return
	}
	c.user = g.ID
	if f.Token == "" {
		raw = nil // repeating the invite would create a second guest
	}
	if !c.route(f, g.User, raw) {
		return
	}
	c.attach(g.User, f.Device)
	c.mu.Lock()
	if c.entry != nil {
		c.entry.room, c.entry.token = g.Room, g.Token
	}
	c.mu.Unlock()
	c.watchAllowed(f, ready)
	c.attachLive(f, radius)
	<-ready
	c.joinRooms(false)
}

// resumePauses are the waits before each further attempt to enter a user's rooms.
var resumePauses = [...]time.Duration{time.Second, 3 * time.Second, 9 * time.Second}

// joinRooms has the client told of the rooms that its user is present in; if that fails the
// client can still join them. With all, it enters those that the user belongs to, and retries
// on one goroutine per connection, because a new process does not know their ids.
func (c *Conn) joinRooms(all bool) {
	hub, rooms := c.sockets.hub, c.sockets.ports.Rooms
	if rooms == nil {
		return
	}
	if !all {
		c.enterRooms(rooms.Attached)
		return
	}
	if c.enterRooms(rooms.Resume) {
		return
	}
	hub.work.Go(func() {
		for _, pause := range resumePauses {
			select {
			case <-hub.ctx.Done():
				return
			case <-time.After(pause):
			}
			if c.enterRooms(rooms.Resume) {
				return
			}
		}
	})
}

// enterRooms reports whether it has succeeded, or the connection has ended.
func (c *Conn) enterRooms(enter func(context.Context, presence.UserID, model.ConnID) error) bool {
	hub := c.sockets.hub
	ctx, cancel := context.WithTimeout(hub.ctx, hub.cfg.CallWithin)
	defer cancel()
	if !c.alive() {
		return true
	}
	err := enter(ctx, c.user, c.id)
	var full ports.FullRooms
	if !errors.As(err, &full) {
		return err == nil
	}
	for _, room := range full {
		c.refuse(&wire.Error{Code: wire.TooMany, Message: "The room is full. You will enter it when a seat is free.", Room: room, Temporary: true})
	}
	return true
}

// mayGuest reports whether guests may send messages of this type: they are in one room,
// and have no friends and no account.
func mayGuest(t wire.Type) bool {
	return t == wire.Fix || t == wire.Fixes || t == wire.Still || t == wire.Room || t == wire.Connect || t == wire.Pong || t == wire.View
}

// held is news of rooms that waits for an answer.
type held struct {
	all   []*model.RoomNews
	bytes int // see roomNews
}

// hold keeps the news of rooms back.
func (c *Conn) hold() {
	c.mu.Lock()
	c.out.held = new(held)
	c.mu.Unlock()
}

// letGo queues what was kept back.
func (c *Conn) letGo() {
	c.mu.Lock()
	defer c.mu.Unlock()
	all := c.out.held.all
	c.out.held = nil
	for _, n := range all {
		c.tellLocked(n)
	}
}

// forgetRoom drops what the client was to be told of a room that its user has left. All
// that the room has said is here by then.
func (c *Conn) forgetRoom(room presence.RoomID) {
	about := func(n *model.RoomNews) bool { return n.Room == room }
	c.mu.Lock()
	defer c.mu.Unlock()
	c.out.held.all = slices.DeleteFunc(c.out.held.all, about)
	if c.out.pending != nil {
		c.out.pending.rooms.forget(room)
	}
}

// tell queues news of a room.
func (c *Conn) tell(n *model.RoomNews) {
	c.mu.Lock()
	defer c.mu.Unlock()
	h := c.out.held
	if h == nil || c.phase != open { // who is being closed gathers nothing more
		c.tellLocked(n)
		return
	}
	h.all = append(h.all, n)
	if h.bytes += sizeOf(n); h.bytes > maxRoomBytes {
		c.tooMuchNews()
	}
}

func (c *Conn) tooMuchNews() {
	c.closeLocked(model.Slow, "The client left too many room events unread; connect again.")
}

func (c *Conn) tellLocked(n *model.RoomNews) {
	// What a link's clients are told is derived from states.
	if needsState := n.Event.Short() && (!c.out.shortEvents || followlink.Is(n.Room)); needsState {
		c.sockets.ports.Live.WantState(c.user, c.id, n.Room)
		return
	}
	if c.phase == open && followlink.Is(n.Room) {
		n = c.ofLink(n)
	}
	if n == nil || c.phase != open || n.Event == model.PeersMoved && c.out.viewing&background != 0 {
		return
	}
	p := c.out.waiting()
	c.meetPeers(p, n)
	p.rooms.apply(n)
	if n.Event == model.RoomClosed && c.user.Guest() { // there is nothing else for a guest
		var frames int
		p.events, frames = p.rooms.take(p.events, math.MaxInt)
		p.count += frames
		c.closeLocked(model.Unauthorized, "You are no longer in the room, or it has ended.")
		return
	}
	if p.rooms.bytes > maxRoomBytes {
		c.tooMuchNews()
		return
	}
	if n.Event == model.PeerCame {
		c.wakeForJoin(p)
		return
	}
	c.wake()
}

// A client is told of joinBurst joins at once. While more keep coming, those of each joinPace share a write.
const (
	joinBurst = 8
	joinPace  = 100 * time.Millisecond
)

// wakeForJoin has a join written now, or with the next ones. Any other frame takes it along.
// The caller holds c.mu.
func (c *Conn) wakeForJoin(p *pending) {
	now := c.sockets.hub.clock()
	if next := max(c.out.joinsUntil, now) + joinPace; next <= now+joinBurst*joinPace {
		c.out.joinsUntil = next
		c.wake()
		return
	}
	c.out.joinsUntil = now + joinBurst*joinPace
	if !p.paced {
		p.paced = true
		time.AfterFunc(joinPace, c.wakePaced)
	}
}

func (c *Conn) wakePaced() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if p := c.out.pending; p != nil && p.paced {
		p.paced = false
		c.wake()
	}
}
