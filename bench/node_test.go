package bench

import (
	"bytes"
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/binary"
	"github.com/kith-nearby/kith/internal/testkit/servers"
	"github.com/kith-nearby/kith/presence"
)

// benchSecret signs the tokens of this run, which never leave the machine.
const benchSecret = "0123456789abcdef0123456789abcdef"

// process is a server under test.
type process struct {
	*servers.Process
	addr string
}

func kithCommand(path string, args ...string) *exec.Cmd {
	return servers.Kith{Binary: path}.Command(context.Background(), args...)
}

func buildKith(b *testing.B) string {
	b.Helper()
	kith, err := binary.Build(b.TempDir())
	if err != nil {
		b.Fatal(err)
	}
	return kith
}

// serveTown starts a node with all friendships of t in its database.
func serveTown(b *testing.B, t *town, flags ...string) *process {
	b.Helper()
	kith, dir := buildKith(b), b.TempDir()
	public, admin := freeAddress(b), freeAddress(b)
	config := filepath.Join(dir, "kith.yaml")
	pairs := filepath.Join(dir, "friends.csv")
	settings := fmt.Sprintf(`
node: {name: bench, listen: %q, admin: %q, data: %q}
auth: {hs256_secret: %q}
gateway: {fixes_per_s: 1000, connects_per_s: 100000}
presence: {max_speed_mps: 0} # the load compresses time: every other fix would be held as a jump
log: {level: warn, format: json}
`, public, admin, dir, benchSecret)
	if err := os.WriteFile(config, []byte(settings), 0o600); err != nil {
		b.Fatal(err)
	}
	if err := os.WriteFile(pairs, t.csv(), 0o600); err != nil {
		b.Fatal(err)
	}
	if out, err := kithCommand(kith, "import", "friends", pairs, "--config", config).CombinedOutput(); err != nil {
		b.Fatalf("import: %v\n%s", err, out)
	}
	return serveKith(b, servers.Kith{Binary: kith, Flags: append([]string{"--config", config}, flags...), Public: public})
}

// serveKith runs a node until the benchmark ends.
func serveKith(b *testing.B, k servers.Kith) *process {
	b.Helper()
	k.Dir = b.TempDir()
	p, err := k.Serve(b.Context())
	if err != nil {
		b.Fatal(err)
	}
	return stopAtEnd(b, &process{Process: p, addr: k.Public})
}

func stopAtEnd(b *testing.B, p *process) *process {
	b.Cleanup(func() {
		if p.stop(); b.Failed() {
			b.Logf("the server's log:\n%s", p)
		}
	})
	return p
}

// stop ends the node, unless it has ended.
func (p *process) stop() {
	p.Signal(syscall.SIGTERM)
	p.ExitWithin(20 * time.Second)
}

// csv is all friendships, once each.
func (t *town) csv() []byte {
	out := []byte("a,b\n")
	for i, friends := range t.friends {
		for _, f := range friends {
			if int(f) > i+1 {
				out = fmt.Appendf(out, "%s,%s\n", publicID(presence.UserID(i+1)), publicID(f))
			}
		}
	}
	return out
}

// freeAddress is one that was free a moment ago.
func freeAddress(b *testing.B) string {
	b.Helper()
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		b.Fatal(err)
	}
	defer ln.Close()
	return ln.Addr().String()
}

// cpuOf is what a process has used so far.
func cpuOf(b *testing.B, pid int) time.Duration {
	b.Helper()
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		b.Fatal(err)
	}
	var user, system int64
	fields := strings.Fields(string(text[bytes.LastIndexByte(text, ')')+1:]))
	if _, err := fmt.Sscan(fields[11]+" "+fields[12], &user, &system); err != nil {
		b.Fatal(err)
	}
	const tick = time.Second / 100 // USER_HZ
	return time.Duration(user+system) * tick
}

// familyCPU is what a process and its children, running or ended, have used so far.
func familyCPU(b *testing.B, pid int) (used time.Duration) {
	paths, err := filepath.Glob("/proc/[0-9]*/stat")
	require.NoError(b, err)
	id := strconv.Itoa(pid)
	for _, path := range paths {
		text, err := os.ReadFile(path)
		if err != nil {
			continue // it has ended
		}
		fields := strings.Fields(string(text[bytes.LastIndexByte(text, ')')+1:]))
		if filepath.Base(filepath.Dir(path)) == id { // cutime and cstime, in units of 10 ms
			for _, field := range fields[13:15] {
				ticks, err := strconv.Atoi(field)
				require.NoError(b, err)
				used += time.Duration(ticks) * 10 * time.Millisecond
			}
		} else if fields[1] != id {
			continue
		}
		// stat rounds down to 10 ms, which adds up over fifty backends. Each has one thread.
		var running time.Duration
		if text, err = os.ReadFile(filepath.Join(filepath.Dir(path), "schedstat")); err == nil {
			_, err = fmt.Sscan(string(text), &running)
			require.NoError(b, err)
		}
		used += running
	}
	require.Positive(b, used, "the kernel keeps no /proc/PID/schedstat")
	return used
}
