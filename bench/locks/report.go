//go:build linux

package main

import (
	"cmp"
	"fmt"
	"io"
	"math"
	"runtime"
	"slices"
	"text/tabwriter"
	"time"

	"github.com/prometheus/procfs"
)

// result is what became of one kind of write during the measurement.
type result struct {
	offered, served int
	took            []time.Duration // in order of length
	waiting         [2]float64      // the mean number in each half
}

// result counts a write that still waits at the end with its age, if that exceeds the median of the others.
func (k *kind) result(from, to time.Duration) (r result) {
	var ages []time.Duration
	half := (to - from) / 2
	for i, offered := range k.offered {
		served := cmp.Or(time.Duration(k.served[i].Load()), to)
		if offered >= from {
			r.offered++
		}
		if served >= to {
			ages = append(ages, to-offered)
		} else if served >= from {
			r.served, r.took = r.served+1, append(r.took, max(served-offered, 0))
		}
		for h, start := range [...]time.Duration{from, from + half} {
			r.waiting[h] += float64(max(min(served, start+half)-max(offered, start), 0)) / float64(half)
		}
	}
	slices.Sort(r.took)
	median := percentile(r.took, 50)
	r.took = append(r.took, slices.DeleteFunc(ages, func(age time.Duration) bool { return age <= median })...)
	slices.Sort(r.took)
	return r
}

// grows reports whether the backlog rises by more than chance, and by more than 5 % of what is offered.
// A rare kind of write must be starved for that to show.
func (r result) grows() bool {
	return r.offered >= 4 && r.served < r.offered/4 || r.waiting[1]-r.waiting[0] > max(0.05*float64(r.offered)/2, 2*math.Sqrt(r.waiting[0]+1))
}

func percentile[T any](sorted []T, p int) (value T) {
	if len(sorted) > 0 {
		value = sorted[len(sorted)*p/100]
	}
	return value
}

func millis(d time.Duration) float64 { return d.Seconds() * 1000 }

func (w *workload) report(out io.Writer, idle float64) {
	from, to := w.window()
	seconds := (to - from).Seconds()
	fmt.Fprintf(out, "Load %g on %d nodes, with %d accounts: %.1f s of real time, slowed down %g times.\n", w.load, len(w.nodes), w.users, seconds, w.slow)
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', tabwriter.AlignRight)
	fmt.Fprintln(table, "write\toffered/s\tserved/s\tp50 ms\tp99 ms\tsamples\tfailed\twaiting, by half\tbacklog\t")
	for _, k := range w.kinds {
		r, backlog := k.result(from, to), "steady"
		if r.grows() {
			backlog = "GROWS"
		}
		fmt.Fprintf(table, "%s\t%.0f\t%.0f\t%.0f\t%.0f\t%d\t%d\t%.0f, %.0f\t%s\t\n", k.name, float64(r.offered)/seconds, float64(r.served)/seconds,
			millis(percentile(r.took, 50)), millis(percentile(r.took, 99)), len(r.took), k.failed.Load(), r.waiting[0], r.waiting[1], backlog)
	}
	_ = table.Flush()
	for _, k := range w.kinds {
		if err := k.failure.Load(); err != nil {
			fmt.Fprintf(out, "First failure of %s: %v\n", k.name, *err)
		}
	}
	fmt.Fprintf(out, "The machine's %d cores were %.0f %% idle.\n", runtime.NumCPU(), 100*idle)
	if idle*float64(runtime.NumCPU()) < 0.4 {
		fmt.Fprintln(out, "That is too little: these figures show the machine, not the locks. Stop other work, or raise SLOW.")
	}
}

// cpuTimes are the totals of all cores.
type cpuTimes struct{ idle, all float64 }

func readCPU() cpuTimes {
	proc, _ := procfs.NewDefaultFS()
	stat, _ := proc.Stat() // without it, the report says NaN
	t := stat.CPUTotal
	return cpuTimes{t.Idle + t.Iowait, t.User + t.Nice + t.System + t.Idle + t.Iowait + t.IRQ + t.SoftIRQ + t.Steal}
}

func (t cpuTimes) idleSince(before cpuTimes) float64 {
	return (t.idle - before.idle) / (t.all - before.all)
}
