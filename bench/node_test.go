package bench

import (
	"bytes"
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/kith-nearby/kith/internal/testkit/binary"
	"github.com/kith-nearby/kith/internal/testkit/servers"
	"github.com/kith-nearby/kith/presence"
)

// process is a server under test.
type process struct {
	*servers.Process
	addr   string
	binary string // of kith
}

func kithCommand(path string, args ...string) *exec.Cmd {
	return servers.Kith{Binary: path}.Command(context.Background(), args...)
}

// serveTown starts a node with all friendships of t in its database. more is flags.
func serveTown(b *testing.B, t *town, more ...string) *process {
	b.Helper()
	return prepareTown(b, buildKith(b), t)(more...)
}

func buildKith(b *testing.B) string {
	b.Helper()
	kith, err := binary.Build(b.TempDir())
	if err != nil {
		b.Fatal(err)
	}
	return kith
}

// prepareTown imports t with the given binary, and returns a function that starts the node.
func prepareTown(b *testing.B, kith string, t *town) func(flags ...string) *process {
	b.Helper()
	dir := b.TempDir()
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
	return func(flags ...string) *process {
		return serveKith(b, servers.Kith{Binary: kith, Flags: append([]string{"--config", config}, flags...), Public: public})
	}
}

// serveKith runs a node until the benchmark ends.
func serveKith(b *testing.B, k servers.Kith) *process {
	b.Helper()
	k.Dir = b.TempDir()
	p, err := k.Serve(b.Context())
	if err != nil {
		b.Fatal(err)
	}
	return stopAtEnd(b, &process{Process: p, addr: k.Public, binary: k.Binary})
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
