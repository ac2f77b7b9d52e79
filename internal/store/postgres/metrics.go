package postgres

import (
	"context"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/kith-nearby/kith/internal/store/internal/sqlstore"
	"github.com/kith-nearby/kith/internal/work/task"
)

const xidAgeEvery = time.Minute

type metrics struct {
	waits               *prometheus.HistogramVec
	lockWait, turnWait  prometheus.Observer
	xidAge, snapshotAge *prometheus.GaugeVec
	tableLocked         *prometheus.GaugeVec
	standbyMissing      *prometheus.GaugeVec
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
		snapshotAge: prometheus.NewGaugeVec(prometheus.GaugeOpts{
			Name: "kith_store_snapshot_age", Help: "Transactions since the oldest snapshot that keeps PostgreSQL from removing old row versions.",
		}, []string{"server"}),
		tableLocked: prometheus.NewGaugeVec(prometheus.GaugeOpts{
			Name: "kith_store_table_locked", Help: "1 while another program's lock has blocked writes to a table for 5 s or more; absent otherwise.",
		}, []string{"table"}),
		standbyMissing: prometheus.NewGaugeVec(prometheus.GaugeOpts{
			Name: "kith_store_standby_missing", Help: "1 while the synchronous standby of a PostgreSQL server does not confirm commits.",
		}, []string{"server"}),
	}
	m.lockWait, m.turnWait = m.waits.WithLabelValues("lock"), m.waits.WithLabelValues("turn")
	return m
}

// Metrics returns the collectors of the waits of writes, and of the ages of transaction ids and snapshots.
// The ages, locks on tables and the state of the standby are read only with Options.Wait.
func (db *DB) Metrics() []prometheus.Collector {
	return []prometheus.Collector{db.metrics.waits, db.metrics.xidAge, db.metrics.snapshotAge, db.metrics.tableLocked, db.metrics.standbyMissing}
}

// selectSnapshotAge counts transactions, because an ordinary role cannot see when those of other
// roles began. A standby's connection has no database, and a vacuum's snapshot keeps no rows.
const selectSnapshotAge = `SELECT greatest(0, (SELECT max(age(xmin)) FROM pg_replication_slots), (SELECT max(age(transaction)) FROM pg_prepared_xacts),
		max(age(backend_xmin)), max(age(backend_xid))) FROM pg_stat_activity
	WHERE (datname IS NULL OR datname = current_database()) AND pid NOT IN (SELECT pid FROM pg_stat_progress_vacuum)`

// xidAgeLoop reads all databases of a server, because the oldest one stops the writes of all.
// A failure leaves the last value.
func (db *DB) xidAgeLoop(name string, server *DB) {
	for ok := true; ok; ok = task.Tick(server.life, xidAgeEvery) {
		var age, snapshotAge float64
		if server.read(server.life, server.control, func(ctx context.Context, tx sqlstore.Tx) error {
			return tx.QueryRowContext(ctx, "SELECT max(age(datfrozenxid)), ("+selectSnapshotAge+") FROM pg_database").Scan(&age, &snapshotAge)
		}) == nil {
			db.metrics.xidAge.WithLabelValues(name).Set(age)
			db.metrics.snapshotAge.WithLabelValues(name).Set(snapshotAge)
		}
	}
}
