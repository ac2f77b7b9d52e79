package cluster

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/internal/registry"
)

// peer is another node, for as long as it is a member.
type peer struct {
	s          *Streams
	node       mesh.Node
	self, life registry.Life // ours and its own
	address    string        // of its link port
	process    process
	ctx        context.Context
	cancel     context.CancelFunc
	session    uint64
	newcomer   bool        // nothing for the node was dropped since it became a member
	deadline   *time.Timer // runs while there is no stream; see giveUp

	turn sync.Mutex // one stream at a time; held while it lasts

	mu      sync.Mutex
	changed sync.Cond // of the fields below, or ctx has ended
	count   Count
	knows   uint64 // the other node's session; 0 = none
	backlog backlog
	stream  *stream // nil = none
	closing bool    // Send takes no more, and the stream ends once all is written

	unreachable bool // Send fails until the next stream
}

// stream is the state of one connection's exchange of frames.
type stream struct {
	*direct
	end   func() // ends it after what was written; only the writer calls it
	abort func() // ends it at once; may be called again

	// peer.mu guards these.
	ack       uint64 // to be sent; 0 = none is due
	writing   bool   // the writer or a Flush is using the connection
	unflushed bool   // a Flush has left part of its frame to the writer
}

// process owns the connections of Dial. Unlike a stream, they survive when either end
// registers again under a new epoch.
type process struct {
	ctx    context.Context
	cancel context.CancelFunc
}

func newPeer(s *Streams, m *Member) *peer {
	p := &peer{s: s, node: m.Node, self: s.self, life: m.Life, address: m.Link, count: NewCount(), session: rand.Uint64() | 1}
	p.changed.L = &p.mu
	ctx, cancel := context.WithCancel(context.Background())
	p.ctx, p.cancel = ctx, func() {
		cancel()
		p.update(func() {})
	}
	return p
}

// update changes the state, and wakes Send and the writer.
func (p *peer) update(change func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	change()
	p.changed.Broadcast()
}

// dial keeps a stream to the node, until it is no member any more.
func (p *peer) dial() {
	wait, log := p.s.cfg.Retry/16, p.s.cfg.log()
	for failures := 0; p.ctx.Err() == nil && !p.s.over(); {
		met, err := p.call()
		if met {
			failures, wait = 0, p.s.cfg.Retry/16
		} else if failures++; failures == patience {
			log.Warn("cannot connect to a node; its users and this node's users cannot see each other", "instance", p.life.String(), "address", p.address, "err", err)
		}
		pause(p.ctx, wait)
		wait = min(2*wait, p.s.cfg.Retry)
	}
}

// patience is how many streams in a row may fail before it is worth a line. The first
// ones do when two nodes start, until each knows the other.
const patience = 6

// helloTimeout is how long the exchange of hellos may take.
const helloTimeout = 5 * time.Second

// call is one stream, from its beginning to its end. met: there was one.
func (p *peer) call() (met bool, err error) {
	secure, err := dial(p.ctx, p.s.cfg.Network, p.s.keys, p.address, directProtocol)
	if err != nil {
		return false, err
	}
	s := p.s.newDirect(secure)
	defer s.abort()
	defer context.AfterFunc(p.ctx, s.abort)()
	deadline := time.AfterFunc(helloTimeout, s.abort)
	defer deadline.Stop()
	p.turn.Lock()
	defer p.turn.Unlock()
	mine := p.hello()
	if err := s.send(mine.frame()); err != nil {
		return false, err
	}
	h, err := s.receiveHello()
	if err != nil {
		return false, fmt.Errorf("no hello from the other node, which may not know this one yet: %w", err)
	}
	if h.From != p.life || h.To != p.self {
		return false, errHello
	}
	deadline.Stop()
	p.run(s, &mine, &h)
	return true, nil
}

var errUnexpected = errors.New("cluster: the calling node is not known yet, or it called the wrong node")

// accept serves a stream that another node began. The caller aborts it afterwards.
func (s *Streams) accept(in *stream) error {
	deadline := time.AfterFunc(helloTimeout, in.abort)
	defer deadline.Stop()
	h, err := in.receiveHello()
	if err != nil {
		return err
	}
	p := s.expected(&h)
	if p == nil {
		return errUnexpected
	}
	defer context.AfterFunc(p.ctx, in.abort)()
	p.finish() // the node has begun anew, so the stream before has ended
	p.turn.Lock()
	defer p.turn.Unlock()
	mine := p.hello()
	if err := in.send(mine.frame()); err != nil {
		return err
	}
	deadline.Stop()
	p.run(in, &mine, &h)
	return nil
}

func (s *stream) receiveHello() (hello, error) {
	f, err := s.receive()
	if err != nil {
		return hello{}, err
	}
	return readHello(&f)
}

func (p *peer) hello() hello {
	p.mu.Lock()
	defer p.mu.Unlock()
	return hello{From: p.self, To: p.life, Count: p.count, Session: p.session, Knows: p.knows}
}

// meet prepares for a new stream, and reports whether batches were lost. Both ends come to
// the same answer. p.mu is held.
func (p *peer) meet(mine, other *hello) (lost bool) {
	if mine.resumes(other) {
		p.backlog.trim(other.Count.Expect)
		p.backlog.written = 0
		p.s.metrics.resent.Add(float64(len(p.backlog.frames)))
		return false
	}
	p.backlog, p.knows = backlog{}, other.Session
	p.count.Meet(other.Count)
	return true
}

// run serves a stream after the hellos, until it ends.
func (p *peer) run(s *stream, mine, other *hello) {
	var lost, untouched bool
	p.update(func() {
		untouched = p.newcomer && p.knows == 0 && p.count == NewCount()
		lost = p.meet(mine, other) || p.unreachable
		p.stream, p.unreachable = s, false
	})
	p.streamBegan()
	p.s.metrics.links.Inc()
	defer p.s.metrics.links.Dec()
	var writer sync.WaitGroup
	writer.Go(func() { p.write(s) })
	switch {
	case untouched:
		p.s.meet(p.node)
	case lost:
		p.s.resync(p.node)
	}
	err := p.read(s)
	p.s.cfg.log().Info("the stream to a node ended", "instance", p.life.String(), "err", err)
	p.finish()
	p.streamEnded(s.socket.heard)
	writer.Wait()
}

// read starts the reader, and sends keepalives until the stream ends.
func (p *peer) read(s *stream) error {
	r := &reader{p: p, s: s, ended: make(chan error, 1)}
	go r.read()
	keepalive := time.NewTicker(p.s.cfg.Keepalive)
	defer keepalive.Stop()
	for {
		select {
		case err := <-r.ended:
			return err
		case <-keepalive.C:
			p.acknowledge(s)
		}
	}
}

// close ends the stream once all has been sent, and waits for that.
func (p *peer) close() {
	p.update(func() { p.closing = true })
	p.turn.Lock()
	defer p.turn.Unlock()
	p.cancel()
}

// finish aborts the stream, if there is one. Send then waits for the next.
func (p *peer) finish() {
	var s *stream
	p.update(func() { s, p.stream = p.stream, nil })
	if s != nil {
		s.abort()
	}
}
