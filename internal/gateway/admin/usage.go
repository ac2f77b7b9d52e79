package admin

import (
	"runtime/metrics"

	"github.com/kith-nearby/kith/internal/gateway/ports"
)

// cpuWindows is the number of windows over which CPU usage is averaged.
const cpuWindows = 3

// UsageOf returns the usage of the process at its last reading.
func UsageOf(s *Stats) ports.Usage {
	s.mu.Lock()
	defer s.mu.Unlock()
	p, recent := processOf(s.window()), s.moments[max(0, len(s.moments)-cpuWindows):]
	var cores float64
	for _, m := range recent {
		cores += m.cores
	}
	return ports.Usage{
		CPU:    share(cores, float64(len(recent)*p.AllCores)),
		Memory: share(neededMemory(), float64(p.Limit)),
		Files:  share(float64(p.Files), float64(p.MostFiles)),
	}
}

func share(used, limit float64) *float64 {
	if limit <= 0 {
		return nil
	}
	return new(rounded(used / limit))
}

// neededMemory excludes garbage, because the collector lets it grow up to the limit on a healthy node.
func neededMemory() float64 {
	const heap = "/memory/classes/heap/"
	all := []metrics.Sample{
		{Name: "/memory/classes/total:bytes"},
		{Name: "/gc/heap/live:bytes"},
		{Name: heap + "objects:bytes"},
		{Name: heap + "unused:bytes"},
		{Name: heap + "free:bytes"},
		{Name: heap + "released:bytes"},
	}
	metrics.Read(all)
	bytes := all[0].Value.Uint64() + all[1].Value.Uint64()
	for _, s := range all[2:] {
		bytes -= s.Value.Uint64()
	}
	return float64(bytes)
}
