package sample

import (
	"os"
	"os/exec"
	"strconv"
	"testing"
	"time"

	"github.com/kith-nearby/kith/internal/testkit/servers"
)

func TestPass(t *testing.T) {}
func TestFail(t *testing.T) { t.Fail() }
func TestSkip(t *testing.T) { t.Skip("no server") }
func TestLong(t *testing.T) { t.Skip("runs in make soak") }

func BenchmarkPass(b *testing.B) {}
func BenchmarkSkip(b *testing.B) { b.Skip("no server") }

func TestTier(t *testing.T) { servers.Integration(t) }

func TestTiers(t *testing.T) {
	t.Run("virtual", func(*testing.T) {})
	t.Run("real (a|b)/c", func(t *testing.T) { servers.Integration(t) })
}

// hidePrograms empties PATH and the cache directory.
func hidePrograms(t *testing.T) {
	t.Setenv("PATH", "")
	t.Setenv("HOME", os.DevNull)
	t.Setenv("XDG_CACHE_HOME", os.DevNull)
}

func TestNeedsNode(t *testing.T) {
	hidePrograms(t)
	servers.Need(t, "node")
}

func TestNeedsBoth(t *testing.T) {
	hidePrograms(t)
	servers.Need(t, "curl", "node")
}

// TestCompute keeps a child process busy for one second of CPU time, and then waits to be sampled.
func TestCompute(t *testing.T) {
	t.Chdir(t.TempDir())
	_ = exec.Command("sh", "-c", "ulimit -c 0; ulimit -t 1; while :; do :; done").Run()
	time.Sleep(time.Second)
}

func TestHang(t *testing.T) {
	_ = os.WriteFile(os.Getenv("PID_FILE"), []byte(strconv.Itoa(os.Getpid())), 0o600)
	select {}
}
