package app

import (
	"context"
	"fmt"
	"log/slog"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/kith-nearby/kith/internal/feed/latest"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/sys/stack"
	"github.com/kith-nearby/kith/internal/work/throttle"
	"github.com/kith-nearby/kith/presence"
)

// The bounds of the hook's queue are those of the location feed.
const (
	maxQueued = 65_536 // users
	// maxWait also limits how long a position outlives its user's actor, which alone can withdraw it.
	maxWait = 5 * time.Second
)

// Hook passes users' positions to a function of the program, on a goroutine of its own (A5).
type Hook struct {
	call  func(context.Context, *model.FeedPosition)
	log   *slog.Logger
	lines throttle.Lines[struct{}]
	queue *latest.Queue[presence.UserID, queued]

	delivered, panicked, replaced, withdrawn, full, expired prometheus.Counter
}

type queued struct {
	position *model.FeedPosition
	at       time.Time
}

// NewHook returns a hook that queues positions until Start.
func NewHook(call func(context.Context, *model.FeedPosition), reg prometheus.Registerer, log *slog.Logger) *Hook {
	outcomes := prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "kith_position_hook_total", Help: "Positions for the hook of an embedding program, by outcome.",
	}, []string{"outcome"})
	reg.MustRegister(outcomes)
	return &Hook{
		call: call, log: log, queue: latest.New[presence.UserID, queued](maxQueued),
		delivered: outcomes.WithLabelValues("delivered"), panicked: outcomes.WithLabelValues("panicked"),
		replaced: outcomes.WithLabelValues("replaced"), withdrawn: outcomes.WithLabelValues("withdrawn"),
		full: outcomes.WithLabelValues("queue_full"), expired: outcomes.WithLabelValues("expired"),
	}
}

// Publish queues a position without waiting.
func (h *Hook) Publish(p *model.FeedPosition) {
	if p.Cell != 0 { // a stranger: User would reveal who it is (A4)
		return
	}
	switch h.queue.Put(p.User, queued{p, time.Now()}) {
	case latest.Replaced:
		h.replaced.Inc()
	case latest.Full:
		h.full.Inc()
	}
}

// Withdraw discards the position that is queued for a user.
func (h *Hook) Withdraw(w *model.FeedWithdrawal) {
	if h.queue.Remove(w.User) {
		h.withdrawn.Inc()
	}
}

// Start begins to call the function. stop cancels the function's context, and waits for it to
// return or for ctx to end. Queued positions are discarded.
func (h *Hook) Start() (stop func(ctx context.Context) error) {
	running, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() {
		defer close(done)
		h.run(running)
	}()
	return func(ctx context.Context) error {
		cancel()
		select {
		case <-done:
			return nil
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

func (h *Hook) run(ctx context.Context) {
	var next [1]queued // one at a time, so that all others can still be withdrawn
	for ctx.Err() == nil {
		select {
		case <-h.queue.Ready():
			for _, q := range h.queue.Take(next[:]) {
				h.deliver(ctx, q)
			}
		case <-ctx.Done():
		}
	}
}

func (h *Hook) deliver(ctx context.Context, q queued) {
	if time.Since(q.at) > maxWait {
		h.expired.Inc()
		return
	}
	defer func() {
		if v := recover(); v != nil {
			h.panicked.Inc()
			if skipped, ok := h.lines.Allow(struct{}{}, time.Now()); ok { // the value may contain a position
				h.log.Error("panic", "during", "position hook", "type", fmt.Sprintf("%T", v), "stack", stack.OfPanic(), "more", skipped)
			}
		}
	}()
	h.call(ctx, q.position)
	h.delivered.Inc()
}
