package status

import (
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
)

// ProcessMetrics returns the collectors that describe the process. droppedLogs may be nil.
func ProcessMetrics(droppedLogs func() uint64) []prometheus.Collector {
	dropped := prometheus.NewCounterFunc(prometheus.CounterOpts{
		Name: "kith_log_dropped_total", Help: "Log lines dropped because the output was blocked.",
	}, func() float64 {
		if droppedLogs == nil {
			return 0
		}
		return float64(droppedLogs())
	})
	return []prometheus.Collector{
		collectors.NewGoCollector(), collectors.NewBuildInfoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}), dropped,
	}
}
