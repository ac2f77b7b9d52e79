package trial

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"
)

// Cost is the time that one run took.
type Cost struct{ CPU, Wall time.Duration }

// Run runs the workload of the last process, and scans its results. The CPU time is that of all processes.
func Run(all []*Process, results ...any) (Cost, error) {
	before, err := cpuOf(all)
	if err != nil {
		return Cost{}, err
	}
	driver, began := all[len(all)-1], time.Now()
	fmt.Fprintln(driver.in)
	if _, err := fmt.Fscanln(driver.out, results...); err != nil {
		return Cost{}, fmt.Errorf("no result: %w", err)
	}
	wall := time.Since(began)
	after, err := cpuOf(all)
	return Cost{CPU: after - before, Wall: wall}, err
}

func cpuOf(all []*Process) (sum time.Duration, _ error) {
	for _, p := range all {
		spent, err := CPU(p.cmd.Process.Pid)
		if err != nil {
			return 0, err
		}
		sum += spent
	}
	return sum, nil
}

// CPU sums the time on a processor, in user and kernel mode, of all threads of a process.
func CPU(pid int) (sum time.Duration, _ error) {
	threads, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/schedstat", pid))
	if len(threads) == 0 {
		return 0, fmt.Errorf("process %d has no scheduler statistics in /proc", pid)
	}
	for _, path := range threads {
		var spent time.Duration
		text, err := os.ReadFile(path)
		if err == nil {
			_, err = fmt.Sscan(string(text), &spent)
		}
		if err != nil {
			return 0, err
		}
		sum += spent
	}
	return sum, nil
}

// Median sorts the figures of several rounds, and returns their median.
func Median(all []float64) float64 {
	slices.Sort(all)
	return (all[(len(all)-1)/2] + all[len(all)/2]) / 2
}
