package webhook

import (
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
)

// metrics is a Collector, since several nodes of one process may show the same.
type metrics struct {
	*prometheus.Registry
	events      *prometheus.CounterVec
	waiting     *prometheus.GaugeVec
	paused      *prometheus.GaugeVec
	failing     *prometheus.GaugeVec
	delay       prometheus.Histogram
	transitions *prometheus.CounterVec
}

func newMetrics() *metrics {
	own := prometheus.NewRegistry()
	auto := promauto.With(own)
	m := &metrics{
		Registry: own,
		events: auto.NewCounterVec(prometheus.CounterOpts{
			Name: "kith_webhook_events_total", Help: "Events sent to a webhook, by its position in the list and by outcome.",
		}, []string{"webhook", "outcome"}),
		waiting: auto.NewGaugeVec(prometheus.GaugeOpts{
			Name: "kith_webhook_waiting", Help: "Events that a webhook has not accepted yet.",
		}, []string{"webhook"}),
		paused: auto.NewGaugeVec(prometheus.GaugeOpts{
			Name: "kith_webhook_paused", Help: "1 from when an endpoint asks for a pause until it accepts an event again.",
		}, []string{"webhook", "reason"}),
		failing: auto.NewGaugeVec(prometheus.GaugeOpts{
			Name: "kith_webhook_failing", Help: "1 while events are waiting and the webhook has not accepted the last attempt.",
		}, []string{"webhook"}),
		delay: auto.NewHistogram(prometheus.HistogramOpts{
			Name: "kith_webhook_delay_seconds", Help: "Time from a transition until a webhook accepted its event.",
			Buckets: []float64{0.05, 0.1, 0.2, 0.5, 1, 5, 30, 300, 3600},
		}),
		transitions: auto.NewCounterVec(prometheus.CounterOpts{
			Name: "kith_webhook_transitions_total", Help: "Friends entering or leaving a view, by whether the transition was stored.",
		}, []string{"outcome"}),
	}
	m.transitions.WithLabelValues("stored")
	m.transitions.WithLabelValues("dropped")
	return m
}

// addEndpoint starts the series of an endpoint at 0.
func (m *metrics) addEndpoint(label string, notifications bool) {
	outcomes := []string{"taken", "refused", "given_up"}
	if notifications {
		outcomes = append(outcomes, "expired", "withheld")
	}
	for _, outcome := range outcomes {
		m.events.WithLabelValues(label, outcome)
	}
	m.setState(label, 0, 0, &backoff{})
}

// setState sets the gauges of an endpoint.
func (m *metrics) setState(label string, waiting, failures int, b *backoff) {
	var gone, throttled, failing float64
	if b.gone {
		gone = 1
	} else if b.pauses > 0 {
		throttled = 1
	}
	if refused := failures > 0 || b.pauses > 0; refused && waiting > 0 {
		failing = 1
	}
	m.failing.WithLabelValues(label).Set(failing)
	m.waiting.WithLabelValues(label).Set(float64(waiting))
	m.paused.WithLabelValues(label, "gone").Set(gone)
	m.paused.WithLabelValues(label, "throttled").Set(throttled)
}
