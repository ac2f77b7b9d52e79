package e2e

import (
	"flag"
	"fmt"
	"os"
	"testing"
	"time"

	"github.com/kith-nearby/kith/internal/testkit/binary"
	"github.com/kith-nearby/kith/internal/testkit/leak"
)

// patience is how long anything may take that must happen; a loaded machine may
// need much of it.
const patience = 2 * time.Minute

// prompt is how soon at the latest something comes, on a loaded machine too, that
// waits for nothing. What waits for the next fix takes 30 s.
const prompt = 15 * time.Second

// kith is the path of the binary under test.
var kith string

func TestMain(m *testing.M) { os.Exit(runTests(m)) }

func runTests(m *testing.M) int {
	if flag.Parse(); testing.Short() { // no test gets as far as using kith
		return m.Run()
	}
	dir, err := os.MkdirTemp("", "kith-e2e-")
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	defer os.RemoveAll(dir)
	if kith, err = binary.Build(dir); err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	// Tests that run in parallel have nodes of their own, and mostly wait.
	if err := flag.Set("test.parallel", "6"); err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	return leak.Check(m.Run, caller.CloseIdleConnections)
}

// soaking reports whether the long tests are to be really long.
func soaking() bool { return os.Getenv("KITH_SOAK") != "" }

// wait returns after d. It stands where a test must let real time pass: to pace
// what it sends, or to prove that nothing comes.
func wait(d time.Duration) {
	if d > 0 {
		<-time.After(d)
	}
}
