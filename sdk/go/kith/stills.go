package kith

import (
	"math"
	"slices"
	"time"

	"github.com/kith-nearby/kith/internal/domain/rest"
)

// stillFor is for how long after the last fix was taken or Still was called, in ms, the Client says by
// itself that the device has not moved. The server, too, lets a silent device stay no longer.
const stillFor = 3_600_000

// vouch notes that the device was at its position at a time of its own clock. The caller holds c.mu.
func (c *Client) vouch(at int64) {
	if at > c.sureAt || c.sureAt > c.now() { // the clock may have been set back
		c.sureAt = at
	}
}

// longestIdle is for how long Run may be stopped, in ms, without ending the stills. After that the device may
// have moved unnoticed, and a still would show its last fix, even one that was taken during a restriction.
const longestIdle = 30_000

// noteRun notes the start or the end of Run. The caller holds c.mu.
func (c *Client) noteRun(running bool) {
	if !running {
		c.idleSince = c.now()
		return
	}
	idle := c.now() - c.idleSince // less than 0 if the clock was set back
	if c.idleSince != 0 && max(idle, -idle) > longestIdle {
		c.lapsed = true
	}
	c.idleSince = 0
}

// noteReport follows a call of Fix or Still. The caller holds c.mu.
func (c *Client) noteReport() {
	if c.lapsed = false; c.idleSince != 0 {
		c.idleSince = c.now()
	}
}

// vouches reports whether the Client may still say that the device has not moved. The caller holds c.mu.
func (c *Client) vouches() bool {
	passed := c.now() - c.sureAt // less than 0 if the clock was set back
	return !c.lapsed && c.sureAt != 0 && -stillFor < passed && passed < stillFor
}

// located reports whether the session has a position that is not stale. The caller holds c.mu.
func (c *Client) located() bool {
	return (c.toldIn == c.session || c.reminded) && (c.stale == 0 || c.now()-c.toldAt < c.stale)
}

// skips reports whether a fix that was taken at a time of the device's clock is left out, as a
// still says the same. The caller holds c.mu.
func (c *Client) skips(f Fix, taken int64) bool {
	_, inDistress := c.sos[c.user]
	inDistress = inDistress || slices.ContainsFunc(c.outbox.waiting, (*choice).isSOS)
	allowed := c.background && !c.opt.NoStills && c.connected && c.measured && c.located() && !inDistress
	measured := rest.Fix{Lat: f.Lat, Lng: f.Lng, Accuracy: orNaN(f.Accuracy), Speed: orNaN(f.Speed), Battery: orNaN(f.Battery)}
	return c.filter.Skip(measured, taken, allowed)
}

func orNaN(v *float64) float64 {
	if v == nil {
		return math.NaN()
	}
	return *v
}

// rest says that the device has not moved if that is due within early, and returns when to look
// again, and whether a frame will be sent at once. every is the server's fix interval.
func (c *Client) rest(every, early time.Duration) (next time.Duration, said bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	located, interval := c.located(), every
	if located {
		interval = rest.Interval(c.saidAt.Sub(c.fixedAt), every, time.Duration(c.stale)*time.Millisecond)
	}
	if left := interval - time.Since(c.saidAt); left > early {
		return min(left, every), false // a fix may shorten the interval
	}
	c.saidAt = time.Now()
	if !c.vouches() || !located && c.pending.newest.Seq == 0 {
		return every, false
	}
	c.still = true
	return every, !c.holdsFixes() && (located || c.pending.len() == 0)
}

// takeStill returns the still that is due, or nil. If the session does not know the position, or the
// connection is new, it carries the newest fix. The caller holds c.mu.
func (c *Client) takeStill() []byte {
	if !c.still && !c.remind {
		return nil
	}
	located := c.opt.NoStills || c.located()
	if !located && c.pending.len() > 0 {
		return nil // the acknowledgement decides
	}
	still, f := c.still, &c.pending.newest
	c.still, c.remind = false, false
	frame := map[string]any{"type": "still"}
	// The server shows a fix that it has withheld only if the same connection has carried it.
	first := still && !c.delivered && !c.opt.NoStills && c.pending.len() == 0
	switch {
	case (!located || first) && f.Seq != 0:
		c.reminded, c.delivered, c.toldAt = true, true, c.now()
		frame["lat"], frame["lng"], frame["ts"] = f.Lat, f.Lng, f.TS
		if f.Accuracy != nil {
			frame["acc"] = *f.Accuracy
		}
		if f.Mock {
			frame["mock"] = true
		}
	case !still:
		return nil
	case located:
		c.toldAt = c.now()
	}
	return encode(frame)
}
