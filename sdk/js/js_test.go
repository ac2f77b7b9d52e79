package js

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/binary"
	"github.com/kith-nearby/kith/internal/testkit/servers"
)

// run runs a command here and shows what it wrote if it fails.
func run(t *testing.T, within time.Duration, env []string, name string, args ...string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), within)
	defer cancel()
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.Env = append(os.Environ(), env...)
	out, err := cmd.CombinedOutput()
	require.NoError(t, err, "%s %v\n%s", name, args, out)
	t.Logf("%s", out)
}

// fresh keeps the result out of go's test cache, which does not know what node
// reads: it caches no test that has opened a file of the last two seconds.
func fresh(t *testing.T) {
	t.Helper()
	t.Cleanup(func() {
		const stamp = "node_modules/.tested"
		require.NoError(t, os.WriteFile(stamp, nil, 0o600))
		_, err := os.ReadFile(stamp)
		require.NoError(t, err)
	})
}

func TestJavaScript(t *testing.T) {
	t.Parallel()
	servers.NeedNodeModules(t, ".")
	fresh(t)
	unit, err := filepath.Glob("test/unit_*.test.js")
	require.NoError(t, err)
	require.NotEmpty(t, unit)
	run(t, 8*time.Minute, nil, "node", append([]string{"--test", "--test-reporter=spec"}, unit...)...)
}

func TestJavaScript_against_the_node(t *testing.T) {
	t.Parallel()
	servers.NeedNodeModules(t, ".")
	fresh(t)
	kith, err := binary.Build(t.TempDir())
	require.NoError(t, err)
	real, err := filepath.Glob("test/real_*.test.js")
	require.NoError(t, err)
	require.NotEmpty(t, real)
	for _, file := range real {
		t.Run(filepath.Base(file), func(t *testing.T) {
			t.Parallel()
			if file == "test/real_browser.test.js" {
				servers.Need(t, "chromium")
			}
			run(t, 12*time.Minute, []string{"KITH_BIN=" + kith}, "node", "--test", "--test-reporter=spec", file)
		})
	}
}
