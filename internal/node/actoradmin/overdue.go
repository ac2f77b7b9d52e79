package actoradmin

import (
	"context"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"github.com/kith-nearby/kith/internal/work/job"
)

const (
	overdueEvery   = 15 * time.Second
	overdueTimeout = 10 * time.Second
)

// WatchOverdue registers the gauge of overdue actors, and returns the job that updates it. Every node
// runs it, also one without kinds: nothing else notices the actors of a kind that was removed.
func (s *Service) WatchOverdue(reg prometheus.Registerer) func(context.Context) {
	gauge := promauto.With(reg).NewGaugeVec(prometheus.GaugeOpts{
		Name: "kith_durable_overdue_seconds", Help: "Age of the oldest deadline or erasure that is waiting for a durable actor or a room actor.",
	}, []string{"kind"})
	for kind := range s.Kinds {
		gauge.WithLabelValues(kind)
	}
	var previous map[string]bool
	update := func(ctx context.Context) (time.Duration, error) {
		now := s.millis(ctx)
		oldest, err := s.Store.OverdueKinds(ctx, now)
		if err != nil {
			return 0, err // the gauge keeps its values
		}
		current := map[string]bool{}
		for kind, since := range oldest {
			// A node whose clock is ahead may have noticed the erasure.
			gauge.WithLabelValues(kind).Set(float64(max(0, now-since)) / 1000)
			current[kind] = true
		}
		for kind := range previous {
			_, registered := s.Kinds[kind]
			switch {
			case current[kind]:
			case registered:
				gauge.WithLabelValues(kind).Set(0)
			default:
				gauge.DeleteLabelValues(kind)
			}
		}
		previous = current
		if len(current) > 0 {
			return overdueEvery, nil // a tick is skipped once nothing is due, which would leave the gauge up
		}
		return job.NextTick, nil
	}
	return func(ctx context.Context) {
		job.Job{
			Name: "overdue-actors", Failure: "cannot find the actors that are overdue; retrying",
			First: job.AtOnce, Every: overdueEvery, Timeout: overdueTimeout, Due: job.DueIn(s.Store, job.OverdueActors, s.Now),
		}.Run(ctx, s.Log, update)
	}
}
