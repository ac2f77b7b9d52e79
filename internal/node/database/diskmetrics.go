package database

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/kith-nearby/kith/internal/sys/disk"
	"github.com/kith-nearby/kith/node/config"
)

var (
	diskFree = prometheus.NewDesc("kith_disk_free_bytes", "Free space on the disk of the SQLite database.", nil, nil)
	diskSize = prometheus.NewDesc("kith_disk_size_bytes", "Size of the disk of the SQLite database.", nil, nil)
)

// DiskMetrics measures the disk of an SQLite database at each scrape. With PostgreSQL it reports nothing.
func DiskMetrics(cfg *config.Config) prometheus.Collector { return diskMetrics{cfg} }

type diskMetrics struct{ cfg *config.Config }

func (diskMetrics) Describe(out chan<- *prometheus.Desc) {
	out <- diskFree
	out <- diskSize
}

func (m diskMetrics) Collect(out chan<- prometheus.Metric) {
	if m.cfg.Store.Postgres() {
		return
	}
	if s, ok := disk.Of(File(m.cfg)); ok {
		out <- prometheus.MustNewConstMetric(diskFree, prometheus.GaugeValue, float64(s.Free))
		out <- prometheus.MustNewConstMetric(diskSize, prometheus.GaugeValue, float64(s.Size))
	}
}
