package socket

import (
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/gobwas/ws"

	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/wire"
	"github.com/kith-nearby/kith/presence"
)

var decoded = sync.Pool{New: func() any { return new(wire.Frame) }}

// message deals with one message of the client.
func (c *Conn) message(b []byte) {
	if up := c.upstream.Load(); up != nil {
		if c.mayBlock(); !c.trusted() { // the home cannot know how long b has waited
			c.close(model.Moved, pausedReason)
			return
		}
		up.send(ws.OpText, b)
		return
	}
	f := decoded.Get().(*wire.Frame)
	bad := wire.Decode(b, f)
	c.sockets.hub.metrics.framesIn[f.Type].Inc()
	c.noteFrame(f, bad)
	if !staysOnPoller(f.Type) {
		c.mayBlock()
	}
	c.dispatch(f, b, bad)
	if cap(f.Fixes) > 64 {
		f.Fixes = nil
	}
	*f = wire.Frame{Fixes: f.Fixes[:0]} // no token stays in the pool
	decoded.Put(f)
}

// staysOnPoller reports whether the handler of a message type calls mayBlock itself, and
// only when it has to wait.
func staysOnPoller(t wire.Type) bool {
	return t == wire.Fix || t == wire.Fixes || t == wire.Still || t == wire.Pong
}

func (c *Conn) dispatch(f *wire.Frame, raw []byte, bad *wire.Error) {
	hub := c.sockets.hub
	if bad == nil && c.refuseStale(f) {
		return
	}
	if !c.in.attached() {
		switch {
		case bad != nil:
			c.refuse(bad)
		case f.Type == wire.Connect:
			c.connect(f, raw)
		default:
			c.fail(f, wire.NewError(wire.NotConnected, "", ""))
		}
		return
	}
	if f.Type != wire.Pong && !c.allowFrame(f) && bad == nil {
		bad = tooOften(f)
		if f.Type == wire.Fixes {
			c.refuseAll(f, bad)
			return
		}
	}
	if bad != nil {
		if f.Type == wire.Fix {
			hub.metrics.RefusedFixes[bad.Code].Inc()
		}
		c.refuse(bad)
		return
	}
	c.take(f)
}

// take is the table of what a connected client may send.
func (c *Conn) take(f *wire.Frame) {
	if c.viewer != nil && c.takeFromViewer(f) {
		return
	}
	if c.user.Guest() && !mayGuest(f.Type) {
		c.fail(f, wire.NewError(wire.Forbidden, "", "Room guests cannot do this."))
		return
	}
	switch f.Type {
	case wire.Fix:
		c.takeFix(f)
	case wire.Fixes:
		c.takeFixes(f)
	case wire.Still:
		c.takeStill(f)
	case wire.Radius:
		c.takeRadius(f)
	case wire.Friend:
		c.takeFriend(f)
	case wire.Share:
		c.takeShare(f)
	case wire.Token:
		c.takeToken(f)
	case wire.Room:
		c.takeRoom(f)
	case wire.Far:
		c.takeFar(f)
	case wire.View:
		c.takeView(f)
	case wire.Lead:
		c.takeLead(f)
	case wire.SOS:
		c.takeSOS(f)
	case wire.Link:
		c.takeLink(f)
	case wire.Strangers:
		c.takeStrangers(f)
	case wire.Connect:
		c.fail(f, wire.NewError(wire.Conflict, "", "This connection is already signed in; open a new one."))
	case wire.Pong:
	}
}

func tooOften(f *wire.Frame) *wire.Error {
	e := wire.NewError(wire.TooMany, "", "")
	e.ID = f.ID
	if f.Fix.Has&wire.FixSeq != 0 {
		e.Seq, e.HasSeq = f.Fix.Seq, true
	}
	return e
}

// refuse sends an error.
func (c *Conn) refuse(e *wire.Error) {
	c.sockets.hub.metrics.Errors[e.Code].Inc()
	c.answer(func(b []byte) []byte { return wire.AppendError(b, e) })
}

