//go:build unix

package scenarios

import (
	"fmt"
	"net/http"
	"os"
	"runtime"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/node/config"
)

// TestBenchStrangers prints the outcomes of both crowds, and fails if one misses its target,
// except for CPU time, which varies with the machine's load. It is a test because only tests can
// run in virtual time.
func TestBenchStrangers(t *testing.T) {
	if os.Getenv("KITH_BENCH_STRANGERS") == "" {
		t.Skip("runs in make bench-strangers")
	}
	t.Run("town", benchTown)
	t.Run("conference", benchConference)
	t.Run("cost", benchCost)
}

func printFigure(name, format string, values ...any) {
	fmt.Printf("  %-62s %s\n", name, fmt.Sprintf(format, values...))
}

// alone runs a crowd on a node of its own, and returns when the node has stopped.
func alone(t *testing.T, seed uint64, change func(*config.Config), run func(*visitors)) {
	t.Run(fmt.Sprint(seed), func(t *testing.T) { // waits for its parallel subtest
		t.Run("node", func(t *testing.T) {
			onOneNode(t, func(_ *testing.T, tw *town) { run(newVisitors(tw, seed, change)) })
		})
	})
}

func defaultCells(*config.Config) {}

func benchTown(t *testing.T) {
	const seeds = 6
	fmt.Printf("A town: 30 people on 25 km², %d seeds. Viewers who see someone:\n", seeds)
	var all tally
	for _, s := range []struct {
		name   string
		linger bool
		cells  func(*config.Config)
	}{{"default settings", false, defaultCells}, {"linger", true, defaultCells}, {"linger and cell_m 4000", true, wideCells}} {
		worst := 30
		all = tally{}
		for seed := range uint64(seeds) {
			alone(t, seed, s.cells, func(c *visitors) {
				c.addTown(s.linger)
				c.live()
				all.n, all.of, worst = all.n+c.seeing(), all.of+len(c.people), min(worst, c.seeing())
			})
		}
		printFigure(s.name, "%v; worst seed %d of 30", all, worst)
	}
	assert.GreaterOrEqual(t, all.n*10, all.of*9, "the target is 90 %")

	fmt.Println("Lists are back after a restart, with cell_m 4000:")
	for _, s := range []struct {
		name   string
		linger bool
		online int
	}{{"3 people reconnect, and the others linger", true, 3}, {"all reconnect, and nobody lingers", false, 30}} {
		var longest time.Duration
		for seed := range uint64(2) {
			alone(t, seed, wideCells, func(c *visitors) {
				c.addTown(s.linger)
				c.live()
				longest = max(longest, c.recovery(c.people[:s.online]))
			})
		}
		printFigure(s.name, "%.1f s", longest.Seconds())
		assert.Less(t, longest, 10*time.Second)
	}
}

func benchConference(t *testing.T) {
	fmt.Println("A conference: 500 people within 200 m, in one pool, with linger:")
	alone(t, 1, defaultCells, func(c *visitors) {
		o := runConference(c, 500)
		printFigure("listed people who reach each other by paging", "%v", o.reached)
		printFigure("first pages that are mutual within a cell", "%v", o.mutual)
		printFigure("people outside the pool who see no member", "%v", o.shielded)
		printFigure("unlisted people who are told their reason", "%v", o.told)
		back := c.recovery(c.people[:50])
		printFigure("lists are back after a restart", "%.1f s", back.Seconds())
		assert.Less(c.t, back, 10*time.Second)
		o.check(c.t)
	})
}

// benchCost measures conferences of two sizes. An empty one gives the cost of the idle node,
// which would otherwise flatter the ratio.
func benchCost(t *testing.T) {
	const few, many = 150, 1500 // both fill a page
	fmt.Println("The cost of a conference, including its simulated phones:")
	cpu, heap := map[int]time.Duration{}, map[int]float64{}
	for _, people := range []int{0, few, many} {
		alone(t, 1, defaultCells, func(c *visitors) {
			c.addConference(people)
			began, used := time.Now(), processCPU(c.t)
			inParallel(c.people, func(v *visitor) {
				time.Sleep(v.first)
				v.visit(true, func() { v.api.ok(http.MethodGet, "/v1/strangers", nil) })
			})
			c.wait(settledBy - time.Since(began))
			cpu[people] = processCPU(c.t) - used
			if people > 0 {
				heap[people] = c.lingeringBytes()
			}
		})
		printFigure(fmt.Sprintf("CPU for one visit each of %d people", people), "%.2f s", cpu[people].Seconds())
	}
	ratio := float64(cpu[many]-cpu[0]) / float64(cpu[few]-cpu[0])
	each := (heap[many] - heap[few]) / ((many - few) * 4 / 5) // rough fixes are not listed
	printFigure("CPU for ten times the people, without the idle node's", "%.1f times; the target is 12 on a quiet machine", ratio)
	printFigure("memory per person who lingers, without a card", "%.0f B", each)
	assert.Positive(t, each, "the measurement is disturbed")
	assert.LessOrEqual(t, each, 1000.0)
}

// lingeringBytes returns by how much the heap of a restarted node grows when one person sees the crowd.
func (c *visitors) lingeringBytes() float64 {
	defer runtime.KeepAlive(c) // or the simulated people are collected in between
	c.restart()
	c.wait(10 * time.Minute) // the timers of closed connections hold memory
	before := liveHeap()
	v := c.people[0]
	v.stay(v.api.connect("phone"), 6*time.Minute)
	require.Len(c.t, namesIn(v.api.listPages()), len(c.people)*4/5-1)
	return liveHeap() - before
}

func liveHeap() float64 {
	runtime.GC()
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return float64(m.HeapAlloc)
}

func processCPU(t *testing.T) time.Duration {
	var u syscall.Rusage
	require.NoError(t, syscall.Getrusage(syscall.RUSAGE_SELF, &u))
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}
