package cluster

import (
	"time"

	"github.com/kith-nearby/kith/internal/mesh"
)

// unreachableReceiver is a Receiver that wants to know when a member is given up (L12).
type unreachableReceiver interface {
	// Unreachable says that nothing has come from a member for a long time. Resync follows when
	// there is a stream again. It must neither wait nor call the link.
	Unreachable(mesh.Node)
}

// noteSilence records since when a node has been silent, unless an earlier peer has, and returns
// when to give it up. Gossip may drop a node and show it again while the link stays down. s.mu is held.
func (s *Streams) noteSilence(n mesh.Node, since time.Time) (giveUpAt time.Time) {
	if s.silent == nil {
		s.silent = map[mesh.Node]time.Time{}
	}
	if _, known := s.silent[n]; !known {
		s.silent[n] = since
	}
	return s.silent[n].Add(s.cfg.silence())
}

// awaitFirstStream starts the watch over a new peer. s.mu is held.
func (p *peer) awaitFirstStream() {
	giveUpAt := p.s.noteSilence(p.node, time.Now())
	p.deadline = time.NewTimer(max(time.Until(giveUpAt), helloTimeout))
	p.s.work.Go(p.watch)
}

func (p *peer) streamBegan() {
	p.s.mu.Lock()
	defer p.s.mu.Unlock()
	delete(p.s.silent, p.node)
	p.deadline.Stop()
}

func (p *peer) streamEnded(lastHeard time.Time) {
	p.s.mu.Lock()
	defer p.s.mu.Unlock()
	p.deadline.Reset(time.Until(p.s.noteSilence(p.node, lastHeard)))
}

// watch runs until the node is no member any more.
func (p *peer) watch() {
	defer p.deadline.Stop()
	for {
		select {
		case <-p.deadline.C:
			p.update(p.giveUp)
		case <-p.ctx.Done():
			return
		}
	}
}

// giveUp drops what waits for the node, since old positions would be shown as new when the link
// returns. p.mu is held, so that the receiver learns of this before the next stream's Resync.
func (p *peer) giveUp() {
	if p.stream != nil || p.closing {
		return
	}
	p.unreachable, p.backlog, p.knows = true, backlog{}, 0
	p.count.Out() // the gap tells the other node, if a hello is already under way
	if r, ok := p.s.receiver.(unreachableReceiver); ok {
		r.Unreachable(p.node)
	}
}
