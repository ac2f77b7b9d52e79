package host

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/presence"
)

// job is one question of an actor to the world outside.
type job struct {
	from   origin
	kind   actors.EffectKind // LoadFriends, LoadFriend, Remember, Permit, Consult, Locate or Call
	friend presence.UserID
	value  any     // of the effect: Remember, Permit, Consult, Call
	lookup *lookup // Locate
}

// loads are workers that ask the store, or the Locator, for actors. The
// answer goes to the same life of the actor that asked.
type loads struct {
	h       *Host
	jobs    chan job
	tally   tally
	asking  context.Context    // over: nobody is asked any more
	stop    context.CancelFunc // cancels what is under way, and drops what waits
	quit    chan struct{}      // closed: the workers end
	workers sync.WaitGroup
}

var (
	errLoadQueue = fmt.Errorf("I/O queue: %w", ErrBusy)
	errNoAnswer  = errors.New("the I/O handler failed")
)

func newLoads(h *Host, queue int) *loads {
	l := &loads{h: h, jobs: make(chan job, queue), quit: make(chan struct{})}
	l.asking, l.stop = context.WithCancel(context.Background())
	return l
}

func (l *loads) start(workers int) {
	for range workers {
		l.workers.Go(l.work)
	}
}

// submit queues j, or answers at once that too many wait. Once the host closes it
// gets no answer.
func (l *loads) submit(j job) {
	l.tally.posted.Add(1)
	if l.asking.Err() != nil {
		l.forget()
		return
	}
	select {
	case l.jobs <- j:
	default:
		l.h.metrics.refused.Inc()
		l.finish(j, j.failed(errLoadQueue))
	}
}

func (l *loads) work() {
	for {
		select {
		case <-l.quit:
			l.empty()
			return
		case j := <-l.jobs:
			if l.asking.Err() != nil {
				l.forget()
			} else {
				l.finish(j, l.ask(j))
			}
		}
	}
}

// empty drops what waits.
func (l *loads) empty() {
	for {
		select {
		case <-l.jobs:
			l.forget()
		default:
			return
		}
	}
}

// forget counts a job that nobody will do any more.
func (l *loads) forget() {
	l.h.drop(afterStop, 1)
	l.tally.done.Add(1)
	l.h.idle.signal()
}

// finish posts the answer before the job counts as done, see tally.
func (l *loads) finish(j job, answer actors.Message) {
	l.h.answer(j.from, answer)
	l.tally.done.Add(1)
	l.h.idle.signal()
}

func (l *loads) ask(j job) (answer actors.Message) {
	if j.kind == actors.Locate {
		return j.lookup.elsewhere(l.asking)
	}
	answer = j.failed(errNoAnswer)
	defer func() {
		if v := recover(); v != nil {
			l.h.faults.report(v, "load", j.from.Address)
		}
	}()
	ctx, cancel := context.WithTimeout(l.asking, l.h.cfg.LoadTimeout)
	defer cancel()
	user := presence.UserID(j.from.ID)
	switch j.kind {
	case actors.Call:
		value, err := l.h.ports.Services.find(j.value).call(ctx, j.value)
		return &actors.Result{Request: j.value, Value: value, Err: err}
	case actors.LoadFriends:
		l.h.metrics.readAll.Inc()
		if a := l.h.ports.Loader.LoadFriends(ctx, user); a != nil {
			return a
		}
	case actors.LoadFriend:
		l.h.metrics.readOne.Inc()
		if a := l.h.ports.Loader.LoadFriend(ctx, user, j.friend); a != nil {
			return a
		}
	case actors.Remember:
		if a := l.h.ports.Loader.Remember(ctx, user, j.value.(*actors.Remembering)); a != nil {
			return a
		}
	case actors.Permit:
		if a := l.h.ports.Loader.Permit(ctx, user, j.value.(*actors.Permitting)); a != nil {
			return a
		}
	case actors.Consult:
		if l.h.ports.Counsel == nil {
			break
		}
		if a := l.h.ports.Counsel.Consult(ctx, presence.RoomKey(j.from.ID), j.value.(*actors.RoomWish)); a != nil {
			return a
		}
	}
	return answer
}

// failed is the answer that says err; of a Locate, who is here.
func (j *job) failed(err error) actors.Message {
	switch j.kind {
	case actors.LoadFriend:
		return &actors.FriendLoaded{Friendship: presence.Friendship{Friend: j.friend}, Err: err}
	case actors.Remember:
		return &actors.Remembered{Err: err}
	case actors.Consult:
		return &actors.Consulted{Wish: j.value.(*actors.RoomWish), Err: err}
	case actors.Permit:
		return &actors.Permitted{Err: err}
	case actors.Call:
		return &actors.Result{Request: j.value, Err: err}
	case actors.Locate:
		return j.lookup.join(nil)
	}
	return &actors.FriendsLoaded{Err: err}
}

// close ends the workers.
func (l *loads) close(ctx context.Context) error {
	l.stop()
	close(l.quit)
	return waitFor(ctx, &l.workers)
}

// waitFor waits for wg, but no longer than ctx.
func waitFor(ctx context.Context, wg *sync.WaitGroup) error {
	done := make(chan struct{})
	go func() {
		wg.Wait()
		close(done)
	}()
	return waitClosed(ctx, done)
}

func waitClosed(ctx context.Context, done <-chan struct{}) error {
	select {
	case <-done:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
