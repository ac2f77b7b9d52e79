package changes

import (
	"context"
	"log/slog"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/kith-nearby/kith/internal/fence"
)

// catchUpWithin bounds how long input waits for the change log after a pause. Without a
// database, connected friends must still see each other.
const catchUpWithin = 3 * time.Second

// WatchPauses applies the changes that were made during a pause of the process before the
// input that has waited meanwhile, until stop is called.
func (a *Applier) WatchPauses(f *fence.Fence, log *slog.Logger, reg prometheus.Registerer) (stop func()) {
	pauses := prometheus.NewCounter(prometheus.CounterOpts{
		Name: "kith_pauses_total", Help: "Times that the process stood still for longer than node.max_pause.",
	})
	reg.MustRegister(pauses)
	return f.Start(func(ctx context.Context, pause time.Duration) {
		pauses.Inc()
		log.Warn("the process was paused; commands that waited meanwhile are refused", "for", pause.Round(time.Millisecond))
		if f.Long(pause) {
			a.Hub.CloseAfterPause()
		}
		ctx, cancel := context.WithTimeout(ctx, catchUpWithin)
		defer cancel()
		_ = a.Log.Sync(ctx) // the follower logs a failure
	})
}
