package changelog

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

type metrics struct {
	changes prometheus.Counter
	gaps    *prometheus.CounterVec
	lag     prometheus.GaugeFunc
}

func newMetrics(lag func() time.Duration) *metrics {
	m := &metrics{
		changes: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "kith_change_log_changes_total", Help: "Changes read from the change log.",
		}),
		gaps: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "kith_change_log_gaps_total", Help: "Times that the change log did not continue from this node's position.",
		}, []string{"reason"}),
		lag: prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name: "kith_change_log_lag_seconds", Help: "How long a committed change may have gone unapplied on this node.",
		}, func() float64 { return lag().Seconds() }),
	}
	m.gaps.WithLabelValues("trimmed")
	m.gaps.WithLabelValues("diverged")
	return m
}

// Metrics returns the follower's collectors.
func (f *Follower) Metrics() []prometheus.Collector {
	return []prometheus.Collector{f.metrics.changes, f.metrics.gaps, f.metrics.lag}
}
