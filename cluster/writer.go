package cluster

// write sends acknowledgements and the backlog. After an error the reader still delivers
// what has arrived, and then finds that the stream has ended.
func (p *peer) write(s *stream) {
	for f := p.next(s, false); f != nil; f = p.next(s, true) {
		if s.send(f) != nil {
			return
		}
	}
	s.end()
}

// next waits until the connection is free, and returns a frame to write, or nil if the stream should end.
func (p *peer) next(s *stream, wrote bool) encoded {
	p.mu.Lock()
	defer p.mu.Unlock()
	s.writing = s.writing && !wrote
	for ; ; p.changed.Wait() {
		if s.writing {
			continue
		}
		if p.stream != s {
			return nil
		}
		if f := p.due(s); f != nil || p.closing {
			s.writing = true
			return f
		}
	}
}

// due returns the next frame for the writer, or nil. p.mu is held.
func (p *peer) due(s *stream) encoded {
	if s.unflushed {
		s.unflushed = false
		return encoded{}
	}
	if ack := s.ack; ack != 0 {
		s.ack = 0
		return ackFrame(ack)
	}
	return p.backlog.next()
}

// send adds a batch to the backlog. It waits while that is full or there is no stream, so
// that the caller can replace outdated messages meanwhile.
func (p *peer) send(batch []byte) error {
	f := encode(0, batch)
	p.mu.Lock()
	defer p.mu.Unlock()
	for ; !p.closing && p.ctx.Err() == nil; p.changed.Wait() {
		if p.unreachable {
			return ErrBroken
		}
		if p.stream != nil && !p.backlog.full() {
			p.add(f)
			p.changed.Broadcast()
			return nil
		}
	}
	return ErrGone
}

// add numbers a frame and appends it to the backlog. p.mu is held.
func (p *peer) add(f encoded) {
	f.setNumber(p.count.Out())
	p.backlog.add(f)
	p.s.metrics.out.add(len(f.batch()))
}

// enqueue is send for an idle stream, without waking the writer.
func (p *peer) enqueue(batch []byte) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	s := p.stream
	if s == nil || s.writing || s.unflushed || p.closing || p.ctx.Err() != nil || p.backlog.full() || p.backlog.pending() {
		return false
	}
	p.add(encode(0, batch))
	return true
}

// flush writes one frame on the caller's goroutine, and leaves the rest to the writer.
func (p *peer) flush() {
	p.mu.Lock()
	defer p.mu.Unlock()
	s := p.stream
	if s == nil {
		return
	}
	if !s.writing && !s.unflushed && p.backlog.pending() {
		f := p.backlog.next()
		s.writing = true
		p.mu.Unlock()
		all := s.trySend(f)
		p.mu.Lock()
		s.writing, s.unflushed = false, !all
	}
	if s.unflushed || s.ack != 0 || p.stream != s || p.closing || p.backlog.pending() {
		p.changed.Broadcast()
	}
}

// acknowledge has the writer acknowledge all that has arrived.
func (p *peer) acknowledge(s *stream) { p.update(func() { s.ack = p.count.Expect }) }

// acknowledged drops the batches that the other node has, and wakes a Send that waits for that.
func (p *peer) acknowledged(expect uint64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.backlog.full() {
		p.changed.Broadcast()
	}
	p.backlog.trim(expect)
}
