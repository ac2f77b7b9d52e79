package kith

import (
	"math"
	"time"

	"github.com/kith-nearby/kith/internal/rest"
)

// stillFor is for how long after the last Fix or Still, in ms, the Client says by itself
// that the device has not moved. The server, too, lets a silent device stay no longer.
const stillFor = 3_600_000

// assure notes that the program has said where the device is, or that it has not moved.
// The caller holds c.mu.
func (c *Client) assure() { c.saidAt, c.sureAt = time.Now(), c.now() }

// skips reports whether a fix is left out, as a still says the same. The caller holds c.mu.
func (c *Client) skips(f Fix) bool {
	_, inDistress := c.sos[c.user]
	allowed := c.background && !c.opt.NoStills && c.connected && c.toldIn == c.session && !inDistress
	measured := rest.Fix{Lat: f.Lat, Lng: f.Lng, Accuracy: orNaN(f.Accuracy), Speed: orNaN(f.Speed), Battery: orNaN(f.Battery)}
	return c.filter.Skip(measured, takenAt(f.TS, c.now()), allowed)
}

func orNaN(v *float64) float64 {
	if v == nil {
		return math.NaN()
	}
	return *v
}

// rest says that the device has not moved if that is due within early, and returns when to look
// again. every is the server's fix interval. Where a server that has started anew does not know
// the position, it is told that.
func (c *Client) rest(every, early time.Duration) (next time.Duration, said bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	p := &c.pending
	known := p.len() > 0 || c.toldIn == c.session
	interval := every
	if known {
		interval = rest.Interval(c.saidAt.Sub(c.fixedAt), every, time.Duration(c.stale)*time.Millisecond)
	}
	if left := interval - time.Since(c.saidAt); left > early {
		return min(left, every), false // a fix may shorten the interval
	}
	c.saidAt = time.Now()
	passed := c.now() - c.sureAt // less than 0 if the clock was set back
	switch {
	case passed >= stillFor || passed <= -stillFor:
	case known:
		c.still, said = true, true
	case p.newest.Seq != 0:
		c.report(Fix{Lat: p.newest.Lat, Lng: p.newest.Lng, Accuracy: p.newest.Accuracy, Mock: p.newest.Mock})
	}
	return every, said
}
