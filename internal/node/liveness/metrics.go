package liveness

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/instance"
	"github.com/kith-nearby/kith/actors/reaper"
	"github.com/kith-nearby/kith/internal/actor/hosting"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/redisbridge"
)

// AskWithin bounds how long a scrape waits for an actor.
const AskWithin = 500 * time.Millisecond

// Metrics asks the instance, the reaper and the location cache at each scrape.
// It keeps their last answers, so that ages keep rising when an actor hangs.
type Metrics struct {
	Host  *hosting.Host
	Cache *redisbridge.Cache
	Now   func() time.Time

	mu     sync.Mutex
	self   instance.Snapshot
	reaper *reaper.Snapshot
}

// Newest asks both actors and returns their last answers; nil = no answer yet.
func (m *Metrics) Newest() (instance.Snapshot, *reaper.Snapshot) {
	ctx, cancel := context.WithTimeout(context.Background(), AskWithin)
	defer cancel()
	inspect := func(ask actors.Ask) actors.Message { return &protocol.Inspect{Ask: ask} }
	self, _ := m.Host.Ask(ctx, protocol.Self, inspect)
	looks, _ := m.Host.Ask(ctx, protocol.Reaper, inspect)
	m.mu.Lock()
	defer m.mu.Unlock()
	if s, ok := self.(instance.Snapshot); ok {
		m.self = s
	}
	if s, ok := looks.(*reaper.Snapshot); ok {
		m.reaper = s
	}
	return m.self, m.reaper
}

// figure is one metric: its values, each with those of its labels.
type figure struct {
	desc *prometheus.Desc
	kind prometheus.ValueType
}

func newFigure(kind prometheus.ValueType, name, help string, labels ...string) figure {
	return figure{prometheus.NewDesc(prometheus.BuildFQName("kith", "", name), help, labels, nil), kind}
}

func (f figure) send(ch chan<- prometheus.Metric, v float64, labels ...string) {
	ch <- prometheus.MustNewConstMetric(f.desc, f.kind, v, labels...)
}

const (
	rising = prometheus.CounterValue
	level  = prometheus.GaugeValue
)

var (
	instanceServes  = newFigure(level, "instance_serving", "1 while Redis acknowledges this instance's heartbeats, so that it may serve rooms.")
	beatAge         = newFigure(level, "beat_age_seconds", "Time since the last acknowledged heartbeat was sent.")
	beats           = newFigure(rising, "beats_total", "Heartbeats, by outcome.", "outcome")
	lives           = newFigure(rising, "instance_events_total", "Lifecycle events of this instance.", "event")
	reaperLeads     = newFigure(level, "reaper_leading", "1 on the node that holds the reaper's lease.")
	reaperCycleAge  = newFigure(level, "reaper_cycle_age_seconds", "Time since the last successful reaper cycle ended.")
	reaperCycles    = newFigure(rising, "reaper_cycles_total", "Reaper cycles, by outcome.", "outcome")
	reaperMatrix    = newFigure(level, "reaper_instances", "Instances, by their state in Redis and in gossip.", "redis", "gossip")
	reaperUnchanged = newFigure(level, "reaper_unchanged_seconds", "Time since this node saw a new heartbeat from a node's newest instance.", "node")
	reaperReaps     = newFigure(rising, "reaper_claims_total", "Instances claimed, or taken over from another leader, by reason.", "reason")
	reaperRows      = newFigure(rising, "reaper_rows_total", "Rows deleted, by kind.", "kind")
	reaperRefusals  = newFigure(rising, "reaper_refusals_total", "Commands that Redis refused, by code.", "code")
	reaperOrphans   = newFigure(rising, "reaper_orphans_total", "Rows of dead instances that were found only by a sweep.")
	reaperMended    = newFigure(rising, "reaper_mended_total", "Index entries that did not match their rows.")
	reaperLease     = newFigure(rising, "reaper_lease_total", "Lease changes seen by this node.", "event")
	reaperAlarms    = newFigure(rising, "reaper_alarms_total", "Conditions that need an operator's attention, by kind.", "kind")
	reaperBrake     = newFigure(level, "reaper_braked", "Instances whose cleanup is held back by the brake.")
	reaperView      = newFigure(level, "reaper_full_view", "1 while gossip shows every instance that Redis shows.")
	reaperClosed    = newFigure(level, "reaper_gate_closed", "1 while a safety check keeps the leader from claiming instances.", "gate")
	reaperWaiting   = newFigure(level, "reaper_claimed", "Claimed instances that are not purged yet.")
	cacheUp         = newFigure(level, "cache_up", "1 while a server of the location cache answers.", "shard")
	cacheStandby    = newFigure(level, "cache_standby", "1 while the standby of a shard is in use.", "shard")
	cacheSilence    = newFigure(level, "cache_silence_seconds", "Time since a cache shard last responded.", "shard")
	cacheQueued     = newFigure(level, "cache_queued", "Writes queued for a cache shard.", "shard")
	cacheWrites     = newFigure(rising, "cache_writes_total", "Writes to a cache shard, by outcome.", "shard", "outcome")
	cacheFound      = newFigure(rising, "cache_surprises_total", "Cache writes, by the state of the entry that they replaced.", "shard", "kind")
	cacheErrors     = newFigure(rising, "cache_errors_total", "Round trips to a shard that failed.", "shard")
	cacheLosses     = newFigure(rising, "cache_discontinuities_total", "Times that a shard may have lost entries.", "shard")
	livenessFigures = []figure{
		instanceServes, beatAge, beats, lives, reaperLeads, reaperCycleAge, reaperCycles, reaperMatrix, reaperUnchanged,
		reaperReaps, reaperRows, reaperRefusals, reaperOrphans, reaperMended, reaperLease, reaperAlarms, reaperBrake,
		reaperView, reaperClosed, reaperWaiting, cacheUp, cacheStandby, cacheSilence, cacheQueued, cacheWrites,
		cacheFound, cacheErrors, cacheLosses,
	}
)

