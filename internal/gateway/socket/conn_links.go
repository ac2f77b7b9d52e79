package socket

import (
	"context"
	"strings"
	"time"

	"github.com/kith-nearby/kith/internal/domain/followlink"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/wire"
	"github.com/kith-nearby/kith/presence"
)

const (
	stateWithin = 15 * time.Second // how long a viewer waits for the first state
	notServed   = "The link could not be served; connect again."
)

// linkViewer is the state of a connection that watches a follow link. The link's room treats it as a
// guest, so every event is rebuilt here from the sharer's part alone. That also holds for the
// counters, which would reveal when other viewers come and go.
type linkViewer struct {
	self   presence.PublicID
	room   presence.RoomID   // as the client knows it
	sharer presence.RoomPeer // as the client was told
	until  presence.Millis   // 0 = the client has no state yet
}

// isViewer reports whether the connect of a guest is for a follow link.
func isViewer(f *wire.Frame) bool {
	if f.Token != "" {
		return strings.HasPrefix(f.Token, ports.ViewerToken)
	}
	return strings.HasPrefix(f.Call.Invite, followlink.SecretPrefix)
}

// admitGuest finds or creates the guest of a connect.
func (c *Conn) admitGuest(ctx context.Context, f *wire.Frame) (ports.Guest, error) {
	rooms, viewers := c.sockets.ports.Rooms, c.sockets.ports.Viewers
	switch {
	case rooms == nil:
		return ports.Guest{}, ports.ErrNoRooms
	case viewers == nil || !isViewer(f):
		return rooms.Guest(ctx, f.Call.Invite, f.Token, f.Call.Name)
	}
	g, sharer, err := viewers.Watch(ctx, f.Call.Invite, f.Token)
	if err == nil {
		f.AbsentEvents = true // or the position of an offline sharer could be 10 s late
		c.mu.Lock()
		c.viewer = &linkViewer{self: g.User, room: g.Room, sharer: sharer}
		c.mu.Unlock()
		time.AfterFunc(stateWithin, c.requireState)
	}
	return g, err
}

// requireState has a viewer reconnect who is still waiting. The link may have ended just after
// the admission, or the store may have failed.
func (c *Conn) requireState() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.phase == open && c.viewer.until == 0 {
		c.closeLocked(model.Overloaded, notServed)
	}
}

// takeLink ends one of the user's follow links.
func (c *Conn) takeLink(f *wire.Frame) {
	c.call(f, func(ctx context.Context) error {
		if c.sockets.ports.Links == nil {
			return ports.ErrNoLink
		}
		return c.sockets.ports.Links.End(ctx, c.user, f.Link)
	})
}

// takeFromViewer answers a viewer's message, unless it only concerns the connection.
func (c *Conn) takeFromViewer(f *wire.Frame) (answered bool) {
	refusal := wire.NewError(wire.Forbidden, "", "A follow link can only be watched.")
	switch {
	case f.Type == wire.Pong, f.Type == wire.View, f.Type == wire.Connect:
		return false
	case f.Type == wire.Room && f.Op == "join" && f.Call.Room == c.viewer.room: // clients ask for the state by it
		id := f.ID
		c.answer(func(b []byte) []byte { return wire.AppendDone(b, id, &wire.Done{Room: c.viewer.room}) })
		c.joinRooms(false)
	case f.Type == wire.Fixes:
		c.refuseAll(f, refusal)
	default:
		refusal.Seq, refusal.HasSeq = f.Fix.Seq, f.Fix.Has&wire.FixSeq != 0
		c.fail(f, refusal)
	}
	return true
}

// ofLink returns what the client is told of an event in a link's room, or nil. The caller holds c.mu.
func (c *Conn) ofLink(n *model.RoomNews) *model.RoomNews {
	switch v := c.viewer; {
	case v == nil: // the sharer
		if n.Event == model.RoomState || n.Event == model.RoomClosed {
			c.tellMe(&model.Me{Links: true})
		}
	case n.Event == model.RoomClosed:
		return &model.RoomNews{Room: v.room, Event: n.Event, Why: n.Why}
	case n.Event == model.PeerLeft && n.User == v.self: // the room has given the seat to another viewer
		c.closeLocked(model.Overloaded, notServed)
	default:
		return v.apply(n)
	}
	return nil
}

// apply lists the sharer among the peers also while offline, so that the viewer learns nothing but positions.
func (v *linkViewer) apply(n *model.RoomNews) *model.RoomNews {
	switch n.Event {
	case model.RoomState:
		v.until, v.sharer.Position = n.State.Until, nil
		for _, all := range [...][]presence.RoomPeer{n.State.Absent, n.State.Peers} {
			for i := range all {
				if p := &all[i]; p.User == v.sharer.User {
					v.sharer.Name, v.sharer.Position = p.Name, p.Position
				}
			}
		}
		return v.state()
	case model.PeerCame, model.AbsentChanged:
		return v.update(n.Peer)
	case model.PeerLeft:
		if n.Peer != nil {
			return v.update(n.Peer)
		}
		return v.update(&presence.RoomPeer{User: n.User, Name: v.sharer.Name})
	case model.PeersMoved:
		for _, p := range n.Positions {
			if p.User == v.sharer.User {
				return v.update(&presence.RoomPeer{User: p.User, Name: v.sharer.Name, Position: p.Position})
			}
		}
	}
	return nil
}

func (v *linkViewer) state() *model.RoomNews {
	return &model.RoomNews{Room: v.room, Event: model.RoomState, State: &model.RoomView{
		Role: presence.GuestRole, Until: v.until, Capacity: followlink.MaxViewers, Peers: []presence.RoomPeer{v.sharer},
	}}
}

// update returns the event for an entry of the room, or nil if the viewer would see no difference.
func (v *linkViewer) update(p *presence.RoomPeer) *model.RoomNews {
	if p.User != v.sharer.User || v.until == 0 {
		return nil
	}
	was, is, renamed := v.sharer.Position, p.Position, p.Name != v.sharer.Name
	v.sharer.Name, v.sharer.Position = p.Name, is
	switch {
	case renamed:
		return v.state()
	case was == is, was != nil && is != nil && was.At == is.At && was.TS == is.TS && was.Precision == is.Precision:
		return nil
	}
	return &model.RoomNews{Room: v.room, Event: model.PeersMoved, Positions: []model.RoomPosition{{User: p.User, Position: is}}}
}
