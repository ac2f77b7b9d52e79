package main

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/servers"
)

func TestNPMInstall_InstallsWhatIsAbsentOrStale(t *testing.T) {
	t.Chdir(t.TempDir())
	for age, name := range []string{ // newest first
		"absent/package-lock.json",
		"current/node_modules/.package-lock.json", "current/package-lock.json", "current/node_modules/x/package-lock.json",
		"stale/package-lock.json", "stale/node_modules/.package-lock.json",
		"sub/offline/package-lock.json",
	} {
		require.NoError(t, os.MkdirAll(filepath.Dir(name), 0o700))
		require.NoError(t, os.WriteFile(name, nil, 0o600))
		require.NoError(t, os.Chtimes(name, time.Time{}, time.Now().Add(-time.Duration(age)*time.Hour)))
	}
	var dirs []string
	defer func() { npm = servers.Retried }()
	npm = func(_ context.Context, _ io.Writer, dir, _ string, _ ...string) error {
		if dirs = append(dirs, dir); dir == "sub/offline" {
			return errors.New("exit status 1")
		}
		return nil
	}
	m := missing{}
	require.NoError(t, npmInstall(t.Context(), io.Discard, ".", m))
	require.Equal(t, []string{"absent", "stale", "sub/offline"}, dirs)
	require.Equal(t, "npm ci failed; run it in sub/offline", m[servers.NodeModules].advice)
}
