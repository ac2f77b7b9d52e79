package cluster

import (
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
)

type linkMetrics struct {
	in, out traffic
	resyncs prometheus.Counter
	resent  prometheus.Counter
	links   prometheus.Gauge
}

type traffic struct{ batches, bytes prometheus.Counter }

func (t *traffic) add(size int) {
	t.batches.Inc()
	t.bytes.Add(float64(size))
}

func newLinkMetrics(reg prometheus.Registerer) (*linkMetrics, error) {
	own := prometheus.NewRegistry()
	auto := promauto.With(own)
	counter := func(name, help string, labels prometheus.Labels) prometheus.Counter {
		return auto.NewCounter(prometheus.CounterOpts{Namespace: "kith", Name: name, Help: help, ConstLabels: labels})
	}
	way := func(direction string) traffic {
		return traffic{
			counter("link_batches_total", "Batches between this node and others.", prometheus.Labels{"direction": direction}),
			counter("link_bytes_total", "Bytes of those batches.", prometheus.Labels{"direction": direction}),
		}
	}
	m := &linkMetrics{
		in: way("in"), out: way("out"),
		resyncs: counter("link_resyncs_total", "Times that messages between this node and another may have been lost.", nil),
		resent:  counter("link_resent_batches_total", "Batches resent because a stream broke before they arrived.", nil),
		links:   auto.NewGauge(prometheus.GaugeOpts{Namespace: "kith", Name: "links", Help: "Streams to other nodes."}),
	}
	if reg == nil {
		return m, nil
	}
	return m, reg.Register(own)
}
