package socket

import (
	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/wire"
)

func (c *Conn) takeStrangers(f *wire.Frame) {
	change, bad := f.MeetingChange(edge.Millis(c.now()))
	if bad != nil {
		c.fail(f, bad)
		return
	}
	port := c.sockets.ports.Strangers
	if port == nil {
		c.fail(f, edge.PortError(ports.ErrNoStrangers))
		return
	}
	ctx, cancel := c.choice(f)
	defer cancel()
	c.mu.Lock()
	var pools model.Pools
	if c.pools != nil {
		pools = *c.pools
	}
	c.out.strangerState().storing = true
	c.mu.Unlock()
	begin, err := port.OptIn(ctx, c.user, change, pools)
	if err != nil {
		c.fail(f, edge.PortError(err))
		c.endStoring(false)
		return
	}
	id := f.ID
	c.answer(func(b []byte) []byte { return wire.AppendDone(b, id, &wire.Done{Until: change.Until}) }) // before the list that follows from it
	c.endStoring(change.Until == 0)
	begin()
}

// endStoring follows the answer to a request for strangers.
func (c *Conn) endStoring(optedOut bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	s := c.out.lookout
	early := s.early
	s.storing, s.early, s.owed = false, nil, s.owed || optedOut
	if early != nil && c.phase == open {
		c.tellStrangers(early)
	}
}

// strangerSide is the side of privacy cells in metres, or 0 if strangers are disabled.
func (c *Conn) strangerSide() int {
	if port := c.sockets.ports.Strangers; port != nil {
		return port.Side()
	}
	return 0
}

// lookout is what a client knows of strangers.
type lookout struct {
	version uint64
	known   *model.Lookout // nil = nothing; in the background, the newest instead

	// The actor ends the list twice if the change log brings it an opt-out before the request
	// does. The client gets one frame, after the answer.
	storing bool           // a request is being stored
	early   *model.Lookout // the end of the list, if it came meanwhile
	owed    bool           // no frame has followed the answer to an opt-out yet
}

// strangerState returns o.lookout, which it creates if necessary.
func (o *output) strangerState() *lookout {
	if o.lookout == nil {
		o.lookout = new(lookout)
	}
	return o.lookout
}

// tellStrangers queues what the user is shown of strangers; of several only the last is
// sent. The caller holds c.mu.
func (c *Conn) tellStrangers(l *model.Lookout) {
	if s := c.out.lookout; s != nil && s.storing && l != nil {
		if !l.On {
			s.early = l
			return
		}
		s.early = nil
	}
	if c.out.viewing&background != 0 {
		c.out.strangerState().known = l
		return
	}
	c.out.waiting().strangers = l
	c.wake()
}

// takeLookout moves to f what has changed of that for the client. The caller holds c.mu.
func (c *Conn) takeLookout(f *batch, p *pending) {
	l := p.strangers
	if p.strangers = nil; l == nil {
		return
	}
	before := c.out.strangerState().known
	full := before == nil || before.On != l.On
	if endsAgain := !full && !l.On && !c.out.lookout.owed; endsAgain {
		return
	}
	c.out.lookout.version++
	c.out.lookout.owed = false
	near, gone := l.Near, []model.StrangerID(nil)
	if !full {
		near, gone = changedStrangers(before.Near, l.Near)
	}
	c.out.lookout.known = l
	f.buf = appendText(f.buf, func(b []byte) []byte {
		return wire.AppendStrangers(b, c.out.lookout.version, full, l, near, gone)
	})
	c.out.framesOut++
	c.noteSent("strangers", noNote)
}

// changedStrangers returns who is new in is, or not as in was, and who has left.
func changedStrangers(was, is []model.Stranger) (near []model.Stranger, gone []model.StrangerID) {
	known := make(map[model.StrangerID]model.Stranger, len(was))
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
