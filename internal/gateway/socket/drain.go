package socket

import (
	"context"
	"math/rand/v2"
	"time"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/wire"
)

// Drain sends every client away: each is told when to come back, at random over
// window, and closed as draining; the closes are paced over window too. New
// connections are refused from now on. It returns when all have ended; those
// that have not when ctx ends, or when Drain is called once more, are cut off.
func (h *Hub) Drain(ctx context.Context, window time.Duration, reason string) {
	began, sent := h.clock(), 0
	if !h.startDrain() {
		return
	}
	h.sendAway(reason, window, func(left int) bool {
		sent++
		return h.waitUntil(ctx, began+time.Duration(float64(window)*float64(sent-1)/float64(sent-1+left)))
	})
	h.finishDrain(ctx, reason)
}

// clusterRetry is the longest pause that clients are told to make when other nodes can take them.
const clusterRetry = 250 * time.Millisecond

// DrainBy is Drain for a node whose clients can reconnect elsewhere at once. next sets the
// pace: it returns when the next of left clients may go, or false when all must. Those are
// told to return over some time, since the other nodes could not take them sooner.
func (h *Hub) DrainBy(ctx context.Context, next func(left int) bool, reason string) {
	if !h.startDrain() {
		return
	}
	h.sendAway(reason, clusterRetry, func(left int) bool { return next(left) && !h.hurried() })
	h.sendRest(reason)
	h.finishDrain(ctx, reason)
}

// SendAway is DrainBy for a node that may take clients again later. It does not wait for them to go.
func (h *Hub) SendAway(_ context.Context, next func(left int) bool, reason string) {
	h.sendAway(reason, clusterRetry, next)
	h.sendRest(reason)
}

// longestReturn is the most time over which sendRest spreads the clients' return.
const longestReturn = 20 * time.Second

// sendRest sends all remaining clients away at once, and spreads their return.
func (h *Hub) sendRest(reason string) {
	rest := h.shuffled((*Conn).alive)
	window := min(time.Duration(len(rest))*time.Second/minReturns, longestReturn)
	if window > clusterRetry {
		h.crowd.note(window) // their users stay online meanwhile
	}
	for _, c := range rest {
		c.closeFor(rand.N(max(window, clusterRetry)), model.Draining, reason)
	}
}

func (h *Hub) finishDrain(ctx context.Context, reason string) {
	h.waitEmpty(ctx, reason)
	h.conns.each((*Conn).kill)
}

func (h *Hub) sendAway(reason string, retry time.Duration, next func(left int) bool) {
	all := h.shuffled(func(*Conn) bool { return true })
	for i, c := range all {
		if c.alive() && !next(len(all)-i) {
			break
		}
		c.closeFor(time.Duration(rand.Int64N(int64(max(retry, 0))+1)), model.Draining, reason)
	}
}

// shedAfter keeps a client from being asked to reconnect twice in a row.
const shedAfter = 10 * time.Second

// Shed asks up to n random clients to reconnect, each once next has returned true.
func (h *Hub) Shed(n int, next func() bool) (asked int) {
	now := h.clock()
	for _, c := range h.shuffled(func(c *Conn) bool { return !c.forwarded && now-time.Duration(c.since)*time.Second >= shedAfter }) {
		if !c.established() {
			continue
		}
		if asked == n || !next() {
			break
		}
		c.close(model.Moved, rebalancingReason)
		asked++
	}
	return asked
}

func (h *Hub) shuffled(take func(*Conn) bool) (all []*Conn) {
	h.conns.each(func(c *Conn) {
		if take(c) {
			all = append(all, c)
		}
	})
	rand.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	return all
}

func (c *Conn) established() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.phase == open || c.phase == proxied
}

// startDrain makes the first call the one that drains; later ones hurry it.
func (h *Hub) startDrain() bool {
	h.shut.Lock()
	defer h.shut.Unlock()
	if h.draining.Load() {
		select {
		case <-h.hurry:
		default:
			close(h.hurry)
		}
		return false
	}
	h.draining.Store(true)
	return true
}

// waitUntil waits for a time of the clock; false if the drain has to end first.
func (h *Hub) waitUntil(ctx context.Context, at time.Duration) bool {
	wait := at - h.clock()
	if wait <= 0 {
		return ctx.Err() == nil && !h.hurried()
	}
	timer := time.NewTimer(wait)
	defer timer.Stop()
	select {
	case <-timer.C:
		return true
	case <-ctx.Done():
	case <-h.hurry:
	case <-h.ctx.Done():
	}
	return false
}

func (h *Hub) hurried() bool {
	select {
	case <-h.hurry:
		return true
	default:
		return false
	}
}

// waitEmpty waits until there is no connection. A client that connected just
// before the drain began is sent away as well.
func (h *Hub) waitEmpty(ctx context.Context, reason string) {
	for h.open.Load() > 0 {
		if !h.waitUntil(ctx, h.clock()+h.pulse.every) {
			return
		}
		h.conns.each(func(c *Conn) {
			if c.alive() {
				c.closeFor(0, model.Draining, reason)
			}
		})
	}
}

// closeFor tells the client when to come back, and closes.
func (c *Conn) closeFor(retry time.Duration, code model.CloseCode, reason string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.post(func(b []byte) []byte { return wire.AppendDrain(b, retry.Milliseconds(), reason) })
	c.closeLocked(code, "")
}
