package actorbench

import (
	"os"
	"runtime"
	"strconv"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"

	"github.com/kith-nearby/kith/internal/sys/hugepage"
)

// Result is one measurement.
type Result struct {
	Fixes        int
	Wall, CPU    time.Duration
	Collections  int     // garbage collections that ended during the measurement
	BytesPerUser float64 // live heap
	Resident     float64 // bytes of the process at the end of the measurement
	Views        int     // compared with brute force

	// Of Kith only.
	Messages float64 // between actors, per fix
	InView   float64 // friends per sampled view
}

// FixesPerS is the throughput.
func (r Result) FixesPerS() float64 { return float64(r.Fixes) / r.Wall.Seconds() }

// Measure times work, which returns how many fixes it has handled. CPU time and resident
// memory include the other processes with the given ids.
func Measure(work func() int, pids ...int) Result {
	hugepage.Collapse() // as kith serve does; every contender in Go gets the same
	process := prometheus.NewRegistry()
	for _, pid := range append(pids, os.Getpid()) {
		collector := collectors.NewProcessCollector(collectors.ProcessCollectorOpts{PidFn: func() (int, error) { return pid, nil }})
		prometheus.WrapRegistererWith(prometheus.Labels{"pid": strconv.Itoa(pid)}, process).MustRegister(collector)
	}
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
