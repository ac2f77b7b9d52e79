package cli

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/node/nodetest"
	"github.com/kith-nearby/kith/presence"
)

// process is a kith process under test.
type process struct {
	*exec.Cmd
	log  *nodetest.Buffer
	over chan error
}

func startServe(t *testing.T, file string) *process {
	p := &process{Cmd: exec.Command("kith", "serve", "--config", file), log: &nodetest.Buffer{}, over: make(chan error, 1)}
	p.Stderr = p.log
	require.NoError(t, p.Start())
	go func() { p.over <- p.Wait() }()
	t.Cleanup(func() { _ = p.Process.Kill() })
	require.Eventually(t, func() bool { return bytes.Contains([]byte(p.log.String()), []byte(`"msg":"serving"`)) }, patience, poll, "%s", p.log)
	return p
}

// exit waits for the end of the process and returns its exit code.
func (p *process) exit(t *testing.T, within time.Duration) int {
	t.Helper()
	select {
	case <-p.over:
		return p.ProcessState.ExitCode()
	case <-time.After(within):
		t.Fatalf("the process goes on:\n%s", p.log)
		return 0
	}
}

// Tests of other processes poll, since those take their own time.
const (
	patience = 2 * time.Minute // for what must happen; a busy machine may need much of it
	poll     = 20 * time.Millisecond
)

// stopped is the configuration of a node that runs as a process, and its file.
func stopped(t *testing.T, drain time.Duration) (*config.Config, string) {
	cfg := nodetest.Config(t)
	cfg.Node.DrainWithin = drain
	cfg.Node.Listen, cfg.Node.Admin = nodetest.FreePort(t), nodetest.FreePort(t)
	file := filepath.Join(t.TempDir(), "kith.yaml")
	require.NoError(t, os.WriteFile(file, fmt.Appendf(nil,
		"node: {listen: %q, admin: %q, data: %q, drain_within: %v}\nauth: {hs256_secret: %s, auto_create: true}\ngateway: {fixes_per_s: 1000}\npresence: {max_speed_mps: 0}\n",
		cfg.Node.Listen, cfg.Node.Admin, cfg.Node.Data, cfg.Node.DrainWithin, nodetest.Secret), 0o600))
	return &cfg, file
}

// mostDrain is the longest over which a node sends its clients away.
const mostDrain = 20 * time.Second

var timeOfLine = regexp.MustCompile(`"time":"[^"]*"`)

// TestProcess_SIGTERMLosesNothing ends a node under load, and starts it again: what
// was acknowledged before is there, and the clients' own copies bring the rest.
func TestProcess_SIGTERMLosesNothing(t *testing.T) {
	if testing.Short() {
		t.Skip("takes its time; left out with -short")
	}
	t.Parallel()
	cfg, file := stopped(t, 20*time.Second)
	first := startServe(t, file)
	c := nodetest.NewCrowd(t, cfg, 3, 10*time.Millisecond)
	require.Eventually(t, func() bool { return c.Acked() > 100 }, patience, poll)
	require.NoError(t, first.Process.Signal(syscall.SIGTERM))
	require.Equal(t, exitOK, first.exit(t, patience), "%s", first.log)

	second := startServe(t, file)
	for _, p := range c.Clients {
		require.Eventually(t, func() bool { s := p.Stats(); return s.Acked == 200 && s.Pending == 0 }, 2*patience, poll)
	}
	require.NoError(t, second.Process.Signal(syscall.SIGINT))
	require.Equal(t, exitOK, second.exit(t, patience), "%s", second.log)
	for i := range c.Clients {
		require.Equal(t, 200, nodetest.History(t, cfg, presence.PublicID(fmt.Sprintf("user%d", i))))
	}
	for _, p := range []*process{first, second} {
		// Without the time of each line, which has 52.5 in it now and then.
		require.NotContains(t, timeOfLine.ReplaceAllString(p.log.String(), ""), "52.5")
		require.NotContains(t, p.log.String(), nodetest.Secret)
	}
}

func TestProcess_ASecondSignalEndsItAtOnce(t *testing.T) {
	t.Parallel()
	cfg, file := stopped(t, time.Hour)
	p := startServe(t, file)
	c := nodetest.NewCrowd(t, cfg, 20, time.Hour) // a drain of so many takes mostDrain
	require.Eventually(t, func() bool { return c.Acked() >= 20 }, patience, poll)
	require.NoError(t, p.Process.Signal(syscall.SIGTERM))
	require.Eventually(t, func() bool { return bytes.Contains([]byte(p.log.String()), []byte(`"msg":"draining"`)) }, patience, poll)
	require.NoError(t, p.Process.Signal(syscall.SIGTERM))
	late, began := nodetest.Lateness(t), time.Now()
	require.Equal(t, exitFailed, p.exit(t, patience))
	require.Less(t, time.Since(began)-late(), mostDrain/2)
	require.Contains(t, p.log.String(), "stopped immediately by a second signal")
	require.Equal(t, 1, nodetest.History(t, cfg, "user0"))
}

func TestProcess_ADrainThatIsForcedEndsItAtOnce(t *testing.T) {
	t.Parallel()
	cfg, file := stopped(t, time.Hour)
	p := startServe(t, file)
	c := nodetest.NewCrowd(t, cfg, 20, time.Hour)
	require.Eventually(t, func() bool { return c.Acked() >= 20 }, patience, poll)
	late, began := nodetest.Lateness(t), time.Now()
	said, err := exec.Command("kith", "drain", "--force", "--config", file).CombinedOutput()
	require.NoError(t, err, "%s", said)
	require.Contains(t, string(said), "drained: the node has stopped")
	require.Equal(t, exitFailed, p.exit(t, patience))
	require.Less(t, time.Since(began)-late(), mostDrain/2)
	require.Contains(t, p.log.String(), "stopped immediately by a request on the admin port")
	require.Equal(t, 1, nodetest.History(t, cfg, "user0"))
}
