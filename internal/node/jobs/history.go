package jobs

import (
	"context"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/store/postgres"
	"github.com/kith-nearby/kith/internal/work/job"
	"github.com/kith-nearby/kith/internal/work/task"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/presence"
)

const (
	historyEvery  = 30 * time.Second
	progressEvery = time.Minute
	passTimeout   = 24 * time.Hour // the next pass continues the work
)

// History runs the jobs that remove, pack and archive history.
type History struct {
	Metrics []prometheus.Collector
	status  atomic.Pointer[postgres.HistoryStatus]
	stops   []func()
}

// StartHistory starts the jobs that the store and the configuration need.
func StartHistory(e *Election, db store.History, keeping *Keeping, cfg *config.Config, log *slog.Logger) (*History, error) {
	h, keep := &History{}, store.DefaultRetentionConfig()
	h.declareMetrics()
	keep.Age, keep.Logger = cfg.Store.Retention, log
	if err := keep.Validate(); err != nil {
		return nil, err
	}
	if keep.Age > 0 {
		h.stops = append(h.stops, e.Lead("retention", func(ctx context.Context) {
			r, _ := store.StartRetention(sharedPruner{db, keeping}, keep) // validated above
			<-ctx.Done()
			r.Close()
		}))
	}
	tiers, ok := db.(*postgres.DB)
	if !ok {
		return h, nil
	}
	// The jobs have separate leases, so that an unreachable archive does not delay packing.
	h.stops = append(h.stops, observe(tiers, &h.status, log), e.Lead("history-pack", repeat(log, "packing", func(ctx context.Context, p postgres.Progress) error {
		return tiers.PackHistory(ctx, false, p)
	})))
	if cfg.History.ArchiveURL != "" {
		h.stops = append(h.stops, renew(tiers, log), archive(e, tiers, log))
	}
	return h, nil
}

// sharedPruner spares the history that another node keeps.
type sharedPruner struct {
	history store.Pruner
	keeping *Keeping
}

// Prune implements store.Pruner.
func (p sharedPruner) Prune(ctx context.Context, before presence.Millis, limit int) (int, error) {
	longest, err := p.keeping.Longest(ctx)
	if err != nil || longest.History == Forever {
		return 0, err
	}
	kept := presence.Millis(time.Now().Add(-longest.History).UnixMilli())
	return p.history.Prune(ctx, min(before, kept), limit)
}

// archive runs the archiving job while this process holds its lease, and otherwise assists the holder.
func archive(e *Election, db *postgres.DB, log *slog.Logger) (stop func()) {
	assist := func() func() { return task.Start(context.Background(), repeat(log, "archiving", db.AssistArchive)) }
	stopAssisting := assist()
	resign := e.Lead("history-archive", func(ctx context.Context) {
		stopAssisting()
		repeat(log, "archiving", db.ArchiveHistory)(ctx)
		stopAssisting = assist()
	})
	return func() {
		resign()
		stopAssisting()
	}
}

// Stop stops the jobs and releases their leases.
func (h *History) Stop() {
	var stops []func(context.Context)
	for _, stop := range h.stops {
		stops = append(stops, func(context.Context) { stop() })
	}
	task.Start(context.Background(), stops...)() // at once, since each may wait for the database
}

// repeat returns a job that runs pass again and again, and logs its failures and its progress.
func repeat(log *slog.Logger, name string, pass func(context.Context, postgres.Progress) error) func(context.Context) {
	j := job.Job{Name: "history-" + name, Failure: "history: " + name + " failed; will retry", Every: historyEvery, First: job.AtOnce, Timeout: passTimeout}
	return func(ctx context.Context) {
		j.Run(ctx, log, func(ctx context.Context) (time.Duration, error) {
			logged := time.Now()
			return job.NextTick, pass(ctx, func(step string, fixes int) {
				if time.Since(logged) >= progressEvery {
					logged = time.Now()
					log.Info("history: "+step, "fixes", fixes)
				}
			})
		})
	}
}

// declareMetrics creates the metrics, which stay 0 on SQLite.
func (h *History) declareMetrics() {
	h.status.Store(&postgres.HistoryStatus{})
	gauge := func(name, help string, value func(*postgres.HistoryStatus) float64) {
		h.Metrics = append(h.Metrics, prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: name, Help: help}, func() float64 { return value(h.status.Load()) }))
	}
	gauge("kith_history_converting", "1 until the history table of an earlier release has been converted.", func(s *postgres.HistoryStatus) float64 {
		if s.Converting {
			return 1
		}
		return 0
	})
	gauge("kith_history_unpacked_seconds", "Time since the oldest unpacked partition of history was opened.",
		func(s *postgres.HistoryStatus) float64 { return s.Unpacked.Seconds() })
	gauge("kith_history_unarchived_objects", "Archive objects that are due to be written.",
		func(s *postgres.HistoryStatus) float64 { return float64(s.Unarchived) })
	gauge("kith_history_archive_public", "1 while the archive can be read without credentials, and so gets no fixes.", func(s *postgres.HistoryStatus) float64 {
		if s.Public {
			return 1
		}
		return 0
	})
	gauge("kith_history_deletion_seconds", "Age of the oldest deletion that has not reached the archive.",
		func(s *postgres.HistoryStatus) float64 { return s.Deleting.Seconds() })
}

// observe keeps the metrics current. Every node does, so they also show a job that nobody runs.
func observe(db *postgres.DB, status *atomic.Pointer[postgres.HistoryStatus], log *slog.Logger) (stop func()) {
	return task.Start(context.Background(), repeat(log, "monitoring", func(ctx context.Context, _ postgres.Progress) error {
		s, err := db.HistoryStatus(ctx)
		if err == nil {
			status.Store(&s)
		}
		return err
	}))
}

// renew keeps the record of the archive's owner current. Every node does, because the archiving
// job may be busy with one object, or run on a node of an earlier release.
func renew(db *postgres.DB, log *slog.Logger) (stop func()) {
	return task.Start(context.Background(), repeat(log, "archiving", func(ctx context.Context, _ postgres.Progress) error { return db.RenewArchive(ctx) }))
}