// gates are the possible values of reaper.Snapshot.Closed.
var gates = []string{"lease", "grace", "health", "view", "stable", "error"}

// Describe implements prometheus.Collector.
func (m *Metrics) Describe(ch chan<- *prometheus.Desc) {
	for _, f := range livenessFigures {
		ch <- f.desc
	}
}

// Collect implements prometheus.Collector.
func (m *Metrics) Collect(ch chan<- prometheus.Metric) {
	self, looks := m.Newest()
	m.collectInstance(ch, self)
	if looks != nil {
		m.collectReaper(ch, looks)
		collectCounts(ch, &looks.Counts)
	}
	for _, s := range m.Cache.Stats() {
		collectShard(ch, s)
	}
}

func (m *Metrics) collectInstance(ch chan<- prometheus.Metric, s instance.Snapshot) {
	instanceServes.send(ch, bit(s.Serves(m.Now())))
	if !s.Good.IsZero() {
		beatAge.send(ch, registry.Elapsed(m.Now(), s.Good).Seconds())
	}
	beats.send(ch, float64(s.Beats), "ok")
	beats.send(ch, float64(s.Failed), "failed")
	lives.send(ch, float64(s.Fenced), "fenced")
	lives.send(ch, float64(s.Reasserted), "reasserted")
	lives.send(ch, float64(s.Discontinuities), "discontinuity")
}

func (m *Metrics) collectReaper(ch chan<- prometheus.Metric, s *reaper.Snapshot) {
	reaperLeads.send(ch, bit(s.Leading && m.Now().Before(s.Trust)))
	if !s.Good.IsZero() {
		reaperCycleAge.send(ch, m.Now().Sub(s.Good).Seconds())
	}
	for _, cell := range s.Matrix {
		reaperMatrix.send(ch, float64(cell.Instances), cell.Redis, cell.Gossip)
	}
	for i, w := range s.Instances { // by name and epoch: the last of a name is its newest
		if i+1 == len(s.Instances) || s.Instances[i+1].Instance.Name != w.Instance.Name {
			reaperUnchanged.send(ch, w.Unchanged.Seconds(), w.Instance.Name)
		}
	}
	reaperBrake.send(ch, float64(s.Held))
	reaperView.send(ch, bit(s.Complete))
	reaperWaiting.send(ch, float64(s.Waiting))
	for _, g := range gates {
		reaperClosed.send(ch, bit(slices.Contains(s.Closed, g)), g)
	}
}

func collectCounts(ch chan<- prometheus.Metric, c *reaper.Counts) {
	reaperCycles.send(ch, float64(c.Cycles-c.Failed), "good")
	reaperCycles.send(ch, float64(c.Failed), "failed")
	for reason, n := range c.Reaps {
		reaperReaps.send(ch, float64(n), reason)
	}
	reaperRows.send(ch, float64(c.Rooms), "room")
	reaperRows.send(ch, float64(c.Peers), "peer")
	reaperRefusals.send(ch, float64(c.Changed), "changed")
	reaperRefusals.send(ch, float64(c.NotLeader), "notleader")
	reaperRefusals.send(ch, float64(c.Fenced), "fenced")
	reaperOrphans.send(ch, float64(c.Orphans))
	reaperMended.send(ch, float64(c.Mended))
	reaperLease.send(ch, float64(c.Gained), "gained")
	reaperLease.send(ch, float64(c.Lost), "lost")
	reaperLease.send(ch, float64(c.Repaired), "repaired")
	for kind, n := range c.Alarms {
		reaperAlarms.send(ch, float64(n), kind)
	}
}

func collectShard(ch chan<- prometheus.Metric, s redisbridge.CacheStats) {
	cacheUp.send(ch, bit(s.Up), s.Shard)
	cacheStandby.send(ch, bit(s.Standby), s.Shard)
	cacheSilence.send(ch, s.LastAnswer.Seconds(), s.Shard)
	cacheQueued.send(ch, float64(s.Queued), s.Shard)
	cacheWrites.send(ch, float64(s.Written), s.Shard, "written")
	cacheWrites.send(ch, float64(s.Full), s.Shard, "full")
	cacheWrites.send(ch, float64(s.Dropped), s.Shard, "dropped")
	cacheFound.send(ch, float64(s.Lost), s.Shard, "lost")
	cacheFound.send(ch, float64(s.Superseded), s.Shard, "superseded")
	cacheFound.send(ch, float64(s.Restored), s.Shard, "restored")
	cacheFound.send(ch, float64(s.Malformed), s.Shard, "malformed")
	cacheErrors.send(ch, float64(s.Errors), s.Shard)
	cacheLosses.send(ch, float64(s.Discontinuities), s.Shard)
}

func bit(b bool) float64 {
	if b {
		return 1
	}
	return 0
}

// CacheSeconds is how long batches of the location cache take.
type CacheSeconds struct{ *prometheus.HistogramVec }

// NewCacheSeconds returns an unregistered histogram.
func NewCacheSeconds() CacheSeconds {
	return CacheSeconds{prometheus.NewHistogramVec(prometheus.HistogramOpts{
		Namespace: "kith", Name: "cache_seconds", Help: "Round trips of batches of writes to the location cache.",
		Buckets: []float64{.0002, .0005, .001, .002, .005, .01, .02, .05, .1, .5, 1},
	}, []string{"shard"})}
}

// Observe records one round trip.
func (c CacheSeconds) Observe(shard string, took time.Duration, _ int) {
	c.WithLabelValues(shard).Observe(took.Seconds())
}
