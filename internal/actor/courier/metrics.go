package courier

import (
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"github.com/kith-nearby/kith/internal/mesh"
)

// dropReason says why something did not cross.
type dropReason uint8

const (
	outdated dropReason = iota // a newer position of the same user follows
	tooMany                    // the other node is too slow
	broken                     // the stream broke, or the node has gone
	homely                     // no message that leaves its node, or this node ends
	unknown                    // of a kind that this version does not know
	bad                        // with a value that this version does not know, or that cannot be
	tooLarge                   // it exceeds maxItem
	dropReasons
)

var dropNames = [...]string{outdated: "outdated", tooMany: "too_many", broken: "broken", homely: "not_sent", unknown: "unknown", bad: "bad", tooLarge: "too_large"}

type metrics struct {
	dropped [dropReasons]prometheus.Counter
}

func (m *metrics) drop(why dropReason, n int) {
	if n > 0 {
		m.dropped[why].Add(float64(n))
	}
}

// Traffic counts the messages between this node and another.
type Traffic struct {
	Queued         int64 // not yet handed to the link, counted once per recipient
	Sent, Received int64 // a message for several recipients counts once
}

// Traffic returns the counts for one node.
func (c *Courier) Traffic(with mesh.Node) Traffic {
	c.mu.Lock()
	defer c.mu.Unlock()
	n := c.nodes[with]
	if n == nil {
		return Traffic{}
	}
	return Traffic{Queued: int64(len(n.waiting.ids) + n.sending + len(n.app.waiting.ids) + n.app.sending), Sent: n.sent.Load(), Received: n.received.Load()}
}

// total returns a function that sums one count over all nodes.
func (c *Courier) total(count func(Traffic) int64) func() float64 {
	return func() (sum float64) {
		for node := range len(c.nodes) {
			sum += float64(count(c.Traffic(mesh.Node(node))))
		}
		return sum
	}
}

// withMetrics completes c with its metrics, and registers them unless reg is nil.
func withMetrics(c *Courier, reg prometheus.Registerer) (*Courier, error) {
	counter := func(name, help, label, value string) prometheus.CounterOpts {
		return prometheus.CounterOpts{Namespace: "kith", Name: name, Help: help, ConstLabels: prometheus.Labels{label: value}}
	}
	const items = "Messages between actors of this node and of others; one for several recipients counts once."
	own := prometheus.NewRegistry()
	auto := promauto.With(own)
	auto.NewCounterFunc(counter("link_items_total", items, "direction", "in"), c.total(func(t Traffic) int64 { return t.Received }))
	auto.NewCounterFunc(counter("link_items_total", items, "direction", "out"), c.total(func(t Traffic) int64 { return t.Sent }))
	auto.NewGaugeFunc(prometheus.GaugeOpts{
		Namespace: "kith", Name: "link_queued", Help: "Messages waiting to be sent to other nodes, counted once per recipient.",
	}, c.total(func(t Traffic) int64 { return t.Queued }))
	c.metrics = &metrics{}
	for r := range dropReasons {
		c.metrics.dropped[r] = auto.NewCounter(counter("link_dropped_total", "Messages between nodes that did not arrive, by reason.", "reason", dropNames[r]))
	}
	if reg != nil {
		if err := reg.Register(own); err != nil {
			return nil, err
		}
	}
	return c, nil
}
