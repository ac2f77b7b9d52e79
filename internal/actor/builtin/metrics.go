package builtin

import (
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/actor/scratch"
	"github.com/kith-nearby/kith/internal/model"
)

type metrics struct {
	counts           [protocol.Counters]prometheus.Counter
	partial          prometheus.Counter // locates
	resyncs          prometheus.Counter
	readAll, readOne prometheus.Counter

	commandFailures *prometheus.CounterVec   // by command
	commandSeconds  *prometheus.HistogramVec // by command
}

const namespace = "kith"

func (s *Server) newMetrics(reg prometheus.Registerer) *metrics {
	m, auto := new(metrics), promauto.With(reg)
	counter := func(as counted) prometheus.Counter {
		opts := prometheus.CounterOpts{Namespace: namespace, Name: as.name, Help: as.help}
		if as.label != "" {
			opts.ConstLabels = prometheus.Labels{as.label: as.value}
		}
		return auto.NewCounter(opts)
	}
	for c, as := range countedMetrics() {
		m.counts[c] = counter(as)
	}
	m.partial = counter(counted{name: "locates_partial_total", help: "Searches for friends that found only those on this node."})
	m.resyncs = counter(counted{name: "full_resyncs_total", help: "Times that all users of this node were told to reload their friendships."})
	const reads = "Friendship reads from the database: all of a user's, or a single one."
	m.readAll, m.readOne = counter(counted{"friend_reads_total", reads, "kind", "all"}), counter(counted{"friend_reads_total", reads, "kind", "one"})
	m.commandFailures = auto.NewCounterVec(prometheus.CounterOpts{
		Namespace: namespace, Name: "command_failures_total", Help: "Commands with an unknown outcome, by command.",
	}, []string{"command"})
	m.commandSeconds = auto.NewHistogramVec(prometheus.HistogramOpts{
		Namespace: namespace, Name: "command_seconds", Help: "How long commands to Redis, gossip and peers took.",
		Buckets: []float64{0.001, 0.005, 0.02, 0.1, 0.5, 2, 10},
	}, []string{"command"})

	gauge := func(name, help string, read func() int) {
		auto.NewGaugeFunc(prometheus.GaugeOpts{Namespace: namespace, Name: name, Help: help}, func() float64 { return float64(read()) })
	}
	gauge("loads_queued", "Friendship reads waiting for a worker.", func() int {
		_, waiting := s.runtime.Jobs(s.runtime.Calls())
		return waiting
	})
	gauge("commands_running", "Commands in progress.", func() int {
		busy, _ := s.runtime.Jobs(&s.commands)
		return busy
	})
	gauge("commands_waiting", "Commands queued behind others from the same kind of actor.", func() int {
		_, waiting := s.runtime.Jobs(&s.commands)
		return waiting
	})
	return m
}

// Collect implements port.Server.
func (s *Server) Collect(counts *scratch.Counts) {
	for c, n := range counts {
		if n != 0 {
			s.metrics.counts[c].Add(float64(n))
		}
	}
}

// counted says as which metric a counter of Cores appears.
type counted struct {
	name, help, label, value string
}

func countedMetrics() map[protocol.Counter]counted {
	const (
		fixes      = "Fixes on the live path, by outcome."
		deliveries = "Updates for friends: sent, or avoided by a quiet zone."
		told       = "Updates between users that were ignored, by reason."
	)
	all := map[protocol.Counter]counted{
		protocol.Entered:         {name: "near_total", help: "Friends who entered a view."},
		protocol.Owed:            {"deliveries_total", deliveries, "kind", "owed"},
		protocol.Avoided:         {"deliveries_total", deliveries, "kind", "avoided"},
		protocol.FixLive:         {"fixes_total", fixes, "outcome", "live"},
		protocol.FixLate:         {"fixes_total", fixes, "outcome", "late"},
		protocol.FixDuplicate:    {"fixes_total", fixes, "outcome", "duplicate"},
		protocol.FixHeld:         {"fixes_total", fixes, "outcome", "held"},
		protocol.FixCoarse:       {"fixes_total", fixes, "outcome", "coarse"},
		protocol.FixFuture:       {"fixes_total", fixes, "outcome", "future"},
		protocol.ToldLate:        {"told_ignored_total", told, "reason", "late"},
		protocol.ToldUnknown:     {"told_ignored_total", told, "reason", "unknown"},
		protocol.PendingFull:     {"told_ignored_total", told, "reason", "pending_full"},
		protocol.RoomWaitingFull: {name: "room_waiting_full_total", help: "Messages to rooms refused because too many were waiting for the store."},
		protocol.Unhandled:       {name: "messages_unhandled_total", help: "Messages of a type that the receiving Core does not handle."},
	}
	for _, r := range model.Reasons() {
		all[protocol.GoneFor(r)] = counted{"gone_total", "Friends who left a view, by reason.", "reason", r.String()}
	}
	return all
}
