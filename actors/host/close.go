package host

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kith-nearby/kith/actors"
)

// Close takes no more from outside, cancels the I/O of a node's own
// actors, finishes the queued messages and an application's Calls, runs the stop
// hooks and finishes their effects, and ends all actors, workers and timers. With ctx over it
// stops waiting and drops the rest; the error then is that of ctx. A second Close waits for the first.
func (h *Host) Close(ctx context.Context) error {
	h.closeOnce.Do(func() {
		h.closing.Store(true)
		go func() {
			h.closeErr = h.shutDown(ctx)
			close(h.closed)
		}()
	})
	<-h.closed
	return h.closeErr
}

// CancelCalls cancels the Calls of an application's actors and accepts no more, so that Close
// does not wait for them.
func (h *Host) CancelCalls() { h.pool.stop(h.pool.app) }

// SkipStopHooks makes actors end without actors.Stopper from now on, as they do in a crash.
func (h *Host) SkipStopHooks() { h.hookless.Store(true) }

func (h *Host) shutDown(ctx context.Context) error {
	for _, k := range h.registered {
		h.Unsupervise(k.Kind)
		h.retryDetours(k, true)
	}
	h.pool.stop(h.pool.server)
	err := h.drain(ctx, func() {})
	if err == nil && !h.hookless.Load() {
		err = h.stopActors(ctx)
	}
	if n := h.pool.stop(h.pool.app); n > 0 && err != nil {
		h.log.Warn("the host closed before all calls had finished; allow Close more time", "calls", n)
	}
	h.pulse.close()
	// Without stopActors, children end in any order, and a parent must not take a step for their Down.
	unordered := err != nil || h.hookless.Load()
	h.hurry.Store(unordered)
	h.quitting.Store(true)
	h.lones.quit()
	first(&err, waitFor(ctx, &h.lones.running))
	for _, pid := range h.shardPIDs {
		h.system.Root.Stop(pid)
	}
	for _, s := range h.shards {
		s.stopping.Store(true)
		s.do(func() {})
	}
	for _, s := range h.shards {
		first(&err, waitClosed(ctx, s.ended))
	}
	first(&err, waitFor(ctx, &h.pool.workers))
	h.asks.close()
	h.watchdog.close()
	h.closeLosses()
	h.sumUpFaults()
	close(h.down)
	if h.registry != nil {
		h.registry.Unregister(h.metrics.own)
	}
	h.system.Shutdown()
	return err
}

// drain calls begin, and waits until the host is quiet. Config.CloseWait applies anew.
func (h *Host) drain(ctx context.Context, begin func()) error {
	h.muted.Store(false)
	if h.cfg.CloseWait > 0 {
		defer time.AfterFunc(h.cfg.CloseWait, func() {
			h.muted.Store(true)
			h.pool.tied.cancel()
		}).Stop()
	}
	begin()
	return h.Quiesce(ctx)
}

// stopRounds bounds stopActors, because a stop hook can start another actor that has one.
const stopRounds = 4

// stopActors ends the application's actors that have a stop hook or children, in order.
func (h *Host) stopActors(ctx context.Context) error {
	for range stopRounds {
		if err := h.drain(ctx, h.askToStop); err != nil || !h.stoppedAtClose.Swap(false) {
			return err
		}
	}
	return nil
}

func (h *Host) askToStop() {
	for _, k := range h.registered {
		if k.traits.Plain {
			continue
		}
		for _, o := range k.lones() {
			o.box.post(delivery{o.ID, &control{Message: stopAtClose{}, system: true}}, true)
		}
		for _, s := range k.shards {
			s.do(s.stopAtClose)
		}
	}
}

// mutes drops the message of a Send or a Start if Config.CloseWait has passed.
func (h *Host) mutes(sender actors.Kind, to actors.Address, m actors.Message) bool {
	return h.muted.Load() && h.mute(sender, to, m)
}

func (h *Host) mute(sender actors.Kind, to actors.Address, m actors.Message) bool {
	if h.traits[sender].EndsAtClose {
		return false
	}
	h.lose(to, untracked(m), afterStop)
	return true
}

func first(err *error, next error) {
	if *err == nil {
		*err = next
	}
}

// Quiesce waits for a moment in which no message is queued or being handled and
// no actor waits for I/O. Timers that are not due do not count, nor does
// what has not yet been sent. With nothing sent from outside meanwhile, it is
// exact.
func (h *Host) Quiesce(ctx context.Context) error {
	h.idle.waiters.Add(1)
	defer h.idle.waiters.Add(-1)
	for {
		changed := h.idle.next()
		if h.quiet() {
			return nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// quiet reads all that is done before all that is posted, see tally.
func (h *Host) quiet() bool {
	var done, posted int64
	tallies := []*tally{&h.pool.tally}
	for _, k := range h.registered {
		tallies = append(tallies, &k.tally)
	}
	for _, s := range h.shards {
		tallies = append(tallies, &s.box.tally)
	}
	for _, t := range tallies {
		done += t.done.Load()
	}
	for _, t := range tallies {
		posted += t.posted.Load()
	}
	return done == posted
}

// idle tells those who wait for quiet that some work was done.
type idle struct {
	waiters atomic.Int32
	mu      sync.Mutex
	changed chan struct{}
}

func (i *idle) next() <-chan struct{} {
	i.mu.Lock()
	defer i.mu.Unlock()
	if i.changed == nil {
		i.changed = make(chan struct{})
	}
	return i.changed
}

func (i *idle) signal() {
	if i.waiters.Load() == 0 {
		return
	}
	i.mu.Lock()
	defer i.mu.Unlock()
	if i.changed != nil {
		close(i.changed)
		i.changed = nil
	}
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
