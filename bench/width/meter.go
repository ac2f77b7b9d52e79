package main

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"os"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/prometheus/procfs"

	"github.com/kith-nearby/kith/bench/internal/trial"
	"github.com/kith-nearby/kith/internal/testkit/servers"
)

const (
	// rowBudget ends the repetitions of an expensive row.
	rowBudget = 600 * time.Millisecond
	// probePause precedes each probe of the bystanders, so a delay can be this much longer than measured.
	// A call that is over sooner has no probe, and none of its noise.
	probePause = 25 * time.Millisecond
	// The servers are quiet once they use less than quietCPU in a quietWindow.
	quietWindow = 15 * time.Millisecond
	quietCPU    = 1500 * time.Microsecond
)

// sample is the cost of one call, until the servers are quiet again.
type sample struct {
	cpu    time.Duration // of the node, PostgreSQL and the command, without the overhead
	doubt  time.Duration // how much of cpu may be overhead all the same
	wall   time.Duration // until the answer and the expected frames have arrived
	bytes  int64
	delays delays
}

// result is a row's cost in one world.
type result struct {
	first, repeated sample // repeated is the median by CPU time; zero = there was one call
	delays          delays // the longest
	err             error
}

func (r result) String() string {
	if r.err != nil {
		return "FAILED: " + r.err.Error()
	}
	return fmt.Sprintf("%s ms of CPU, then %s ms; %s; delays %s", millis(r.first.cpu), millis(r.repeated.cpu), byteCount(r.first.bytes), r.delays)
}

// overhead is the CPU time that no row causes.
type overhead struct {
	idle  float64       // processors
	probe time.Duration // of one probe
}

// calibrate takes the least of several samples, since background work only adds to them.
func (w *world) calibrate(b *bystanders) overhead {
	const samples = 7
	idle, probe := make([]float64, samples), make([]time.Duration, samples)
	w.settle()
	for i := range idle {
		began, before := time.Now(), w.cpu()
		time.Sleep(2 * probePause)
		idle[i] = float64(w.cpu()-before) / float64(time.Since(began))
	}
	for i := range probe {
		before := w.cpu()
		must(b.probe())
		time.Sleep(probePause)
		probe[i] = w.cpu() - before
	}
	return overhead{slices.Min(idle), slices.Min(probe)}
}

// cpu returns the CPU time of the node, of PostgreSQL, and of all commands and nodes that have exited.
func (w *world) cpu() time.Duration {
	var exited syscall.Rusage
	check(syscall.Getrusage(syscall.RUSAGE_CHILDREN, &exited))
	sum := time.Duration(exited.Utime.Nano() + exited.Stime.Nano())
	var running []int
	if w.node != nil && !w.node.Exited() {
		running = append(running, w.node.PID())
	}
	if w.postgres != nil {
		const tick = 10 * time.Millisecond // the unit of /proc/PID/stat
		pid := w.postgres.PID()
		stat := must(must(procfs.NewProc(pid)).Stat())
		sum += time.Duration(stat.CUTime+stat.CSTime) * tick
		running = append(running, pid)
		for child := range strings.FieldsSeq(string(must(os.ReadFile(fmt.Sprintf("/proc/%d/task/%[1]d/children", pid))))) {
			running = append(running, must(strconv.Atoi(child)))
		}
	}
	for _, pid := range running {
		spent, _ := trial.CPU(pid) // a process that has just exited counts in its parent
		sum += spent
	}
	return sum
}

// isQuiet watches the servers and the clients for one window.
func (w *world) isQuiet() bool {
	cpu, bytes := w.cpu(), w.received.Load()
	time.Sleep(quietWindow)
	return w.cpu()-cpu < quietCPU && w.received.Load() == bytes
}

func (w *world) settle() {
	for deadline := time.Now().Add(w.timeout); !w.isQuiet() && time.Now().Before(deadline); {
	}
}

