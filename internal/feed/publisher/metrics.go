package publisher

import (
	"slices"

	"github.com/prometheus/client_golang/prometheus"
)

// outcome is what became of a position.
type outcome int

const (
	published outcome = iota
	replaced
	withdrawn
	queueFull
	expired
	failed
	noRing
	outcomes
)

var outcomeNames = [outcomes]string{"published", "replaced", "withdrawn", "queue_full", "expired", "failed", "no_ring"}

var (
	messagesDesc   = describe("kith_feed_messages_total", "Positions given to the feed, by outcome.", "outcome")
	queuedDesc     = describe("kith_feed_queued", "Positions waiting for a server.", "server")
	upDesc         = describe("kith_feed_server_up", "1 if the server answered the last probe.", "server")
	subscribedDesc = describe("kith_feed_subscribed_channels", "Channels with subscribers on a server.", "server")
	standbysDesc   = describe("kith_feed_standbys", "Standbys that this node reaches.")
	takeoversDesc  = describe("kith_feed_takeovers_total", "Slots that this node gave to a standby.")
	revisionDesc   = describe("kith_feed_ring_revision", "etcd revision of the ring in use; 0 for a fixed or cached ring.")
	syncedDesc     = describe("kith_feed_ring_synced", "0 while etcd is unreachable, or its ring is missing or invalid.")
)

func describe(name, help string, labels ...string) *prometheus.Desc {
	return prometheus.NewDesc(name, help, labels, nil)
}

func (p *Publisher) count(o outcome, n int) { p.counts[o].Add(uint64(n)) }

// Published is the number of positions that servers have confirmed.
func (p *Publisher) Published() uint64 { return p.counts[published].Load() }

// Describe implements prometheus.Collector.
func (p *Publisher) Describe(out chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{messagesDesc, queuedDesc, upDesc, subscribedDesc, standbysDesc, takeoversDesc, revisionDesc, syncedDesc} {
		out <- d
	}
}

// Collect implements prometheus.Collector.
func (p *Publisher) Collect(out chan<- prometheus.Metric) {
	gauge := func(d *prometheus.Desc, value float64, labels ...string) {
		out <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, value, labels...)
	}
	for o, name := range outcomeNames {
		out <- prometheus.MustNewConstMetric(messagesDesc, prometheus.CounterValue, float64(p.counts[o].Load()), name)
	}
	out <- prometheus.MustNewConstMetric(takeoversDesc, prometheus.CounterValue, float64(p.takeovers.Load()))
	now, standbys := p.routing(), 0.0
	for _, s := range now.servers {
		reachable := s.state.Load() == up
		gauge(upDesc, oneIf(reachable), s.address)
		gauge(queuedDesc, float64(s.queue.Len()), s.address)
		gauge(subscribedDesc, float64(s.subscribed.Load()), s.address)
		standbys += oneIf(reachable && slices.Contains(now.ring.Standbys, s.url))
	}
	gauge(standbysDesc, standbys)
	gauge(revisionDesc, float64(now.revision))
	gauge(syncedDesc, oneIf(p.synced.Load()))
}

func oneIf(b bool) float64 {
	if b {
		return 1
	}
	return 0
}
