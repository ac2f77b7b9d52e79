package cli

import (
	"io"
	"os/signal"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
)

const (
	outletBytes = 1 << 20     // that wait for a reader
	lastWords   = time.Second // for what waits when the process ends
)

// outlet passes on what a server says and never waits for a reader: a pipe that
// nobody empties, or whose reader has ended, must not stop a node. What finds no
// room is dropped and counted, a write at a time, so no line is cut.
type outlet struct {
	to      io.Writer
	dropped *atomic.Uint64 // writes

	mu     sync.Mutex
	next   []byte // what waits
	writes uint64 // in next

	woken chan struct{} // has room for one
	over  chan struct{} // closed when nobody writes any more
	done  chan struct{} // closed when all is said
}

// behind is what an outlet or a renamer writes to, or w itself.
func behind(w io.Writer) io.Writer {
	switch w := w.(type) {
	case *outlet:
		return behind(w.to)
	case *renamer:
		return behind(w.to)
	}
	return w
}

func newOutlet(to io.Writer, dropped *atomic.Uint64) *outlet {
	o := &outlet{to: to, dropped: dropped, woken: make(chan struct{}, 1), over: make(chan struct{}), done: make(chan struct{})}
	go o.pass()
	return o
}

// Write implements io.Writer. It always takes all.
func (o *outlet) Write(p []byte) (int, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if len(o.next)+len(p) > outletBytes {
		o.dropped.Add(1)
		return len(p), nil
	}
	o.next = append(o.next, p...)
	o.writes++
	select {
	case o.woken <- struct{}{}:
	default:
	}
	return len(p), nil
}

func (o *outlet) pass() {
	defer close(o.done)
	var spare []byte
	for last := false; !last; {
		select {
		case <-o.woken:
		case <-o.over:
			last = true
		}
		o.mu.Lock()
		now, writes := o.next, o.writes
		o.next, o.writes = spare[:0], 0
		o.mu.Unlock()
		if len(now) > 0 {
			if _, err := o.to.Write(now); err != nil {
				o.dropped.Add(writes) // the reader may come back: the next are tried again
			}
		}
		spare = now
	}
}

// end passes on what waits, for at most so long.
func (o *outlet) end(within time.Duration) {
	close(o.over)
	select {
	case <-o.done:
	case <-time.After(within):
	}
}

// serve makes c that of a server, which goes on whatever becomes of those who read
// what it says. It returns how much was not said. run ends it.
func (c *console) serve() (dropped func() uint64) {
	signal.Ignore(syscall.SIGPIPE) // a write fails instead of ending the process
	lost := new(atomic.Uint64)
	out, err := newOutlet(c.out, lost), newOutlet(c.err, lost)
	c.out, c.err = out, err
	c.end = func() {
		began := time.Now()
		out.end(lastWords)
		err.end(max(0, lastWords-time.Since(began)))
	}
	return lost.Load
}
