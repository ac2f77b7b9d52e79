package cluster

import "github.com/prometheus/client_golang/prometheus"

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
	var all []prometheus.Collector
	counter := func(name, help, direction string) prometheus.Counter {
		labels := prometheus.Labels{}
		if direction != "" {
			labels["direction"] = direction
		}
		c := prometheus.NewCounter(prometheus.CounterOpts{Namespace: "kith", Name: name, Help: help, ConstLabels: labels})
		all = append(all, c)
		return c
	}
	way := func(direction string) traffic {
		return traffic{
			counter("link_batches_total", "Batches between this node and others.", direction),
			counter("link_bytes_total", "Bytes of those batches.", direction),
		}
	}
	m := &linkMetrics{
		in: way("in"), out: way("out"),
		resyncs: counter("link_resyncs_total", "Times that messages between this node and another may have been lost.", ""),
		resent:  counter("link_resent_batches_total", "Batches resent because a stream broke before they arrived.", ""),
		links:   prometheus.NewGauge(prometheus.GaugeOpts{Namespace: "kith", Name: "links", Help: "Streams to other nodes."}),
	}
	all = append(all, m.links)
	if reg == nil {
		return m, nil
	}
	for _, c := range all {
		if err := reg.Register(c); err != nil {
			return nil, err
		}
	}
	return m, nil
}
