package host

import (
	"strconv"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
)

// dropReason says why a message reached nobody.
type dropReason uint8

const (
	noActor    dropReason = iota // there is none of that address here
	staleFor                     // an answer to a former life of the actor
	boxFull                      // the mailbox is full
	afterStop                    // the host is closed
	noFactory                    // the actor could not be started
	noPort                       // an effect for a part that this node does not have
	crashLoop                    // the supervisor has stopped the actor
	noQuestion                   // a Reply to a question of another node that is not open here
	dropReasons
)

var dropNames = [...]string{noActor: "no_actor", staleFor: "stale_answer", boxFull: "mailbox_full", afterStop: "closed", noFactory: "not_started", noPort: "no_port", crashLoop: "crash_loop", noQuestion: "no_question"}

const namespace = "kith"

type metrics struct {
	own  *prometheus.Registry // all of them, as one collector
	auto promauto.Factory     // adds to own

	dropped    [dropReasons]prometheus.Counter
	turns      prometheus.Histogram
	refused    prometheus.Counter // loads
	waits      prometheus.Counter
	waitsEnded prometheus.Counter

	panics, restarts, crashLoops *prometheus.CounterVec // by kind
	lastCrash                    *prometheus.GaugeVec   // by kind and site; one series per kind
	lastCrashMu                  sync.Mutex
}

func newMetrics() *metrics {
	own := prometheus.NewRegistry()
	m := &metrics{own: own, auto: promauto.With(own)}
	for r := range dropReasons {
		m.dropped[r] = m.counter("messages_dropped_total", "Messages that reached no actor, by reason.", "reason", dropNames[r])
	}
	m.refused = m.counter("loads_refused_total", "Calls and reads of actors refused because their queue was full.", "", "")
	m.waits = m.counter("admit_waits_total", "Times that the gateway waited for a busy actor.", "", "")
	m.waitsEnded = m.counter("admit_timeouts_total", "Times that the gateway timed out waiting for a busy actor.", "", "")
	m.panics = m.counterByKind("actor_panics_total", "Actors ended by a panic, by kind.")
	m.restarts = m.counterByKind("actor_restarts_total", "Actors started again after a failure, by kind.")
	m.crashLoops = m.counterByKind("actor_crash_loops_total", "Actors stopped for exceeding their restart limit, by kind.")
	m.lastCrash = m.auto.NewGaugeVec(prometheus.GaugeOpts{
		Namespace: namespace, Name: "actor_last_crash_timestamp_seconds", Help: "Time and code location of the last panic, by kind; 0 if there was none.",
	}, []string{"kind", "site"})
	m.turns = m.auto.NewHistogram(prometheus.HistogramOpts{
		Namespace: namespace, Name: "turn_messages", Help: "Messages handled in one turn of a shard of users.",
		Buckets: []float64{1, 4, 16, 64, 256, 1024, 4096},
	})
	return m
}

func labels(name, value string) prometheus.Labels {
	if name == "" {
		return nil
	}
	return prometheus.Labels{name: value}
}

func (m *metrics) counter(name, help, label, value string) prometheus.Counter {
	return m.auto.NewCounter(prometheus.CounterOpts{Namespace: namespace, Name: name, Help: help, ConstLabels: labels(label, value)})
}

func (m *metrics) counterByKind(name, help string) *prometheus.CounterVec {
	return m.auto.NewCounterVec(prometheus.CounterOpts{Namespace: namespace, Name: name, Help: help}, []string{"kind"})
}

// crashed records a panic. Finding its site costs more than a restart, so of several crashes in
// one millisecond, the first stands for all.
func (m *metrics) crashed(k *kind, site func() string, at time.Time) {
	m.lastCrashMu.Lock()
	defer m.lastCrashMu.Unlock()
	if k.lastCrashAt != at.UnixMilli() {
		k.lastCrashAt = at.UnixMilli()
		m.lastCrash.DeletePartialMatch(labels("kind", k.Name))
		m.lastCrash.WithLabelValues(k.Name, site()).Set(float64(at.UnixMilli()) / 1000)
	}
	k.panics.Inc()
}

func (m *metrics) gauge(name, help, label, value string, read func() float64) {
	m.auto.NewGaugeFunc(prometheus.GaugeOpts{Namespace: namespace, Name: name, Help: help, ConstLabels: labels(label, value)}, read)
}

// watch adds the gauges that read h.
func (m *metrics) watch(h *Host) {
	for _, k := range h.registered {
		m.gauge("actors", "Actors running on this node, by kind.", "kind", k.Name, func() float64 { return float64(k.count()) })
		m.gauge("actor_mailbox_messages", "Messages queued or being handled, by kind.", "kind", k.Name, func() float64 { return float64(k.queued()) })
		k.panics = m.panics.WithLabelValues(k.Name)
		k.restarts = m.restarts.WithLabelValues(k.Name)
		m.crashLoops.WithLabelValues(k.Name)
		m.lastCrash.WithLabelValues(k.Name, "")
		if k.traits.Backpressure { // links wait for its shards
			for i, s := range k.shards {
				m.gauge("shard_queue", "Messages queued at a shard.", "shard", strconv.Itoa(i), func() float64 { return float64(s.box.depth.Load()) })
			}
		}
	}
	m.gauge("asks_pending", "Requests to built-in actors that are waiting for a response.", "", "", func() float64 { return float64(h.asks.pendingShared()) })
	m.gauge("timers", "Active timers.", "", "", func() float64 { return float64(h.timers()) })
}