// fail sends an error about f.
func (c *Conn) fail(f *wire.Frame, e *wire.Error) {
	e.ID = f.ID
	c.refuse(e)
}

func (c *Conn) ok(f *wire.Frame) {
	id := f.ID
	c.answer(func(b []byte) []byte { return wire.AppendOK(b, id) })
}

// answerBytes queues bytes that are a frame already.
func (c *Conn) answerBytes(frame []byte) {
	c.enqueue(func(p *pending) { p.events = append(p.events, frame...) })
	c.noteSent("pong", noNote)
}

func (c *Conn) now() time.Time { return c.sockets.hub.cfg.Now() }

// connect lets the client in. An error of a field leaves it where it was; a
// token that is not accepted closes the connection.
func (c *Conn) connect(f *wire.Frame, raw []byte) {
	hub := c.sockets.hub
	radius, bad := c.radius(f.RadiusM)
	if bad != nil {
		c.fail(f, bad)
		return
	}
	if isGuest(f) {
		c.connectGuest(f, raw, radius)
		return
	}
	claims, err := c.authenticate(f.Token)
	if err != nil {
		c.rejectToken(f, err)
		return
	}
	hub.traces.meet(c, claims.User)
	if c.deflect(claims.User) {
		return
	}
	ready := make(chan struct{})
	if !c.enter(&entrance{id: f.ID, ready: ready}) {
		return
	}
	done := hub.logins.await(hub.ctx, c.sockets.ports.Live.Behind)
	if done == nil {
		c.reject(f, edge.PortError(ports.ErrUnavailable), model.Overloaded)
		return
	}
	defer done()
	ctx, cancel := c.command() // it may create the user
	var self ports.Self
	c.user, self, err = claims.Login(ctx, c.sockets.ports.Accounts)
	cancel()
	switch {
	case errors.Is(err, edge.ErrUnauthorized):
		c.rejectToken(f, edge.RefusalsOf(c.sockets.auth).Note(claims.User, c.now(), err))
		return
	case errors.Is(err, ports.ErrNotFound):
		_ = edge.RefusalsOf(c.sockets.auth).Note(claims.User, c.now(), errors.New("the user did not exist"))
		c.reject(f, wire.NewError(wire.Unauthorized, "token", "The token is valid, but its user does not exist; ask the operator to create it."), model.Unauthorized)
		return
	case err != nil:
		c.reject(f, edge.PortError(err), model.Overloaded)
		return
	}
	if !c.admit(f, claims, self.Access) || !c.route(f, claims.User, raw) || c.signedOut() {
		return
	}
	c.attach(claims.User, f.Device)
	c.mu.Lock()
	c.expireWith(claims, false)
	if c.entry != nil {
		c.entry.self = self
	}
	c.mu.Unlock()
	c.watchAllowed(f, ready)
	c.attachLive(f, radius)
	<-ready // of the answer, or of the end
	changed, inRooms := c.arrive(claims, self)
	if changed {
		c.catchUp(self)
	}
	if inRooms {
		c.joinRooms(f.Rooms)
	}
}

func (c *Conn) rejectToken(f *wire.Frame, err error) {
	code, end := wire.Unauthorized, model.Unauthorized
	switch {
	case errors.Is(err, ports.ErrUnavailable):
		code, end = wire.Unavailable, model.Overloaded
	case errors.Is(err, edge.ErrExpired):
		end = model.TokenExpired
	}
	c.reject(f, wire.NewError(code, "token", err.Error()), end)
}

// arrive reports whether catchUp and joinRooms may find something to do.
func (c *Conn) arrive(claims edge.Claims, told ports.Self) (changed, inRooms bool) {
	hub := c.sockets.hub
	if !c.alive() {
		return true, true
	}
	ctx, cancel := context.WithTimeout(hub.ctx, hub.cfg.CallWithin)
	defer cancel()
	self, asked, inRooms, err := c.sockets.ports.Accounts.Arrive(ctx, c.user)
	if why := claims.Allowed(self.Access); why != nil { // the lockout may have fallen into a gap of the change log
		c.lockOut(why)
	}
	return err != nil || asked || self != told, err != nil || inRooms
}

