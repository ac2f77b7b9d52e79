package socket

import (
	"context"
	"slices"
	"time"

	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/wire"
	"github.com/kith-nearby/kith/presence"
)

const (
	sosRounds = 3 // times that catchUpSOS sends differences
	sosTries  = 3 // of one read
	sosPause  = 100 * time.Millisecond
)

func (c *Conn) takeSOS(f *wire.Frame) {
	hub, port := c.sockets.hub, c.sockets.ports.SOS
	if port == nil {
		e := wire.NewError(wire.Unavailable, "", "SOS is not available on this server.")
		e.Temporary = false
		c.fail(f, e)
		return
	}
	if f.On && c.in.most.SOS.Take(hub.clock(), edge.SOSStarts, 1) > 0 {
		c.fail(f, tooOften(f))
		return
	}
	ctx, cancel := c.choice(f)
	defer cancel()
	friends, reachable, err := ports.SetSOS(ctx, port, c.user, c.device, f.On)
	if err != nil {
		c.fail(f, edge.PortError(err))
		return
	}
	c.answer(func(b []byte) []byte { return wire.AppendSOSReach(b, f.ID, friends, reachable) })
}

// catchUpSOS sends the active SOS calls, and reports whether the client now has the right
// ones. A live notice can overtake a list between its reading and its sending, so each
// sending is followed by another read.
func (c *Conn) catchUpSOS() bool {
	if c.sockets.ports.SOS == nil {
		return true
	}
	var sent []model.Alert
	for round := 0; ; round++ {
		active, err := c.activeSOS()
		if err != nil {
			return false
		}
		changes := sosChanges(sent, active, edge.Millis(c.now()))
		if len(changes) == 0 {
			return true
		}
		if round == sosRounds { // a caller on the move may never settle, and the next move is sent live
			return !slices.ContainsFunc(changes, func(a model.Alert) bool { return !a.On || !hasSOS(sent, a.User) })
		}
		for i := range changes {
			c.enqueue(func(p *pending) {
				c.noteAlert(&changes[i])
				c.out.meet(p, changes[i].User)
				c.event(p, func(b []byte) []byte { return wire.AppendAlert(b, &changes[i]) })
			})
		}
		sent = active
	}
}

// RepeatSOS is for a node that may have missed the start or end of an SOS. It has the clients
// reconnect who were told of one, and those of the given users, which are in order.
func (h *Hub) RepeatSOS(users []presence.UserID) {
	h.conns.each(func(c *Conn) {
		c.mu.Lock()
		defer c.mu.Unlock()
		if c.phase != open { // before that, c.user belongs to the reading goroutine
			return
		}
		if _, found := slices.BinarySearch(users, c.user); found || c.out.hadSOS {
			c.closeLocked(model.Overloaded, "Alerts may have been missed; connect again.")
		}
	})
}

// activeSOS retries a failed read, within CallWithin in all.
func (c *Conn) activeSOS() ([]model.Alert, error) {
	hub := c.sockets.hub
	ctx, cancel := context.WithTimeout(hub.ctx, hub.cfg.CallWithin)
	defer cancel()
	for try := 1; ; try++ {
		active, err := c.sockets.ports.SOS.ActiveSOS(ctx, c.user)
		if err == nil || try == sosTries || ctx.Err() != nil {
			return active, err
		}
		c.rest(sosPause)
	}
}

// sosChanges returns the alerts that bring a client from sent to active.
func sosChanges(sent, active []model.Alert, now presence.Millis) (changes []model.Alert) {
	for _, a := range sent {
		if !hasSOS(active, a.User) {
			changes = append(changes, model.Alert{Kind: model.SOSAlert, User: a.User, TS: now})
		}
	}
	for _, a := range active {
		if !slices.Contains(sent, a) {
			changes = append(changes, a)
		}
	}
	return changes
}

func hasSOS(list []model.Alert, user presence.PublicID) bool {
	return slices.ContainsFunc(list, func(a model.Alert) bool { return a.User == user })
}
