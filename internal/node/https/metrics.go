package https

import (
	"crypto/tls"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

var (
	remainingDesc = prometheus.NewDesc("kith_certificate_remaining_seconds", "Time until the certificate of node.https expires; 0 if it has expired or there is none.", nil, nil)
	lifetimeDesc  = prometheus.NewDesc("kith_certificate_lifetime_seconds", "Total validity period of the certificate of node.https; 0 if there is none.", nil, nil)
)

// metrics describes the certificate that handshakes get. Without a source it reports nothing.
type metrics struct{ source source }

func (metrics) Describe(out chan<- *prometheus.Desc) {
	out <- remainingDesc
	out <- lifetimeDesc
}

func (m metrics) Collect(out chan<- prometheus.Metric) {
	if m.source == nil {
		return
	}
	var remaining, lifetime time.Duration
	if c, err := m.source.certificate(&tls.ClientHelloInfo{}); err == nil {
		remaining, lifetime = max(time.Until(c.Leaf.NotAfter), 0), c.Leaf.NotAfter.Sub(c.Leaf.NotBefore)
	}
	out <- prometheus.MustNewConstMetric(remainingDesc, prometheus.GaugeValue, remaining.Seconds())
	out <- prometheus.MustNewConstMetric(lifetimeDesc, prometheus.GaugeValue, lifetime.Seconds())
}