// attach takes the connection for that of a user, whose c.user is known.
func (c *Conn) attach(user presence.PublicID, device model.DeviceID) {
	hub := c.sockets.hub
	c.public, c.device = user, device
	c.in.most = hub.users.Hold(string(user), hub.clock())
}

// enter marks that connect is being dealt with.
func (c *Conn) enter(e *entrance) bool {
	hub := c.sockets.hub
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.phase != waitsForConnect {
		return false
	}
	c.phase, c.entry = entering, e
	c.due.phaseEnd = hub.clock() + hub.cfg.CallWithin + hub.cfg.WelcomeWithin
	hub.pulse.arm(c, c.due.phaseEnd)
	return true
}

// reject sends an error and closes.
func (c *Conn) reject(f *wire.Frame, e *wire.Error, code model.CloseCode) {
	c.fail(f, e)
	c.close(code, e.Message)
}

// endOf is when, by the hub's clock, a token ends: at its exp, or, if only the
// leeway let it in, at the end of that.
func (c *Conn) endOf(claims edge.Claims) time.Duration {
	const farAway = 10 * 365 * 24 * time.Hour
	left := claims.Expires.Sub(c.now())
	if left <= 0 {
		left += edge.TokenLeeway
	}
	if left > farAway {
		return 0
	}
	return max(c.sockets.hub.clock()+left, 1)
}

// radius checks a radius that a client asks for; 0 = it asks for none.
func (c *Conn) radius(metres float64) (float32, *wire.Error) {
	if math.IsNaN(metres) {
		return 0, nil
	}
	most := c.sockets.hub.cfg.MaxRadius
	if metres < MinRadius || metres > most {
		return 0, wire.NewError(wire.BadField, "radius_m", fmt.Sprintf("radius_m must be from %d to %.0f metres.", MinRadius, most))
	}
	return float32(metres), nil
}

// welcome is the actor's answer to connect. It precedes everything else.
func (c *Conn) welcome(w *model.Welcome) {
	hub := c.sockets.hub
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.phase != entering || c.entry == nil {
		return
	}
	answer := wire.Connected{
		ID: c.entry.id, User: c.public, Room: c.entry.room, Token: c.entry.token, Node: hub.cfg.Node(), Session: c.sessionFor(w), Now: edge.Millis(c.now()), Share: c.entry.self.Share, Card: c.entry.self.Card,
		Settings: wire.Settings{
			RadiusM: float64(w.Radius), ExitRadiusM: float64(w.ExitRadius),
			FixS: hub.cfg.FixInterval.Seconds(), StaleS: hub.cfg.StaleAfter.Seconds(), PingS: c.pingEvery().Seconds(),
			MaxFrameBytes: hub.cfg.MaxFrameBytes, Strangers: c.sockets.ports.Strangers != nil, Far: c.sockets.ports.Far != nil,
			CellM: c.strangerSide(),
		},
	}
	c.phase = open
	c.post(func(b []byte) []byte { return wire.AppendConnected(b, &answer) })
	c.out.pending.greeting = len(c.out.pending.events)
	now := hub.clock()
	c.traffic.wroteAt.Store(int64(now))
	if c.due.ping == 0 {
		// As if the client had been silent for a while, a different one for each:
		// clients that came together are not pinged together.
		now -= time.Duration(rand.Int64N(int64(hub.cfg.PingEvery)))
	}
	c.traffic.heard.Store(int64(now))
	hub.metrics.connects.Inc()
	hub.pulse.arm(c, c.next())
	close(c.entry.ready)
	c.entry = nil
}

