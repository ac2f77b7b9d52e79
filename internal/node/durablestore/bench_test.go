package durablestore

import (
	"context"
	"crypto/rand"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/actor/durable"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/store/postgres"
	"github.com/kith-nearby/kith/internal/store/sqlite"
	"github.com/kith-nearby/kith/internal/testkit/pgtest"
	"github.com/kith-nearby/kith/internal/testkit/sqlitetest"
	"github.com/kith-nearby/kith/presence"
)

const (
	savers       = 1000
	floorWriters = 8 // PostgreSQL's default pool has about as many connections for writing
	benchPeriod  = 5 * time.Second
	probeEvery   = 20 * time.Millisecond
)

type benchStore interface {
	Store
	store.Database
	store.Alerts
}

// BenchmarkSaves compares 1,000 actors that save without a pause with the floor: the same saves,
// in one transaction each. Every save changes the state and the deadline. It also reports the
// slowest hide and SOS, without the actors and beside them.
func BenchmarkSaves(b *testing.B) {
	for _, database := range []string{"sqlite", "postgres"} {
		for _, size := range []int{256, 4096, durable.MaxState} {
			b.Run(fmt.Sprintf("%s/%dB", database, size), func(b *testing.B) {
				w := newWorkload(b, openForBench(b, database), size)
				idleHides, idleCalls := w.probe(benchPeriod / 2)
				floor := w.saveSingly()
				var rate float64
				var saving sync.WaitGroup
				saving.Go(func() { rate = w.saveInGroups() })
				hides, calls := w.probe(benchPeriod)
				saving.Wait()

				b.ReportMetric(0, "ns/op")
				b.ReportMetric(rate, "saves/s")
				b.ReportMetric(floor, "floor-saves/s")
				b.ReportMetric(rate/floor, "x-floor")
				for name, all := range map[string][]time.Duration{"idle-hide": idleHides, "idle-sos": idleCalls, "hide": hides, "sos": calls} {
					slices.Sort(all)
					b.ReportMetric(all[len(all)/2].Seconds()*1000, name+"-p50-ms")
					b.ReportMetric(all[len(all)-1].Seconds()*1000, name+"-max-ms")
				}
			})
		}
	}
}

func openForBench(b *testing.B, database string) (db benchStore) {
	var err error
	if database == "sqlite" {
		db, err = sqlite.Open(b.Context(), sqlitetest.File(b), sqlite.Options{})
	} else {
		db, err = postgres.Open(b.Context(), pgtest.URL(b), postgres.Options{})
	}
	require.NoError(b, err)
	b.Cleanup(func() { require.NoError(b, db.Close()) })
	return db
}

type workload struct {
	b       *testing.B
	db      benchStore
	service *Service
	user    presence.UserID // hides and calls for help; has ten friends
	random  []byte          // incompressible; each state is a part of it
	size    int
	ops     [savers]durable.Op
}

func newWorkload(b *testing.B, db benchStore, size int) *workload {
	w := &workload{b: b, db: db, service: New(db, time.Now, slog.New(slog.DiscardHandler), nil), random: make([]byte, size+256), size: size}
	_, _ = rand.Read(w.random)
	background(b, w.service.Run)
	for i := range 11 {
		u, _, err := db.Ensure(b.Context(), presence.PublicID(fmt.Sprint("user", i)), 1)
		require.NoError(b, err)
		if i == 0 {
			w.user = u.ID
			continue
		}
		_, err = db.Do(b.Context(), store.Befriend, w.user, u.ID, 1)
		require.NoError(b, err)
	}
	for i := range w.ops {
		w.ops[i] = durable.Op{
			Row: row(fmt.Sprint(i)), Action: durable.Write, Tenure: 1, State: w.random[:size],
			Wake: w.service.millis() + 3_600_000, Users: []presence.PublicID{"user1", "user2"},
		}
		w.submit(&w.ops[i])
		w.ops[i].Exists, w.ops[i].SameUsers = true, true
	}
	return w
}

// next returns the next save of an actor.
func (w *workload) next(actor int) *durable.Op {
	op := &w.ops[actor]
	op.Wake++
	op.State = w.random[op.Wake%256:][:w.size]
	return op
}

func (w *workload) submit(op *durable.Op) {
	done := make(chan error, 1)
	w.service.Submit(op, func(_ durable.Outcome, err error) { done <- err })
	assert.NoError(w.b, <-done)
}

func (w *workload) saveInGroups() float64 {
	return perSecond(savers, func(actor, _ int) { w.submit(w.next(actor)) })
}

func (w *workload) saveSingly() float64 {
	return perSecond(floorWriters, func(writer, round int) {
		op := w.next((round*floorWriters + writer) % savers)
		outcomes, err := w.db.ApplyDurable(w.b.Context(), []durable.Op{*op}, w.service.millis())
		assert.True(w.b, err == nil && outcomes[0] != nil, "the save has failed: %v", err)
	})
}

// perSecond calls do in some closed loops for benchPeriod.
func perSecond(loops int, do func(loop, round int)) float64 {
	var calls atomic.Int64
	var all sync.WaitGroup
	began := time.Now()
	for loop := range loops {
		all.Go(func() {
			for round := 0; time.Since(began) < benchPeriod; round++ {
				do(loop, round)
				calls.Add(1)
			}
		})
	}
	all.Wait()
	return float64(calls.Load()) / time.Since(began).Seconds()
}

// probe returns the durations of the store's writes that begin and end hides and SOS calls.
func (w *workload) probe(period time.Duration) (hides, calls []time.Duration) {
	timed := func(write func(context.Context) error) time.Duration {
		<-time.After(probeEvery)
		began := time.Now()
		assert.NoError(w.b, write(w.b.Context()))
		return time.Since(began)
	}
	share := func(mode presence.Mode) time.Duration {
		return timed(func(ctx context.Context) error {
			_, err := w.db.SetAll(ctx, w.user, mode, 0, nil)
			return err
		})
	}
	sos := func(on bool) time.Duration {
		return timed(func(ctx context.Context) error {
			_, err := w.db.SetSOS(ctx, &model.Observation{User: w.user, On: on}, store.AlertRules{Now: w.service.millis()})
			return err
		})
	}
	for began := time.Now(); time.Since(began) < period; {
		hides = append(hides, share(presence.None), share(presence.Exact))
		calls = append(calls, sos(true), sos(false))
	}
	return hides, calls
}
