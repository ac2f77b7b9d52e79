package actorbench

import (
	"runtime"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
)

// Result is one measurement.
type Result struct {
	Fixes        int
	Wall, CPU    time.Duration
	Collections  int     // garbage collections that ended during the measurement
	BytesPerUser float64 // live heap
	Resident     float64 // bytes of the process at the end of the measurement

	// Of Kith only.
	Messages float64 // between actors, per fix
	InView   float64 // friends per sampled view
	Views    int     // compared with brute force
}

// FixesPerS is the throughput.
func (r Result) FixesPerS() float64 { return float64(r.Fixes) / r.Wall.Seconds() }

// measure times work, which returns how many fixes it has handled.
func measure(work func() int) Result {
	process := prometheus.NewRegistry()
	process.MustRegister(collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	cycles, cpu, began := memory().NumGC, metric(process, "process_cpu_seconds_total", ""), time.Now()
	r := Result{Fixes: work()}
	r.Wall, r.CPU = time.Since(began), time.Duration((metric(process, "process_cpu_seconds_total", "")-cpu)*1e9)
	r.Collections, r.Resident = int(memory().NumGC-cycles), metric(process, "process_resident_memory_bytes", "")
	return r
}

// metric sums the series of a counter or gauge whose first label has the value; "" = all.
func metric(from prometheus.Gatherer, name, value string) (sum float64) {
	families, _ := from.Gather() // a series that is missing fails the checks
	for _, family := range families {
		for _, m := range family.Metric {
			if family.GetName() == name && (value == "" || m.Label[0].GetValue() == value) {
				sum += m.GetCounter().GetValue() + m.GetGauge().GetValue()
			}
		}
	}
	return sum
}

func memory() (m runtime.MemStats) {
	runtime.ReadMemStats(&m)
	return m
}

func liveHeap() float64 {
	runtime.GC()
	return float64(memory().HeapAlloc)
}
