package alerts

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/work/task"
)

// slowStore takes a millisecond for each observation.
type slowStore struct {
	store.Alerts
	mu     sync.Mutex
	stored []*model.Observation
}

func (s *slowStore) Observe(ctx context.Context, all []*model.Observation, _ store.AlertRules) error {
	if !task.Pause(ctx, time.Duration(len(all))*time.Millisecond) {
		return ctx.Err()
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.stored = append(s.stored, all...)
	return nil
}

func (s *slowStore) has(o *model.Observation) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Contains(s.stored, o)
}

func TestRecorder_KeepsBulkWorkFromDelayingOrDisplacingOtherAlerts(t *testing.T) {
	imports := func(r *Recorder) {
		r.Changed(&store.Change{Imported: slices.Repeat([]store.ImportedPair{{{ID: 1}, {ID: 2}}}, maxQueued)})
	}
	arrivals := func(r *Recorder) {
		for range maxQueued {
			r.add(&model.Observation{Kind: model.PlaceAlert, User: 1})
		}
	}
	for name, c := range map[string]struct {
		bulk   func(*Recorder)
		urgent model.AlertKind
	}{
		"an SOS beside an import":     {imports, model.SOSAlert},
		"an SOS beside arrivals":      {arrivals, model.SOSAlert},
		"an arrival beside an import": {imports, model.PlaceAlert},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				db, log := new(slowStore), slog.New(slog.DiscardHandler)
				r := NewRecorder(Config{Store: db, Now: time.Now, Log: log, Stored: func(context.Context) {}}, prometheus.NewRegistry())
				for _, q := range r.Queues() {
					defer task.Start(t.Context(), q.Job(log))()
				}
				urgent := &model.Observation{Kind: c.urgent, User: 3}

				c.bulk(r)
				r.add(urgent)
				require.Equal(t, []*model.Observation{urgent}, r.Unrecorded(3))
				synctest.Sleep(2 * time.Millisecond)

				require.True(t, db.has(urgent))
				require.Empty(t, r.Unrecorded(3))
			})
		})
	}
}
