package cluster

import (
	"context"
	"encoding/binary"
	"math/rand/v2"
	"sync"

	"google.golang.org/grpc"

	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/registry"
)

// peer is another node, for as long as it is a member.
type peer struct {
	s          *Streams
	node       presence.Node
	self, life registry.Life // ours and its own
	address    string        // of its link port
	process    process
	ctx        context.Context
	cancel     context.CancelFunc
	session    uint64

	turn sync.Mutex // one stream at a time; held while it lasts

	mu      sync.Mutex
	changed sync.Cond // of the fields below, or ctx has ended
	count   Count
	knows   uint64 // the other node's session; 0 = none
	backlog backlog
	stream  *stream // nil = none
	closing bool    // Send takes no more, and the stream ends once all is written
}

// stream is the state of one gRPC stream. peer.mu guards ack.
type stream struct {
	pipe
	end   func() // ends it after what was written; only the writer calls it
	abort func() // ends it at once
	acks  bool   // the other node sends and understands acknowledgements
	ack   uint64 // to be sent; 0 = none is due
}

// process owns the connections of Dial. Unlike a stream, they survive when either end
// registers again under a new epoch.
type process struct {
	ctx    context.Context
	cancel context.CancelFunc
}

// pipe is either end of a gRPC stream.
type pipe interface {
	SendMsg(m any) error
	RecvMsg(m any) error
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
func (p *peer) dial(address string) {
	conn, err := grpc.NewClient("passthrough:///"+address, p.s.dial...)
	if err != nil {
		p.s.cfg.log().Error("a node has an address that cannot be dialled", "instance", p.life.String(), "err", err)
		return
	}
	defer conn.Close()
	wait, log := p.s.cfg.Retry/16, p.s.cfg.log()
	for failures := 0; p.ctx.Err() == nil && !p.s.over(); {
		met, err := p.call(conn)
		if met {
			failures, wait = 0, p.s.cfg.Retry/16
		} else if failures++; failures == patience {
			log.Warn("cannot connect to a node; its users and this node's users cannot see each other", "instance", p.life.String(), "address", address, "err", err)
		}
		pause(p.ctx, wait)
		wait = min(2*wait, p.s.cfg.Retry)
	}
}

// patience is how many streams in a row may fail before it is worth a line. The first
// ones do when two nodes start, until each knows the other.
const patience = 6

// call is one stream, from its beginning to its end. met: there was one.
func (p *peer) call(conn *grpc.ClientConn) (met bool, err error) {
	ctx, cancel := context.WithCancel(p.ctx)
	defer cancel()
	pipe, err := conn.NewStream(ctx, &description, "/"+service+"/"+method)
	if err != nil {
		return false, err
	}
	p.turn.Lock()
	defer p.turn.Unlock()
	mine := p.hello()
	if err := pipe.SendMsg(mine.frame()); err != nil {
		return false, err
	}
	var f frame
	if err := pipe.RecvMsg(&f); err != nil {
		return false, err
	}
	h, err := readHello(&f)
	f.free()
	if err != nil || h.From != p.life || h.To != p.self {
		return false, errHello
	}
	p.run(&stream{pipe: pipe, end: func() { _ = pipe.CloseSend() }, abort: cancel}, &mine, &h)
	return true, nil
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
	return p.count.Meet(other.Count) || other.Session != 0
}

// run serves a stream after the hellos, until it ends.
func (p *peer) run(s *stream, mine, other *hello) {
	var lost bool
	s.acks = other.Session != 0
	p.update(func() { lost, p.stream = p.meet(mine, other), s })
	p.s.metrics.links.Inc()
	defer p.s.metrics.links.Dec()
	var writer sync.WaitGroup
	writer.Go(func() { p.write(s) })
	if lost {
		p.s.resync(p.node)
	}
	err := p.read(s)
	p.s.cfg.log().Info("the stream to a node ended", "instance", p.life.String(), "err", err)
	p.finish()
	writer.Wait()
}

// read delivers batches and takes acknowledgements. It never writes: if both nodes' readers
// waited for flow control, neither would go on.
func (p *peer) read(s *stream) error {
	var f frame
	defer f.free()
	for unacknowledged := 0; ; f.free() {
		if err := s.RecvMsg(&f); err != nil {
			return err
		}
		if f.number == 0 {
			expect, err := readAck(&f)
			if err != nil {
				return err
			}
			p.update(func() { p.backlog.trim(expect) })
			continue
		}
		p.s.metrics.in.add(len(f.batch))
		p.mu.Lock()
		lost := p.count.In(f.number)
		p.mu.Unlock()
		if len(f.batch) > 0 {
			p.s.receiver.Receive(p.node, f.batch)
		}
		if lost {
			p.s.resync(p.node)
		}
		if unacknowledged += len(f.batch) + frameOverhead; s.acks && unacknowledged >= ackEvery {
			unacknowledged = 0
			p.update(func() { s.ack = p.count.Expect })
		}
	}
}

// write sends acknowledgements and the backlog. After an error the reader still delivers
// what has arrived, and then finds that the stream has ended.
func (p *peer) write(s *stream) {
	for f := p.next(s); f != nil; f = p.next(s) {
		if s.SendMsg(f) != nil {
			return
		}
	}
	s.end()
}

// next waits for a frame to write. It returns nil when the stream should end.
func (p *peer) next(s *stream) encoded {
	p.mu.Lock()
	defer p.mu.Unlock()
	for ; p.stream == s; p.changed.Wait() {
		if ack := s.ack; ack != 0 {
			s.ack = 0
			return ackFrame(ack)
		}
		f := p.backlog.next()
		if f != nil && !s.acks {
			p.backlog.trim(f.number() + 1)
			p.changed.Broadcast()
		}
		if f != nil || p.closing {
			return f
		}
	}
	return nil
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

// send adds a batch to the backlog. It waits while that is full or there is no stream, so
// that the caller can replace outdated messages meanwhile.
func (p *peer) send(batch []byte) error {
	f := encode(0, batch)
	p.mu.Lock()
	defer p.mu.Unlock()
	for ; !p.closing && p.ctx.Err() == nil; p.changed.Wait() {
		if p.stream != nil && !p.backlog.full() {
			binary.LittleEndian.PutUint64(f, p.count.Out())
			p.backlog.add(f)
			p.changed.Broadcast()
			p.s.metrics.out.add(len(batch))
			return nil
		}
	}
	return ErrGone
}
