package webhook

import (
	"context"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/work/backlog"
)

func (w *Webhooks) openQueue() {
	w.queue = backlog.New(backlog.Config[*model.Transition]{
		Name: "transitions", Limit: w.c.queue, Batch: w.group, Pause: groupWait, Write: w.write, Stored: w.republish,
	})
	w.metrics.MustRegister(w.queue.Dropped)
}

// Publish queues a transition. It never waits. What finds no room is published again
// once the store takes transitions.
func (w *Webhooks) Publish(t *model.Transition) {
	if !w.Any() || w.unwanted.Load() {
		return
	}
	if !w.queue.Add(t) {
		w.lost.Store(true)
		w.metrics.transitions.WithLabelValues("dropped").Inc()
	}
}

// congested reports whether the queue is at least half full.
func (w *Webhooks) congested() bool { return w.queue.Len() >= w.c.queue/2 }

func (w *Webhooks) storeGroup(ctx context.Context, all []*model.Transition) (events int, err error) {
	if w.c.Cluster == nil {
		return w.store.Publish(ctx, all, MaxWaiting)
	}
	return w.store.PublishFrom(ctx, w.homes.Self(), all, MaxWaiting)
}

func (w *Webhooks) write(ctx context.Context, all []*model.Transition) error {
	events, err := w.storeGroup(ctx, all)
	if err != nil {
		return err
	}
	w.metrics.transitions.WithLabelValues("stored").Add(float64(len(all)))
	if events > 0 {
		w.Wake()
	}
	return nil
}

// republish makes up for dropped transitions once there is room.
func (w *Webhooks) republish(context.Context) {
	if !w.congested() && w.lost.Swap(false) {
		w.users.PublishAll()
		w.Shaken()
	}
}
