package durablestore

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kith-nearby/kith/internal/actor/durable"
	"github.com/kith-nearby/kith/internal/work/job"
	"github.com/kith-nearby/kith/presence"
)

// queues is the number of the store's queues of due actors. New deadlines have one to themselves.
// Each has its own limits here, so actors that stay due cannot delay those deadlines.
const queues = 2

const (
	dueEvery    = time.Second
	dueTimeout  = 5 * time.Second // of one page's queries
	claimFor    = 3 * time.Second
	wakeTimeout = 2 * time.Second

	duePage   = 128  // actors per queue
	maxWaking = 1024 // calls of wake in progress, per queue
	// pagePatience is how long the slowest wake of a full page delays the next page.
	pagePatience = 100 * time.Millisecond
)

// RunDue calls wake for the actors of kinds whose deadline has passed, or that list an erased user,
// until ctx ends. All nodes run it, and a claim in the database gives each actor to one of them. An
// actor that is still due when the claim ends is woken again. The errors of wake are logged, so they
// must not contain the key.
func (s *Service) RunDue(ctx context.Context, kinds []string, wake func(ctx context.Context, row durable.Row) error) {
	if len(kinds) == 0 {
		return
	}
	w := &waker{Service: s, kinds: kinds, wake: wake, life: ctx}
	defer w.calls.Wait()
	job.Job{
		Name: "durable-actors", Failure: "cannot find the durable actors that are due; retrying",
		Every: dueEvery, Timeout: dueTimeout, Due: job.DueIn(s.store, job.DurableActors, s.now),
	}.Run(ctx, s.log, w.wakePage)
}

// waker is the state of RunDue.
type waker struct {
	*Service
	kinds []string
	wake  func(context.Context, durable.Row) error
	life  context.Context // the calls of wake can outlast their page

	calls  sync.WaitGroup
	waking [queues]atomic.Int64
}

// wakePage claims one page of each queue, which the kinds that are due share equally.
func (w *waker) wakePage(ctx context.Context) (time.Duration, error) {
	if err := w.clock.Sync(ctx); err != nil {
		return 0, err
	}
	due, err := w.store.DueDurable(ctx, w.kinds, w.millis())
	if err != nil {
		return 0, err
	}
	started, ended, full := 0, make(chan struct{}, queues*duePage), false
	for queue, kinds := range due {
		room := min(duePage, maxWaking-int(w.waking[queue].Load()))
		for i, kind := range kinds {
			if room == 0 {
				break
			}
			share, now := max(1, room/(len(kinds)-i)), w.millis()
			rows, err := w.store.ClaimDurable(ctx, kind, queue, now, now+presence.Millis(claimFor.Milliseconds()), share)
			if err != nil {
				return 0, err
			}
			for _, row := range rows {
				w.start(row, &w.waking[queue], ended)
			}
			started, room, full = started+len(rows), room-len(rows), full || len(rows) == share
		}
	}
	if !full {
		return job.NextTick, nil
	}
	for patience := time.After(pagePatience); started > 0; started-- {
		select {
		case <-ended:
		case <-patience:
			return job.AtOnce, nil
		}
	}
	return job.AtOnce, nil
}

func (w *waker) start(row durable.Row, waking *atomic.Int64, ended chan<- struct{}) {
	waking.Add(1)
	w.calls.Go(func() {
		ctx, cancel := context.WithTimeout(w.life, wakeTimeout)
		defer cancel()
		if err := w.wake(ctx, row); err == nil {
			w.metrics.woken.Inc()
		} else if w.life.Err() == nil {
			w.metrics.unwoken.Inc()
			w.warn("cannot wake a durable actor; retrying", "kind", row.Kind, "err", err)
		}
		waking.Add(-1)
		ended <- struct{}{}
	})
}
