package postgres

import (
	"context"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/kith-nearby/kith/internal/task"
	"github.com/kith-nearby/kith/store/internal/sqlstore"
)

const xidAgeEvery = time.Minute

type metrics struct {
	waits              *prometheus.HistogramVec
	lockWait, turnWait prometheus.Observer
	xidAge             *prometheus.GaugeVec
}

func newMetrics() *metrics {
	m := &metrics{
		waits: prometheus.NewHistogramVec(prometheus.HistogramOpts{
			Name: "kith_store_wait_seconds", Help: "Time that a transaction in PostgreSQL has waited for its locks, or for its turn to commit.",
			Buckets: []float64{.001, .005, .025, .1, .25, .5, 1, 2.5, 10},
		}, []string{"for"}),
		xidAge: prometheus.NewGaugeVec(prometheus.GaugeOpts{
			Name: "kith_store_xid_age", Help: "Age of the oldest unfrozen transaction id on a PostgreSQL server, which refuses writes near 2^31.",
		}, []string{"server"}),
	}
	m.lockWait, m.turnWait = m.waits.WithLabelValues("lock"), m.waits.WithLabelValues("turn")
	return m
}

// Metrics returns the collectors of the waits of writes, and of the age of transaction ids.
// The age is read only with Options.Wait.
func (db *DB) Metrics() []prometheus.Collector {
	return []prometheus.Collector{db.metrics.waits, db.metrics.xidAge}
}

// xidAgeLoop reads all databases of a server, because the oldest one stops the writes of all.
// A failure leaves the last value.
func (db *DB) xidAgeLoop(name string, server *DB) {
	for ok := true; ok; ok = task.Tick(server.life, xidAgeEvery) {
		var age float64
		if server.read(server.life, server.control, func(ctx context.Context, tx sqlstore.Tx) error {
			return tx.QueryRowContext(ctx, "SELECT max(age(datfrozenxid)) FROM pg_database").Scan(&age)
		}) == nil {
			db.metrics.xidAge.WithLabelValues(name).Set(age)
		}
	}
}
