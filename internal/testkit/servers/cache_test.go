package servers

import (
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestRequireCached_writes_the_version_file_only_into_its_own_prefix(t *testing.T) {
	root := t.TempDir()
	t.Setenv("HOME", root)
	t.Setenv("XDG_CACHE_HOME", root)
	t.Setenv("PATH", filepath.Join(root, "bin"))
	script := func(path, text string) {
		require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o700))
		require.NoError(t, os.WriteFile(path, []byte("#!/bin/sh\n"+text), 0o700))
	}
	dart := filepath.Join(root, "bin", "dart")
	script(dart, "echo 'Dart SDK version: 3.12.1 (stable)'")
	require.NoError(t, RequireCached(t.Context(), io.Discard, "dart"))
	require.NoFileExists(t, filepath.Join(root, "version"))
	require.NoDirExists(t, condaPrefix("dart"))

	require.NoError(t, os.Rename(dart, filepath.Join(root, "packaged")))
	script(filepath.Join(root, "bin", "micromamba"), `PATH=/usr/bin:/bin; mkdir -p "$4/bin" && cp "$HOME/packaged" "$4/bin/dart"`)
	require.NoError(t, RequireCached(t.Context(), io.Discard, "dart"))
	version, err := os.ReadFile(filepath.Join(condaPrefix("dart"), "version"))
	require.NoError(t, err)
	require.Equal(t, "3.12.1\n", string(version))
}
