package stage_test

import (
	"fmt"
	"os"
	"runtime"
	"runtime/debug"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/stage"
)

// soaking reports whether this is `make soak`, which plays all that there is.
func soaking() bool { return os.Getenv("KITH_SOAK") != "" }

// histories is how many random histories a run plays: few in the inner loop, as
// many as KITH_WORLDS says before a release.
func histories(t *testing.T) (first, count uint64) {
	count = 100
	if s := os.Getenv("KITH_WORLDS"); s != "" {
		n, err := strconv.ParseUint(s, 10, 32)
		require.NoError(t, err, "KITH_WORLDS is a number of histories")
		count = n
	}
	first = 1
	if s := os.Getenv("KITH_SEED"); s != "" {
		n, err := strconv.ParseUint(s, 10, 64)
		require.NoError(t, err, "KITH_SEED is a number")
		first = n
		if os.Getenv("KITH_WORLDS") == "" {
			count = 1
		}
	}
	return first, count
}

// Whatever goes wrong, at no instant an invariant is broken, and when all faults
// are over, all is well and nothing is left of the dead.
func TestHistories(t *testing.T) {
	first, count := histories(t)
	// A history is short, and leaves little: collected more rarely, it costs a third less.
	defer debug.SetGCPercent(debug.SetGCPercent(400))
	var (
		next, failed atomic.Uint64
		mu           sync.Mutex
		all          = stage.Tally{}
		wait         sync.WaitGroup
	)
	for range runtime.GOMAXPROCS(0) {
		wait.Go(func() {
			tally := stage.Tally{}
			for {
				n := next.Add(1) - 1
				if n >= count || failed.Load() != 0 {
					break
				}
				s := stage.New(stage.Random(first + n))
				if failure := s.Run(); failure != "" {
					failed.CompareAndSwap(0, first+n)
				}
				tally.Add(s.Tally)
			}
			mu.Lock()
			defer mu.Unlock()
			all.Add(tally)
		})
	}
	wait.Wait()
	if seed := failed.Load(); seed != 0 {
		report(t, stage.Random(seed))
	}
	t.Logf("%d histories from seed %d:\n%s", count, first, all)
}

// report says what is wrong with a plan, and with the least of it that still
// fails.
func report(t *testing.T, p *stage.Plan) {
	t.Helper()
	failure := stage.New(p).Run()
	if os.Getenv("KITH_SHRINK") == "0" {
		t.Fatalf("%s\n%s", failure, p)
	}
	least, why := stage.Shrink(p)
	s := stage.New(least)
	s.World.Tracing = true
	s.Run()
	trace := s.World.Trace
	if os.Getenv("KITH_TRACE") == "" {
		trace = trace[max(0, len(trace)-60):]
	}
	for _, line := range trace {
		fmt.Println(line)
	}
	t.Fatalf("%s\nrun again with KITH_SEED=%d (and KITH_TRACE=1 for the whole trace)\nthe least that fails, with %s:\n%s", failure, p.Seed, why, least)
}
