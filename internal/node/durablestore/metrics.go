package durablestore

import (
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
)

type metrics struct {
	succeeded, fenced, failed prometheus.Counter
	woken, unwoken            prometheus.Counter
	commits                   prometheus.Histogram
}

func newMetrics(reg prometheus.Registerer, queued func() int) metrics {
	with := promauto.With(reg)
	with.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "kith_durable_queued_operations", Help: "Loads and saves of durable actors that wait for a commit.",
	}, func() float64 { return float64(queued()) })
	operations := with.NewCounterVec(prometheus.CounterOpts{
		Name: "kith_durable_operations_total", Help: "Loads and saves of durable actors.",
	}, []string{"result"})
	wakes := with.NewCounterVec(prometheus.CounterOpts{
		Name: "kith_durable_wakes_total", Help: "Attempts to wake a durable actor for a deadline or an erasure.",
	}, []string{"result"})
	return metrics{
		succeeded: operations.WithLabelValues("ok"),
		fenced:    operations.WithLabelValues("fenced"),
		failed:    operations.WithLabelValues("failed"),
		woken:     wakes.WithLabelValues("ok"),
		unwoken:   wakes.WithLabelValues("failed"),
		commits: with.NewHistogram(prometheus.HistogramOpts{
			Name: "kith_durable_commit_seconds", Help: "Duration of the committed transactions of durable actors.",
			Buckets: prometheus.ExponentialBuckets(0.001, 4, 7),
		}),
	}
}
