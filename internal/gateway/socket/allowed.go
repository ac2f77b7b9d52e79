package socket

import (
	"context"
	"time"

	"github.com/kith-nearby/kith/internal/domain/visibility"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/wire"
	"github.com/kith-nearby/kith/presence"
)

// An `allowed` frame combines the user's rules from the store with the exposure of their position from the
// actor (GW23). The rules take the way through the actor, and its clock decides what has ended. A wider
// share is therefore never combined with an exposure from before the actor knew of it.

const (
	ruleReaders    = 8 // reads of rules at once, on one node
	rulesRetry     = time.Second
	rulesRetryMost = 8 * time.Second
)

// ruleWatch is the state of a connection that has asked for `allowed` frames.
type ruleWatch struct {
	conn      *Conn
	attached  <-chan struct{}
	wantsSelf bool    // the client has also asked for `self` frames
	reading   reading // guarded by RuleWatchers.mu

	// Conn.mu guards these.
	rules    *model.Rules
	position model.PositionFacts
	newest   allowedFrame
	sent     allowedFrame
	timer    *time.Timer // for the next change that needs no message
}

// allowedFrame is the content of a frame. Its audience is nil if there is none.
type allowedFrame struct {
	audience *visibility.Audience
	position model.PositionStatus
}

func (f allowedFrame) equal(other allowedFrame) bool {
	return other.audience != nil && f.position == other.position && f.audience.Equal(other.audience)
}

// watchAllowed reads the rules while the actor starts. attached is closed by its answer, or by the end of the connection.
func (c *Conn) watchAllowed(connect *wire.Frame, attached <-chan struct{}) {
	if !connect.Allowed || c.viewer != nil || c.sockets.ports.Allowed == nil {
		return
	}
	w := &ruleWatch{conn: c, attached: attached, wantsSelf: connect.Self}
	c.mu.Lock()
	c.out.allowed = w
	c.mu.Unlock()
	c.sockets.hub.ruleWatchers.add(w)
}

// unwatchAllowed follows the end of the connection.
func (c *Conn) unwatchAllowed() {
	w := c.out.allowed
	if w == nil {
		return
	}
	c.sockets.hub.ruleWatchers.remove(w)
	c.mu.Lock()
	defer c.mu.Unlock()
	if w.timer != nil {
		w.timer.Stop()
	}
}

// readRules reads until the rules are up to date, or the connection has ended.
func (w *ruleWatch) readRules() {
	c, hub := w.conn, w.conn.sockets.hub
	for pause := rulesRetry; ; {
		roomChanges, needed := hub.ruleWatchers.beginRead(w)
		if !needed {
			return
		}
		rules, err := w.readOnce()
		hub.ruleWatchers.endRead(w, rules, roomChanges)
		if err == nil {
			<-w.attached
			c.sockets.ports.Allowed.WatchExposure(c.user, c.id, rules)
			continue
		}
		select {
		case <-hub.ctx.Done():
			return
		case <-time.After(pause):
			pause = min(2*pause, rulesRetryMost)
		}
	}
}

func (w *ruleWatch) readOnce() (*model.Rules, error) {
	c, hub := w.conn, w.conn.sockets.hub
	select {
	case hub.ruleReaders <- struct{}{}:
		defer func() { <-hub.ruleReaders }()
	case <-hub.ctx.Done():
		return nil, hub.ctx.Err()
	}
	ctx, cancel := context.WithTimeout(hub.ctx, hub.cfg.CallWithin)
	defer cancel()
	return c.sockets.ports.Allowed.Rules(ctx, c.user)
}

// pushExposure queues a frame if its content has changed. The caller holds c.mu.
func (c *Conn) pushExposure(s *model.Exposure) {
	w := c.out.allowed
	if s.Position != nil {
		w.position = *s.Position
	}
	if s.Rules != nil {
		w.rules = s.Rules
	}
	if w.rules == nil {
		return
	}
	audience := w.newest.audience
	if s.Rules != nil || audience.Next != 0 && s.At >= audience.Next {
		audience = w.audienceAt(s.At)
	}
	frame := allowedFrame{audience, audience.Status(&w.position, c.sockets.ports.Allowed.Withholds(c.user), s.At)}
	changed := !frame.equal(w.newest)
	w.newest = frame
	w.awaitChange(s.At)
	if changed {
		c.out.waiting().allowed = true
		c.wake()
	}
}

func (w *ruleWatch) audienceAt(now presence.Millis) *visibility.Audience {
	audience := visibility.AudienceOf(w.rules, now)
	if w.conn.user.Guest() {
		audience.Friends = model.Share{Mode: presence.None}
	}
	return audience
}

// awaitChange asks the actor again when a rule ends or the position or its area becomes stale.
func (w *ruleWatch) awaitChange(now presence.Millis) {
	next := w.newest.audience.Next
	for _, stale := range [...]presence.Millis{w.position.StaleAt, w.position.AreaStaleAt} {
		if sooner := stale > now && (next == 0 || stale < next); sooner {
			next = stale
		}
	}
	if next == 0 {
		return // an earlier timer only repeats the question
	}
	// A rule may end later than a Duration can express.
	const longest = presence.Millis(24 * 3600 * 1000)
	wait := time.Duration(min(next-now, longest)) * time.Millisecond
	if w.timer != nil {
		w.timer.Reset(wait)
		return
	}
	c := w.conn
	w.timer = time.AfterFunc(wait, func() { c.sockets.ports.Allowed.WatchExposure(c.user, c.id, nil) })
}

// takeAllowed moves the newest frame to f, unless the client has an equal one. The caller holds c.mu.
func (c *Conn) takeAllowed(f *batch, p *pending) {
	if !p.allowed {
		return
	}
	p.allowed = false
	w := c.out.allowed
	if w.newest.equal(w.sent) {
		return
	}
	w.sent = w.newest
	last := w.sent.audience.Allowed
	for len(last.Exceptions) > wire.PageEntries {
		page := last.Exceptions[:wire.PageEntries]
		f.buf = appendText(f.buf, func(b []byte) []byte { return wire.AppendExceptions(b, page) })
		last.Exceptions = last.Exceptions[wire.PageEntries:]
		c.out.framesOut++
	}
	f.buf = appendText(f.buf, func(b []byte) []byte { return wire.AppendAllowed(b, &last, w.sent.position) })
	c.out.framesOut++
	c.noteSent("allowed", noNote)
}
