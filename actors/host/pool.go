package host

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/port"
)

// pool runs all I/O that may block. Each service has a lane of its own, so a slow one delays
// no other. A worker is started for a job, and ends when its lane is empty.
type pool struct {
	h       *Host
	tally   tally
	workers sync.WaitGroup

	mu    sync.Mutex
	lanes map[port.Lane]*lane // at most one per service and kind
	// The requests of the Server's actors end when the host begins to close; an application's finish.
	server, app *clients
	tied        *clients // the parent of all that end with their actors
}

// clients is the state that the lanes of some actors share.
type clients struct {
	context context.Context
	cancel  context.CancelFunc
	closed  bool // guarded by pool.mu
}

func (p *pool) clientsOf(of *port.Limits) *clients {
	if of.App {
		return p.app
	}
	return p.server
}

type lane struct {
	busy    int
	waiting []port.Job // in order
}

var (
	errQueueFull = fmt.Errorf("I/O queue: %w", ErrBusy)
	errNoAnswer  = errors.New("the handler panicked or gave no answer; see the log")
)

func newPool(h *Host) *pool {
	root := context.Background()
	return &pool{h: h, lanes: map[port.Lane]*lane{}, server: newClients(root), app: newClients(root), tied: newClients(root)}
}

func newClients(parent context.Context) *clients {
	ctx, cancel := context.WithCancel(parent)
	return &clients{context: ctx, cancel: cancel}
}

// submit runs j now or in its turn, or answers at once that the lane is full and returns
// false. Once the host takes no more, j gets no answer.
func (p *pool) submit(key port.Lane, j port.Job) bool {
	p.tally.posted.Add(1)
	err := p.enter(key, j)
	if errors.Is(err, ErrClosed) {
		p.refuse(key, j)
	} else if err != nil {
		p.finish(j, j.Fail(err))
		return false
	}
	return true
}

func (p *pool) enter(key port.Lane, j port.Job) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	l := p.lanes[key]
	if l == nil {
		l = &lane{}
		p.lanes[key] = l
	}
	switch {
	case p.clientsOf(key.Limits).closed || key.Limits.App && p.h.muted.Load():
		return ErrClosed
	case l.busy < key.Limits.Workers:
		l.busy++
		p.workers.Go(func() {
			for ok := true; ok; j, ok = p.next(l) {
				p.finish(j, p.run(key.Limits, j))
			}
		})
	case len(l.waiting) < key.Limits.Queue:
		l.waiting = append(l.waiting, j)
	default:
		return errQueueFull
	}
	return nil
}

// next returns the oldest waiting job, or releases the worker's place.
func (p *pool) next(l *lane) (j port.Job, ok bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(l.waiting) == 0 {
		l.busy--
		l.waiting = nil
		return port.Job{}, false
	}
	j, l.waiting[0] = l.waiting[0], port.Job{}
	l.waiting = l.waiting[1:]
	return j, true
}

func (p *pool) run(of *port.Limits, j port.Job) (answer actors.Message) {
	defer func() {
		if v := recover(); v != nil {
			p.h.faults.report(v, of.Name, j.From.Address)
		}
		if answer == nil {
			answer = j.Fail(errNoAnswer)
		}
	}()
	ctx, cancel := context.WithTimeout(p.clientsOf(of).context, of.Timeout)
	defer cancel()
	return j.Run(ctx)
}

// finish posts the answer before the job counts as done, see tally.
func (p *pool) finish(j port.Job, answer actors.Message) {
	p.h.answer(j.From, answer)
	p.tally.done.Add(1)
	p.h.idle.signal()
}

// refuse counts a job that comes too late, and logs it if it is an application's.
func (p *pool) refuse(key port.Lane, j port.Job) {
	if !key.Limits.App {
		p.forget(1)
		return
	}
	p.h.lose(j.From.Address, j.Fail(ErrClosed).(*actors.Result).Request, afterStop)
	p.tally.done.Add(1)
	p.h.idle.signal()
}

// forget counts jobs that will not run.
func (p *pool) forget(n int) {
	p.h.drop(afterStop, n)
	p.tally.done.Add(int64(n))
	p.h.idle.signal()
}

// stop cancels the running jobs of c, drops the waiting ones, and accepts no more. It returns
// the number of both.
func (p *pool) stop(c *clients) (unfinished int) {
	p.mu.Lock()
	c.closed = true
	dropped := 0
	for key, l := range p.lanes {
		if p.clientsOf(key.Limits) == c {
			dropped, unfinished = dropped+len(l.waiting), unfinished+len(l.waiting)+l.busy
			l.waiting = nil
		}
	}
	p.mu.Unlock()
	p.forget(dropped)
	c.cancel()
	return unfinished
}

// count returns the running and the waiting jobs of a class of services.
func (p *pool) count(of *port.Limits) (busy, waiting int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for key, l := range p.lanes {
		if key.Limits == of {
			busy += l.busy
			waiting += len(l.waiting)
		}
	}
	return busy, waiting
}
