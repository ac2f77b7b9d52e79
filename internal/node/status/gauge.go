package status

import (
	"context"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/kith-nearby/kith/internal/gateway/ports"
)

// Reporter is an overview of any mode.
type Reporter interface {
	ports.Cluster
	// Own returns the health that this node observes itself.
	Own(ctx context.Context) ports.Health
}

const (
	// ownWithin keeps a scrape short while another node does not answer.
	ownWithin = time.Second
	// usualStart is how long a node may be starting before that is a problem.
	usualStart = 3 * time.Minute
)

// shortages are the problems that leave time to act.
var shortages = []string{"files", "memory", "disk", "cpu", "overload"}

// raised is one series of the gauge.
type raised struct{ code, severity string }

// severity returns that of a problem on a node that has run for the given time. An alert ignores "info".
func severity(code string, uptime time.Duration) string {
	switch {
	case code == "draining", code == "starting" && uptime < usualStart:
		return "info"
	case slices.Contains(shortages, code):
		return "warning"
	}
	return "critical"
}

// series has a value for each known code, and for any other that h has.
func series(h ports.Health, uptime time.Duration) map[raised]float64 {
	all := map[raised]float64{}
	for _, code := range problemOrder {
		all[raised{code, severity(code, uptime)}] = 0
	}
	for _, code := range warningOrder {
		all[raised{code, "warning"}] = 0
	}
	for _, p := range h.Problems {
		all[raised{p.Code, severity(p.Code, uptime)}] = 1
	}
	for _, p := range h.Warnings {
		all[raised{p.Code, "warning"}] = 1
	}
	return all
}

// HealthGauge exports a node's own health. It has a registry of its own, because health reads the other metrics.
func HealthGauge(of Reporter) prometheus.Gatherer {
	desc := prometheus.NewDesc("kith_health_problem", "1 while this node has a problem or warning of health.", []string{"code", "severity"}, nil)
	started, reg := time.Now(), prometheus.NewRegistry()
	reg.MustRegister(gauge{desc, func() map[raised]float64 {
		ctx, cancel := context.WithTimeout(context.Background(), ownWithin)
		defer cancel()
		return series(of.Own(ctx), time.Since(started))
	}})
	return reg
}

// gauge, unlike a prometheus.CollectorFunc, is not read when it is registered.
type gauge struct {
	desc *prometheus.Desc
	read func() map[raised]float64
}

func (g gauge) Describe(ch chan<- *prometheus.Desc) { ch <- g.desc }

func (g gauge) Collect(ch chan<- prometheus.Metric) {
	for r, value := range g.read() {
		ch <- prometheus.MustNewConstMetric(g.desc, prometheus.GaugeValue, value, r.code, r.severity)
	}
}
