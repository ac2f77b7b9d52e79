package admin

import (
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"
)

// metricKey is a metric with at most one label.
type metricKey struct{ name, label, value string }

// readingOf has these values. That of a histogram is its number of observations, all of 2 s.
func readingOf(t *testing.T, at time.Time, values map[metricKey]float64) reading {
	reg := prometheus.NewRegistry()
	for s, v := range values {
		var labels prometheus.Labels
		if s.label != "" {
			labels = prometheus.Labels{s.label: s.value}
		}
		reg.MustRegister(prometheus.CollectorFunc(func(out chan<- prometheus.Metric) {
			desc := prometheus.NewDesc(s.name, "", nil, labels)
			if s.name == "kith_push_seconds" || s.name == "kith_store_wait_seconds" {
				out <- prometheus.MustNewConstHistogram(desc, uint64(v), 2*v, map[float64]uint64{0.5: 0, 1: 0, 2.5: uint64(v)})
			} else {
				out <- prometheus.MustNewConstMetric(desc, prometheus.GaugeValue, v)
			}
		}))
	}
	r, err := read(at, reg)
	require.NoError(t, err)
	return r
}

func TestRules_EachBeginsAndEnds(t *testing.T) {
	type values = map[metricKey]float64
	steady := func(v values) func(float64) values { return func(float64) values { return v } }
	rising := func(s metricKey) func(float64) values {
		return func(seconds float64) values { return values{s: seconds, {name: "kith_store_up"}: 1} }
	}
	remaining, lifetime := metricKey{name: "kith_certificate_remaining_seconds"}, metricKey{name: "kith_certificate_lifetime_seconds"}
	faults := map[string]func(seconds float64) values{
		"lock on table sos":           steady(values{{"kith_store_table_locked", "table", "sos"}: 1}),
		"of PostgreSQL (history)":     steady(values{{"kith_store_standby_missing", "server", "history"}: 1}),
		"expired certificate":         steady(values{remaining: 0, lifetime: 90 * 86400}),
		"expires soon":                steady(values{remaining: 86400, lifetime: 90 * 86400}),
		"busy actors":                 rising(metricKey{name: "kith_admit_waits_total"}),
		"deliver events to webhook 2": steady(values{{"kith_webhook_failing", "webhook", "2"}: 1}),
		"waiting for webhook 1":       steady(values{{"kith_webhook_waiting", "webhook", "1"}: 1001}),
		"fails to archive":            rising(metricKey{"kith_job_failures_total", "name", "history-archiving"}),
		"without credentials":         steady(values{{name: "kith_history_archive_public"}: 1}),
		"closed days":                 steady(values{{name: "kith_history_unarchived_objects"}: 1}),
		"deleted history":             steady(values{{name: "kith_history_deletion_seconds"}: 7 * 3600}),
		"actors of kind zone":         steady(values{{"kith_durable_overdue_seconds", "kind", "zone"}: 301}),
		"packing":                     steady(values{{name: "kith_history_unpacked_seconds"}: 4 * 3600}),
		"wait for locks":              rising(metricKey{"kith_store_wait_seconds", "for", "turn"}),
		"transaction ids":             steady(values{{"kith_store_xid_age", "server", "store"}: 1.1e9}),
		"old snapshot":                steady(values{{"kith_store_snapshot_age", "server", "history"}: 2e5}),
		"alarm":                       rising(metricKey{"kith_reaper_alarms_total", "kind", "clock"}),
		"panic":                       rising(metricKey{"kith_actor_panics_total", "kind", "user"}),
		"1 % of positions": func(seconds float64) values {
			return values{{name: "kith_push_seconds"}: seconds, {name: "process_cpu_seconds_total"}: seconds}
		},
		"fill its disk": func(seconds float64) values {
			return values{{name: "kith_disk_free_bytes"}: 1e6 - 8*seconds, {name: "kith_disk_size_bytes"}: 1e7}
		},
	}
	require.Len(t, faults, len(rules))
	sound := values{remaining: 30 * 86400, lifetime: 90 * 86400, {"kith_webhook_waiting", "webhook", "1"}: 5}
	for want, fault := range faults {
		var s ruleState
		began := time.Now()
		last := readingOf(t, began, fault(0))
		next := func(elapsed time.Duration, v values) {
			r := readingOf(t, began.Add(elapsed), v)
			s.evaluate(interval{last, r})
			last = r
		}
		for elapsed := time.Hour; elapsed <= 26*time.Hour; elapsed += time.Hour {
			next(elapsed, fault(elapsed.Seconds()))
		}
		require.Len(t, s.findings(), 1, want)
		require.Contains(t, s.findings()[0].Predicate, want)
		next(26*time.Hour+10*time.Minute, sound)
		require.Empty(t, s.findings(), want)
	}
}

func TestRules_ABurstIsNoOverload(t *testing.T) {
	var s ruleState
	waits, now := metricKey{name: "kith_admit_waits_total"}, time.Now()
	last := readingOf(t, now, nil)
	for window := range 100 {
		r := readingOf(t, now.Add(time.Duration(window+1)*5*time.Second), map[metricKey]float64{waits: float64(window / 8)})
		s.evaluate(interval{last, r})
		require.Empty(t, s.findings())
		last = r
	}
}

func TestRules_OldPositionsOnAnIdleNodeAreNoOverload(t *testing.T) {
	var s ruleState
	now := time.Now()
	last := readingOf(t, now, nil)
	for seconds := 5; seconds <= 300; seconds += 5 {
		r := readingOf(t, now.Add(time.Duration(seconds)*time.Second), map[metricKey]float64{
			{name: "kith_push_seconds"}: float64(seconds), {name: "process_cpu_seconds_total"}: float64(seconds) / 50,
		})
		s.evaluate(interval{last, r})
		require.Empty(t, s.findings())
		last = r
	}
}