// measureRow makes the first call of a row, and its repetitions.
func (w *world) measureRow(r row) (res result) {
	var samples []sample
	res.err = attempt(func() {
		w.prepare(r)
		began := time.Now()
		for i := range min(w.calls, cmp.Or(r.calls, w.calls)) {
			if i > 1 && time.Since(began) > rowBudget {
				break
			}
			// Repetitions have no bystanders, so that their CPU time is exact.
			watched := i == 0 && w.watch != nil && !r.alone
			w.runCall(r, func(perform func()) {
				s, err := w.measure(perform, watched)
				samples, res.delays = append(samples, s), res.delays.max(s.delays)
				check(err)
			})
		}
	})
	if len(samples) > 0 {
		res.first, samples = samples[0], samples[1:]
	}
	if len(samples) > 0 {
		slices.SortFunc(samples, func(a, b sample) int { return cmp.Compare(a.cpu, b.cpu) })
		res.repeated = samples[(len(samples)-1)/2]
	}
	return res
}

// prepare establishes what a row begins with.
func (w *world) prepare(r row) {
	if r.begins == nodeStopped || r.begins == stoppedIfSQLite && w.database == onSQLite {
		w.stopNode()
		return
	}
	w.populate(r.group.integrated)
	if r.begins != hubOffline {
		ctx, cancel := context.WithTimeout(w.life, w.timeout)
		defer cancel()
		(&call{world: w, ctx: ctx}).online(hub(r.hub))
	}
	// A collection of the whole heap would otherwise be charged to the row that happens to trigger it.
	require(servers.Status(w.life, "http://"+w.admin+"/debug/pprof/heap?gc=1") == http.StatusOK, "the admin port does not answer")
}

// runCall runs a row's steps, and passes the timed one to measure.
func (w *world) runCall(r row, measure func(perform func())) {
	w.serials++
	c := &call{world: w, serial: w.serials, values: map[string]string{"me": hub(r.hub)}}
	defer func() {
		for _, s := range c.visits {
			s.close()
		}
	}()
	for _, s := range r.steps {
		if s.isTimed {
			w.settle()
		}
		var cancel context.CancelFunc
		c.ctx, cancel = context.WithTimeout(w.life, w.timeout)
		defer cancel()
		if !s.isTimed {
			s.run(c)
			continue
		}
		var answer string
		perform := s.prepare(c)
		measure(func() { answer = perform() })
		s.verify(c, answer)
	}
}

// measure returns the cost of perform, even if that fails.
func (w *world) measure(perform func(), watched bool) (s sample, err error) {
	var (
		probes   int
		probeErr error
		answered = make(chan struct{})
	)
	cpu, bytes, began := w.cpu(), w.received.Load(), time.Now()
	probe := func() {
		if watched && probeErr == nil {
			var took delays
			took, probeErr = w.watch.probe()
			probes, s.delays = probes+1, s.delays.max(took)
		}
	}
	go func() {
		defer close(answered)
		err = attempt(perform)
		s.wall = time.Since(began)
	}()
	for waiting := true; waiting; {
		select {
		case <-answered:
			waiting = false
		case <-time.After(probePause):
			probe()
		}
	}
	// Work can outlast the answer. Only every third window has a probe, so that the others can be quiet.
	for window := 1; !w.isQuiet() && time.Since(began) < 2*w.timeout; window++ {
		if window%3 == 2 {
			probe()
		}
	}
	overhead := time.Duration(probes) * w.overhead.probe
	if w.watch != nil {
		overhead += time.Duration(w.overhead.idle * float64(time.Since(began)))
	}
	s.cpu, s.doubt, s.bytes = max(0, w.cpu()-cpu-overhead), overhead/2, w.received.Load()-bytes
	if probeErr != nil {
		w.watch = nil // their state is unknown, so the next row restarts the node
		return s, cmp.Or(err, fmt.Errorf("a bystander: %w", probeErr))
	}
	return s, err
}
