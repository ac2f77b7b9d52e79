package servers

import (
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestRetried_tries_again_and_not_for_ever(t *testing.T) {
	defer func(was time.Duration) { pause = was }(pause)
	pause = time.Millisecond
	dir := t.TempDir()
	err := Retried(t.Context(), io.Discard, dir, "sh", "-c", `echo >> tries; test "$(wc -l < tries)" -ge 3`)
	require.NoError(t, err, "the third time it works")
	var text strings.Builder
	err = Retried(t.Context(), &text, dir, "sh", "-c", `echo >> more; echo in vain; exit 1`)
	require.Error(t, err)
	require.Equal(t, strings.Repeat("in vain\n", 4), text.String())
	tries, err := os.ReadFile(filepath.Join(dir, "more"))
	require.NoError(t, err)
	require.Len(t, tries, 4)
	require.Error(t, Retried(t.Context(), io.Discard, dir, "no-such-program"))
}

func TestHoldServices(t *testing.T) {
	root := t.TempDir()
	policy := filepath.Join(root, "usr/sbin/policy-rc.d")
	release, err := holdServices(root)
	require.NoError(t, err)
	require.EqualError(t, exec.Command("sh", policy, "nginx", "start").Run(), "exit status 101")
	release()
	require.NoFileExists(t, policy)

	require.NoError(t, os.WriteFile(policy, []byte("exit 0"), 0o600))
	release, err = holdServices(root)
	require.NoError(t, err)
	release()
	require.NoError(t, exec.Command("sh", policy).Run(), "the administrator's policy is kept")
}