// mostRequests is how many friend requests a client is told of when it connects, the
// oldest first.
const mostRequests = 100

// catchUp tells the client who waits for an answer, and what has changed of the user's
// settings since they were read for connected. What cannot be read is told at the
// next connect. Active SOS calls come first, and cannot wait for that.
func (c *Conn) catchUp(told ports.Self) {
	hub := c.sockets.hub
	if !c.alive() {
		return
	}
	if !c.catchUpSOS() {
		c.close(model.Overloaded, "The active SOS calls could not be read; connect again.")
		return
	}
	ctx, cancel := context.WithTimeout(hub.ctx, hub.cfg.CallWithin)
	defer cancel()
	if err := c.sockets.ports.Accounts.Attached(ctx, c.user, told); err != nil {
		return
	}
	waiting, err := c.sockets.ports.Accounts.Requests(ctx, c.user)
	if err != nil {
		return
	}
	for _, n := range waiting[:min(len(waiting), mostRequests)] {
		c.enqueue(func(p *pending) {
			if !n.Stranger {
				c.out.meet(p, n.User)
			}
			c.event(p, func(b []byte) []byte { return wire.AppendNotice(b, n) })
		})
	}
}

func (c *Conn) takeRadius(f *wire.Frame) {
	radius, bad := c.radius(f.RadiusM)
	if bad != nil {
		c.fail(f, bad)
		return
	}
	c.ok(f) // before the view that follows from it
	c.sockets.ports.Live.SetRadius(c.user, c.id, radius)
}

func (c *Conn) takeShare(f *wire.Frame) {
	if bad := edge.CheckUntil(f, c.now()); bad != nil {
		c.fail(f, bad)
		return
	}
	c.call(f, func(ctx context.Context) error {
		return c.sockets.ports.Accounts.Share(ctx, c.user, f.User, f.Mode, f.Until, f.Then)
	})
}

// call makes one call to the accounts and answers with how it went. Meanwhile
// nothing is read from the client.
func (c *Conn) call(f *wire.Frame, do func(context.Context) error) {
	ctx, cancel := c.choice(f)
	defer cancel()
	if err := do(ctx); err != nil {
		c.fail(f, edge.PortError(err))
		return
	}
	c.ok(f)
}

func (c *Conn) takeToken(f *wire.Frame) {
	claims, err := c.sockets.auth.User(f.Token, c.now())
	switch {
	case errors.Is(err, ports.ErrUnavailable):
		c.fail(f, wire.NewError(wire.Unavailable, "token", err.Error()))
		return
	case err != nil:
		c.fail(f, wire.NewError(wire.Unauthorized, "token", err.Error()))
		return
	case claims.User != c.public:
		c.fail(f, wire.NewError(wire.Forbidden, "token", "The token belongs to another user; open another connection for that user."))
		return
	}
	if err := c.renewPass(claims); err != nil { // a later lockout closes the connection
		c.fail(f, edge.AccessError(err))
		return
	}
	c.mu.Lock()
	if c.phase == open {
		c.expireWith(claims, true)
		c.sockets.hub.pulse.arm(c, c.next())
	}
	c.mu.Unlock()
	c.ok(f)
}

// expireWith sets the end and the pools of the connection's token. After a renewal, `expiring` waits for half
// of the token's time, or a client with short or cached tokens would renew without a pause.
// The caller holds c.mu.
func (c *Conn) expireWith(claims edge.Claims, renewed bool) {
	hub := c.sockets.hub
	if c.pools = nil; claims.Pools != "" {
		c.pools = new(claims.Pools)
	}
	if c.due.expires, c.due.warnAt = c.endOf(claims), 0; c.due.expires == 0 {
		return
	}
	c.due.warnAt = max(c.due.expires-hub.cfg.ExpiringBefore, 1)
	if now := hub.clock(); renewed {
		c.due.warnAt = max(c.due.warnAt, now+max((c.due.expires-now)/2, time.Second))
	}
}
