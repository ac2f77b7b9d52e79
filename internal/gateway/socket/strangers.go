package socket

import (
	"math"
	"time"

	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/wire"
)

// For how long a user may meet strangers without saying so again.
const (
	strangersFor     = time.Hour
	strangersForMost = 24 * time.Hour
)

func (c *Conn) takeStrangers(f *wire.Frame) {
	strangers := c.sockets.ports.Strangers
	if strangers == nil {
		c.fail(f, edge.PortError(ports.ErrNoStrangers))
		return
	}
	if math.IsNaN(f.ForS) {
		f.ForS = strangersFor.Seconds()
	}
	if f.ForS < 1 || f.ForS > strangersForMost.Seconds() {
		c.fail(f, wire.NewError(wire.BadField, "for_s", "for_s must be from 1 to 86400 seconds."))
		return
	}
	until := presence.Millis(0)
	if f.On {
		until = edge.Millis(c.now().Add(time.Duration(f.ForS * float64(time.Second))))
	}
	ctx, cancel := c.choice(f)
	defer cancel()
	begin, err := strangers.Meet(ctx, c.user, until, f.Name)
	if err != nil {
		c.fail(f, edge.PortError(err))
		return
	}
	id := f.ID
	c.answer(func(b []byte) []byte { return wire.AppendDone(b, id, &wire.Done{Until: until}) }) // before the list that follows from it
	begin()
}

// lookout is what a client knows of strangers.
type lookout struct {
	version uint64
	known   *presence.Lookout // nil = nothing; in the background, the newest instead
}

// tellStrangers queues what the user is shown of strangers; of several only the last is
// sent. The caller holds c.mu.
func (c *Conn) tellStrangers(l *presence.Lookout) {
	if c.viewing&background != 0 {
		if c.lookout == nil {
			c.lookout = new(lookout)
		}
		c.lookout.known = l
		return
	}
	c.waiting().strangers = l
	c.wake()
}

// takeLookout moves to f what has changed of that for the client. The caller holds c.mu.
func (c *Conn) takeLookout(f *batch, p *pending) {
	l := p.strangers
	if p.strangers = nil; l == nil {
		return
	}
	if c.lookout == nil {
		c.lookout = new(lookout)
	}
	c.lookout.version++
	before := c.lookout.known
	full := before == nil || before.On != l.On
	near, gone := l.Near, []presence.StrangerID(nil)
	if !full {
		near, gone = changedStrangers(before.Near, l.Near)
	}
	c.lookout.known = l
	f.buf = appendText(f.buf, func(b []byte) []byte {
		return wire.AppendStrangers(b, c.lookout.version, full, l, near, gone)
	})
	c.framesOut++
	c.noteSent("strangers", noNote)
}

// changedStrangers returns who is new in is, or not as in was, and who has left.
func changedStrangers(was, is []presence.Stranger) (near []presence.Stranger, gone []presence.StrangerID) {
	known := make(map[presence.StrangerID]presence.Stranger, len(was))
	for _, s := range was {
		known[s.ID] = s
	}
	for _, s := range is {
		if before, ok := known[s.ID]; !ok || before != s {
			near = append(near, s)
		}
		delete(known, s.ID)
	}
	for _, s := range was {
		if _, left := known[s.ID]; left {
			gone = append(gone, s.ID)
		}
	}
	return near, gone
}
