package socket

import (
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/wire"
)

func (c *Conn) takeFar(f *wire.Frame) {
	far := c.sockets.ports.Far
	if far == nil {
		e := wire.NewError(wire.Unavailable, "", "This server shows friends only within the radius; its operator can set presence.far.")
		e.Temporary = false
		c.fail(f, e)
		return
	}
	c.ok(f) // before the list
	if c.wantFar(f.On) {
		far.Watch(c.user, c.id, f.On)
	}
}

// pushFar queues a change of the far friends, conflated like the near view. The caller
// holds c.mu.
func (c *Conn) pushFar(p *pending, change *model.Change) {
	for i := range change.Near {
		if change.Full || change.Near[i].Entered {
			c.out.meet(p, change.Near[i].Position.User)
		}
	}
	if p.far == nil {
		p.far = new(view)
	}
	c.sockets.hub.metrics.conflated.Add(float64(p.far.apply(change)))
	if p.far.empty() {
		p.far = nil
	}
}

// takeFarPage returns the entries of the next `far` frame, or nil. The caller holds c.mu.
func (c *Conn) takeFarPage(p *pending) *model.Change {
	if p.far == nil {
		return nil
	}
	page := new(model.Change)
	page.Full, page.Near, page.Gone = p.far.take(wire.PageEntries, nil, nil)
	if p.far.empty() {
		p.far = nil
	}
	c.out.framesOut++
	c.noteSent("far", noNote)
	return page
}

func (f *batch) far(page *model.Change) {
	f.buf = appendText(f.buf, func(b []byte) []byte { return wire.AppendFar(b, page.Full, page.Near, page.Gone) })
}
