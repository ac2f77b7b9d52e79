package webhook

import (
	"context"

	"github.com/kith-nearby/kith/internal/task"
	"github.com/kith-nearby/kith/presence"
)

// Publish queues a transition. It never waits. What finds no room is published again
// once the store takes transitions.
func (w *Webhooks) Publish(t *presence.Transition) {
	w.mu.Lock()
	defer w.mu.Unlock()
	switch {
	case w.closed, !w.Any():
	case len(w.queue) >= w.c.queue:
		w.lost = true
		w.metrics.transitions.WithLabelValues("dropped").Inc()
	default:
		w.queue = append(w.queue, t)
		if len(w.queue) == 1 {
			wake(w.woken)
		}
	}
}

// record writes the queue to the store, in groups, until ctx is over or all is written
// after Close.
func (w *Webhooks) record(ctx context.Context) {
	defer close(w.written)
	for {
		select {
		case <-w.woken:
		case <-ctx.Done():
			return
		}
		for {
			all, closed := w.next()
			if len(all) == 0 {
				if closed {
					return
				}
				break
			}
			if !closed && len(all) < w.group && !task.Pause(ctx, groupWait) {
				return
			}
			if all, _ = w.next(); !w.write(ctx, all) {
				return
			}
		}
	}
}

// next returns the first transitions of the queue, and whether none will follow it.
func (w *Webhooks) next() (all []*presence.Transition, closed bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.queue[:min(len(w.queue), w.group)], w.closed
}

// congested reports whether the queue is at least half full.
func (w *Webhooks) congested() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return len(w.queue) >= w.c.queue/2
}

func (w *Webhooks) storeGroup(ctx context.Context, all []*presence.Transition) (events int, err error) {
	if w.c.Cluster == nil {
		return w.store.Publish(ctx, all, MaxWaiting)
	}
	return w.views.PublishFrom(ctx, w.homes.Self(), all, MaxWaiting)
}

// write has a group written, for as many tries as it takes.
func (w *Webhooks) write(ctx context.Context, all []*presence.Transition) bool {
	events, err := w.storeGroup(ctx, all)
	for tries := 0; err != nil; tries++ {
		if tries == 0 {
			w.c.Log.Warn("webhooks: cannot store events; retrying", "err", err)
		}
		if !task.Pause(ctx, storePause) {
			return false
		}
		events, err = w.storeGroup(ctx, all)
	}
	w.metrics.transitions.WithLabelValues("stored").Add(float64(len(all)))
	w.mu.Lock()
	w.queue = append([]*presence.Transition(nil), w.queue[len(all):]...)
	again := w.lost && len(w.queue) < w.c.queue/2
	if again {
		w.lost = false
	}
	w.mu.Unlock()
	if events > 0 {
		w.wakeSenders()
	}
	if again {
		w.users.PublishAll()
		w.Shaken()
	}
	return true
}
