package socket

import (
	"strconv"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/wire"
)

// Metrics are the figures of the WebSocket side. No label holds anything
// of a user.
type Metrics struct {
	Conns, waiters, waitingAcks, flushing, traces prometheus.Gauge
	proxied, forwarded                            prometheus.Gauge
	upgrades, connects, proxiedCalls              prometheus.Counter
	RefusedUpgrades                               *prometheus.CounterVec // reason
	closes                                        *prometheus.CounterVec // code
	framesIn                                      []prometheus.Counter   // by wire.Type
	Errors                                        []prometheus.Counter   // by wire.Code
	RefusedFixes                                  []prometheus.Counter   // by wire.Code
	AckSeconds, PushSeconds                       prometheus.Histogram
	conflated, bytesOut, bytesIn, slow            prometheus.Counter
	writeErrors, panics, lost, evictedConns       prometheus.Counter
}

// latencyBuckets go from 1 ms to 30 s.
var latencyBuckets = []float64{.001, .0025, .005, .01, .025, .05, .1, .25, .5, 1, 2.5, 5, 10, 30}

func NewMetrics(reg prometheus.Registerer) (*Metrics, error) {
	own := prometheus.NewRegistry()
	r := registrar{promauto.With(own)}
	m := &Metrics{
		Conns:           r.gauge("connections", "WebSocket connections, whether or not they have sent connect."),
		proxied:         r.gauge("proxied_connections", "Connections in kith_connections that are proxied to the user's home on another node."),
		forwarded:       r.gauge("forwarded_connections", "WebSocket connections that other nodes proxy to this one; not part of kith_connections."),
		proxiedCalls:    r.counter("proxied_calls_total", "HTTP calls that were proxied to another node."),
		waiters:         r.gauge("waiters", "HTTP calls waiting for their fixes to be stored."),
		waitingAcks:     r.gauge("waiting_acks", "Batches of connected clients that are not durable yet."),
		flushing:        r.gauge("flushing_connections", "Connections that are being written to."),
		upgrades:        r.counter("upgrades_total", "WebSocket connections accepted."),
		connects:        r.counter("connects_total", "WebSocket connections that completed the login."),
		RefusedUpgrades: r.vec("refused_upgrades_total", "WebSocket connections refused before the upgrade, by reason.", "reason"),
		closes:          r.vec("closes_total", "WebSocket connections ended, by close code; 1006 = without one.", "code"),
		traces:          r.gauge("traces", "User traces in progress."),
		AckSeconds:      r.histogram("ack_seconds", "Time from the arrival of a fix until it is durable."),
		PushSeconds:     r.histogram("push_seconds", "Time from the arrival of a fix until it is written to the first friend's socket."),
		conflated:       r.counter("conflated_total", "Entries of views that were replaced by newer ones before they were written."),
		bytesOut:        r.counter("socket_bytes_out_total", "Bytes written to WebSocket connections."),
		bytesIn:         r.counter("socket_bytes_in_total", "Bytes of messages read from WebSocket connections."),
		slow:            r.counter("slow_closes_total", "Connections closed because the client did not read."),
		writeErrors:     r.counter("write_errors_total", "Writes to WebSocket connections that failed."),
		panics:          r.counter("socket_panics_total", "Connections that ended in a panic."),
		lost:            r.counter("lost_batches_total", "Batches that did not become durable."),
		evictedConns:    r.counter("http_evicted_connections_total", "HTTP connections closed because file descriptors ran short."),
	}
	for reason := range UpgradeSentences {
		m.RefusedUpgrades.WithLabelValues(reason)
	}
	for _, code := range append([]model.CloseCode{closeGoingAway, closeNoStatus, CloseAbnormal}, wire.CloseCodes()...) {
		m.closes.WithLabelValues(strconv.Itoa(int(code)))
	}
	m.closes.WithLabelValues("other")
	frames := r.vec("frames_in_total", "Client messages, by type.", "type")
	m.framesIn = make([]prometheus.Counter, wire.TypeCount())
	for t := range wire.TypeCount() {
		name := t.String()
		if t == wire.NoType {
			name = "bad"
		}
		m.framesIn[t] = frames.WithLabelValues(name)
	}
	m.Errors = byCode(r.vec("errors_total", "Error frames sent to clients, by code.", "code"))
	m.RefusedFixes = byCode(r.vec("refused_fixes_total", "Fixes refused permanently or, on WebSocket connections, temporarily; by code.", "code"))
	return m, reg.Register(own)
}

func byCode(v *prometheus.CounterVec) []prometheus.Counter {
	counters := make([]prometheus.Counter, len(wire.Codes())+1)
	for _, code := range wire.Codes() {
		counters[code] = v.WithLabelValues(code.String())
	}
	return counters
}

// Closed counts the end of a connection. Codes that Kith does not know count as
// one, so that no client can add label values.
func (m *Metrics) Closed(code model.CloseCode) {
	label := "other"
	if _, known := wire.CloseInfo(code); known || code == closeGoingAway || code == closeNoStatus || code == CloseAbnormal {
		label = strconv.Itoa(int(code))
	}
	m.closes.WithLabelValues(label).Inc()
	if code == model.Slow {
		m.slow.Inc()
	}
}

// registrar creates and registers metrics of the namespace.
type registrar struct{ promauto.Factory }

func (r *registrar) gauge(name, help string) prometheus.Gauge {
	return r.NewGauge(prometheus.GaugeOpts{Namespace: "kith", Name: name, Help: help})
}

func (r *registrar) counter(name, help string) prometheus.Counter {
	return r.NewCounter(prometheus.CounterOpts{Namespace: "kith", Name: name, Help: help})
}

func (r *registrar) vec(name, help, label string) *prometheus.CounterVec {
	return r.NewCounterVec(prometheus.CounterOpts{Namespace: "kith", Name: name, Help: help}, []string{label})
}

func (r *registrar) histogram(name, help string) prometheus.Histogram {
	return r.NewHistogram(prometheus.HistogramOpts{Namespace: "kith", Name: name, Help: help, Buckets: latencyBuckets})
}

// UpgradeSentences say why a WebSocket was refused before it began.
var UpgradeSentences = map[string]string{
	"not_ready":   "The node is starting or draining, or its database is down.",
	"origin":      "The page's origin is not in gateway.origins.",
	"subprotocol": "The client requested a subprotocol other than " + Subprotocol + ".",
	"rate":        "Too many new connections at once; clients are told when to retry.",
	"full":        "The limit on open files allows no more connections.",
	"balance":     "Another node is draining, and this one has more than its share; clients try another.",
	"handshake":   "The request is not a WebSocket handshake.",
}
