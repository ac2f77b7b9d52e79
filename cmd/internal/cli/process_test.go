package cli

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/servers"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/node/nodetest"
	"github.com/kith-nearby/kith/presence"
)

func startServe(t *testing.T, cfg *config.Config, file string) *servers.Process {
	p, err := servers.Kith{Binary: "kith", Dir: t.TempDir(), Flags: []string{"--config", file}, Public: cfg.Node.Listen}.Serve(t.Context())
	require.NoError(t, err)
	t.Cleanup(p.Kill)
	return p
}

// Tests of other processes poll, since those take their own time.
const (
	patience = 2 * time.Minute // for what must happen; a busy machine may need much of it
	poll     = 20 * time.Millisecond
)

// stopped is the configuration of a node that runs as a process, and its file.
func stopped(t *testing.T, drain time.Duration) (*config.Config, string) {
	servers.Integration(t)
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
	t.Parallel()
	cfg, file := stopped(t, 20*time.Second)
	first := startServe(t, cfg, file)
	c := nodetest.NewCrowd(t, cfg, 3, 10*time.Millisecond)
	require.Eventually(t, func() bool { return c.Acked() > 100 }, patience, poll)
	first.Signal(syscall.SIGTERM)
	require.Equal(t, exitOK, first.ExitWithin(patience), "%s", first)

	second := startServe(t, cfg, file)
	for _, p := range c.Clients {
		require.Eventually(t, func() bool { s := p.Stats(); return s.Acked == 200 && s.Pending == 0 }, 2*patience, poll)
	}
	second.Signal(syscall.SIGINT)
	require.Equal(t, exitOK, second.ExitWithin(patience), "%s", second)
	for i := range c.Clients {
		require.Equal(t, 200, nodetest.History(t, cfg, presence.PublicID(fmt.Sprintf("user%d", i))))
	}
	for _, p := range []*servers.Process{first, second} {
		// Without the time of each line, which has 52.5 in it now and then.
		require.NotContains(t, timeOfLine.ReplaceAllString(p.String(), ""), "52.5")
		require.NotContains(t, p.String(), nodetest.Secret)
	}
}

func TestProcess_ASecondSignalEndsItAtOnce(t *testing.T) {
	t.Parallel()
	cfg, file := stopped(t, time.Hour)
	p := startServe(t, cfg, file)
	c := nodetest.NewCrowd(t, cfg, 20, time.Hour) // a drain of so many takes mostDrain
	require.Eventually(t, func() bool { return c.Acked() >= 20 }, patience, poll)
	p.Signal(syscall.SIGTERM)
	require.Eventually(t, func() bool { return strings.Contains(p.String(), `"msg":"draining"`) }, patience, poll)
	p.Signal(syscall.SIGTERM)
	late, began := nodetest.Lateness(t), time.Now()
	require.Equal(t, exitFailed, p.ExitWithin(patience))
	require.Less(t, time.Since(began)-late(), mostDrain/2)
	require.Contains(t, p.String(), "stopped immediately by a second signal")
	require.Equal(t, 1, nodetest.History(t, cfg, "user0"))
}

func TestProcess_ADrainThatIsForcedEndsItAtOnce(t *testing.T) {
	t.Parallel()
	cfg, file := stopped(t, time.Hour)
	p := startServe(t, cfg, file)
	c := nodetest.NewCrowd(t, cfg, 20, time.Hour)
	require.Eventually(t, func() bool { return c.Acked() >= 20 }, patience, poll)
	late, began := nodetest.Lateness(t), time.Now()
	said, err := exec.Command("kith", "drain", "--force", "--config", file).CombinedOutput()
	require.NoError(t, err, "%s", said)
	require.Contains(t, string(said), "drained: the node has stopped")
	require.Equal(t, exitFailed, p.ExitWithin(patience))
	require.Less(t, time.Since(began)-late(), mostDrain/2)
	require.Contains(t, p.String(), "stopped immediately by a request on the admin port")
	require.Equal(t, 1, nodetest.History(t, cfg, "user0"))
}
