package admin

import (
	"cmp"
	"context"
	"log/slog"
	"net/http"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/sys/cgroup"
	"github.com/kith-nearby/kith/internal/work/task"
	"github.com/kith-nearby/kith/presence"
)

// StatsConfig says how a node looks at itself. Zero values mean the default.
type StatsConfig struct {
	Instance func() string
	Version  string
	Ready    ports.Readiness
	Problem  func() string // see NodeStats; may be nil
	Users    ports.Inspector
	Queues   []Queue // what is shown as queues, in this order

	Every  time.Duration // between readings; 1 s
	Window int           // readings that rates and latencies are over; 5
	Keep   int           // windows that are remembered; 180, which makes 15 min
	Sample int           // users whose state is looked at in each window; 200
	Now    func() time.Time
}

// Queue is a queue whose figures are among the metrics.
type Queue struct {
	Name  string
	Depth []string // metric, and a label and its value if there is one
	Bound int      // 0 = none of its own
	Drops []string // as Depth: what counts the dropped or refused; nil = nothing is
	Full  string   // what happens at the bound
}

// Stats reads the node's own metrics and makes rates of them: once a window, and every second
// while somebody asks. A reading is a large part of an idle node's CPU.
// It keeps no figures of its own but a short history, so that whoever looks has
// one at once: Keep moments of fourteen numbers.
type Stats struct {
	cfg   StatsConfig
	from  prometheus.Gatherer
	group limits
	log   *slog.Logger
	began time.Time
	stop  func()

	looking sync.Mutex // keeps readings in order

	mu       sync.Mutex
	readings []reading // of the last window, oldest first; at most Window + 1
	asked    time.Time // when somebody last wanted the figures
	moments  []moment  // oldest first; at most Keep
	sample   ports.Sample
	faulty   bool // the last reading had faults
	rules    ruleState
}

// moment is one moment of the history.
type moment struct {
	at                           presence.Millis
	connections, users           float64
	fixes, owed, avoided         float64 // a second
	ack50, ack99, push50, push99 *float64
	memory, lag, cores           float64 // bytes, seconds, busy on average
	groupCores                   float64 // busy on average in the cgroup that has the quota
}

// StartStats takes the first reading and begins to take others, until Close.
func StartStats(cfg StatsConfig, from prometheus.Gatherer, log *slog.Logger) *Stats {
	return startStats(cfg, from, cgroup.Find("/"), log)
}

func startStats(cfg StatsConfig, from prometheus.Gatherer, group limits, log *slog.Logger) *Stats {
	cfg.Every = cmp.Or(cfg.Every, time.Second)
	cfg.Window = cmp.Or(cfg.Window, 5)
	cfg.Keep = cmp.Or(cfg.Keep, 180)
	cfg.Sample = cmp.Or(cfg.Sample, 200)
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	if cfg.Instance == nil {
		cfg.Instance = func() string { return "" }
	}
	s := &Stats{cfg: cfg, from: from, group: group, log: log, began: cfg.Now()}
	s.look()
	s.stop = task.Start(context.Background(), s.run)
	return s
}

// Close ends the readings. What was last read can still be asked for.
func (s *Stats) Close() { s.stop() }

func (s *Stats) run(ctx context.Context) {
	for n := 1; task.Tick(ctx, s.cfg.Every); n++ {
		if n%s.cfg.Window == 0 || s.watched() {
			s.look()
		}
		if n%s.cfg.Window == 0 {
			s.lookAtUsers(ctx)
			s.remember()
		}
	}
}

// span is the length of a window, less half a reading for the ticker's jitter.
func (s *Stats) span() time.Duration { return time.Duration(s.cfg.Window)*s.cfg.Every - s.cfg.Every/2 }

func (s *Stats) watched() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.cfg.Now().Sub(s.asked) < s.span()
}

// refresh notes that somebody asks, and takes a reading if the last one is old.
func (s *Stats) refresh() {
	s.mu.Lock()
	now := s.cfg.Now()
	old := now.Sub(s.asked) >= s.span() && now.Sub(s.readings[len(s.readings)-1].at) >= s.cfg.Every
	s.asked = now
	s.mu.Unlock()
	if old {
		s.look()
	}
}

// look takes a reading.
func (s *Stats) look() {
	s.looking.Lock()
	defer s.looking.Unlock()
	r, err := read(s.cfg.Now(), s.from)
	r.quota, r.groupCPU = s.group.CPU()
	s.mu.Lock()
	defer s.mu.Unlock()
	if err != nil && !s.faulty {
		s.log.Warn("some metrics cannot be read", "err", err)
	}
	s.faulty = err != nil
	for len(s.readings) > s.cfg.Window || len(s.readings) > 1 && r.at.Sub(s.readings[1].at) >= s.span() {
		s.readings = append(s.readings[:0], s.readings[1:]...)
	}
	s.readings = append(s.readings, r)
}

// lookAtUsers asks a sample of users for their state. If it takes longer than a
// reading the old sample stays.
func (s *Stats) lookAtUsers(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, s.cfg.Every)
	defer cancel()
	sample, err := s.cfg.Users.Sample(ctx, s.cfg.Sample)
	if err != nil {
		return
	}
	s.mu.Lock()
	s.sample = sample
	s.mu.Unlock()
}

// window is the time that rates are over. The caller holds s.mu.
func (s *Stats) window() interval {
	return interval{from: s.readings[0], to: s.readings[len(s.readings)-1]}
}

// remember adds a moment to the history.
func (s *Stats) remember() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.moments = append(s.moments, momentOf(s.window()))
	s.rules.evaluate(s.window())
	s.moments = s.moments[max(0, len(s.moments)-s.cfg.Keep):]
}

func momentOf(i interval) moment {
	return moment{
		at:          edge.Millis(i.to.at),
		connections: i.to.sum("kith_connections"), users: i.to.sum("kith_actors", "kind", "user"),
		fixes: i.rate("kith_fixes_total"),
		owed:  i.rate("kith_deliveries_total", "kind", "owed"), avoided: i.rate("kith_deliveries_total", "kind", "avoided"),
		ack50: i.quantile(.5, "kith_ack_seconds"), ack99: i.quantile(.99, "kith_ack_seconds"),
		push50: i.quantile(.5, "kith_push_seconds"), push99: i.quantile(.99, "kith_push_seconds"),
		memory: i.to.sum("process_resident_memory_bytes"), lag: i.to.sum("kith_history_lag_seconds"), cores: i.rate("process_cpu_seconds_total"),
		groupCores: i.groupCores(),
	}
}

// groupCores is 0 if the quota has changed, since the time may then be that of another group.
func (i interval) groupCores() float64 {
	if i.from.quota != i.to.quota {
		return 0
	}
	return i.perSecond((i.to.groupCPU - i.from.groupCPU).Seconds())
}

// since returns the moments after a time, oldest first. The caller holds s.mu.
func (s *Stats) since(at presence.Millis) []moment {
	return slices.DeleteFunc(slices.Clone(s.moments), func(p moment) bool { return p.at <= at })
}

// show answers GET /v1/stats. ?since=T leaves out what the history has up to T.
func (s *Stats) show(w http.ResponseWriter, r *http.Request) {
	since := int64(0)
	if text := r.URL.Query().Get("since"); text != "" {
		var err error
		if since, err = strconv.ParseInt(text, 10, 64); err != nil {
			edge.BadField("since", "since must be a time in Unix milliseconds").Write(w)
			return
		}
	}
	edge.WriteBody(w, http.StatusOK, s.body(presence.Millis(since)))
}
