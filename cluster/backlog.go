package cluster

// frameOverhead is added to the size of each batch, so that the window also limits their number.
const frameOverhead = 64

// ackEvery is how many bytes a node receives before it acknowledges them. It is less than
// the window, so a sender that waits always gets an acknowledgement, and no timer is needed.
const ackEvery = window / 8

// backlog holds the frames that the other node is not known to have, in order. It has no lock.
type backlog struct {
	frames  []encoded
	written int // how many of them the present stream has taken
	bytes   int
}

func (b *backlog) full() bool { return b.bytes >= window }

// pending reports whether the stream has not taken all frames.
func (b *backlog) pending() bool { return b.written < len(b.frames) }

func (b *backlog) add(f encoded) {
	b.frames = append(b.frames, f)
	b.bytes += f.cost()
}

// next returns the first frame that the stream has not taken, or nil.
func (b *backlog) next() encoded {
	if !b.pending() {
		return nil
	}
	b.written++
	return b.frames[b.written-1]
}

// trim drops the frames with numbers below expect.
func (b *backlog) trim(expect uint64) {
	for len(b.frames) > 0 && b.frames[0].number() < expect {
		b.bytes -= b.frames[0].cost()
		b.frames[0] = nil
		b.frames, b.written = b.frames[1:], max(b.written-1, 0)
	}
}
