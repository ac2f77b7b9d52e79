package socket

import (
	"runtime"
	"sync"
)

const (
	// spareWriters is the number of idle goroutines that the pool keeps.
	spareWriters = 8
	// queuedPerWriter is the queue length per running writer at which another one starts.
	queuedPerWriter = 32
	// pooledBatches is how many batches in a row one connection gets from a pooled writer.
	pooledBatches = 4
)

// writerPool flushes connections in arrival order on a few goroutines, which saves a new
// goroutine and its stack growth for each push. A writer leaves the pool before it does
// anything that may block, so no connection waits for another's client.
type writerPool struct {
	work *sync.WaitGroup // counts the goroutines
	most int             // limit of running

	mu         sync.Mutex
	head, tail *Conn // linked by nextFlush; output.flushing keeps a connection from being queued twice
	queued     int
	running    int
	spare      []chan bool // true resumes a writer, false ends it
	stopped    bool
}

func (p *writerPool) start(work *sync.WaitGroup) {
	p.work, p.most, p.running = work, runtime.GOMAXPROCS(0), spareWriters
	for range spareWriters {
		work.Go(p.run)
	}
}

// stop ends the idle writers. Connections that are added later are still flushed.
func (p *writerPool) stop() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, resume := range p.spare {
		resume <- false
	}
	p.spare, p.stopped = nil, true
}

func (p *writerPool) add(c *Conn) {
	p.mu.Lock()
	if p.head == nil {
		p.head = c
	} else {
		p.tail.nextFlush = c
	}
	p.tail = c
	p.queued++
	p.unlockAndGrow()
}

// unlockAndGrow starts another writer if the queue needs one.
func (p *writerPool) unlockAndGrow() {
	if p.running >= p.most || p.queued <= p.running*queuedPerWriter {
		p.mu.Unlock()
		return
	}
	p.running++
	last := len(p.spare) - 1
	if last < 0 {
		p.mu.Unlock()
		p.work.Go(p.run)
		return
	}
	resume := p.spare[last]
	p.spare = p.spare[:last]
	p.mu.Unlock()
	resume <- true
}

func (p *writerPool) run() {
	resume, f := make(chan bool, 1), batches.Get().(*batch)
	defer batches.Put(f)
	f.pool = p
	for {
		c, spare := p.next(f, resume)
		switch {
		case c != nil:
			c.flushWith(f)
		case spare && <-resume:
			f.pool = p
		default:
			return
		}
	}
}

// next returns a connection for the writer that owns f. If there is none, it reports
// whether the writer was kept as a spare.
func (p *writerPool) next(f *batch, resume chan bool) (c *Conn, spare bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if f.pool != nil {
		p.running--
	}
	if c = p.head; c != nil && p.running < p.most {
		if p.head, c.nextFlush = c.nextFlush, nil; p.head == nil {
			p.tail = nil
		}
		p.queued--
		p.running++
		f.pool = p
		return c, false
	}
	f.pool = nil
	if spare = !p.stopped && len(p.spare) < spareWriters; spare {
		p.spare = append(p.spare, resume)
	}
	return nil, spare
}

// mayBlock takes the calling writer out of the pool for the rest of this flush.
func (f *batch) mayBlock() {
	if p := f.pool; p != nil {
		f.pool = nil
		p.mu.Lock()
		p.running--
		p.unlockAndGrow()
	}
}
