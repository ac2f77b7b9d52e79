package servers

import (
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

// fakeMicromamba installs a Node.js whose npm reports the node that runs it, and an openssl.
const fakeMicromamba = `PATH=/usr/bin:/bin; mkdir -p "$4/bin" && cd "$4/bin" || exit
printf '#!/bin/sh\nif [ $# = 1 ]; then echo v26.9.0; else echo 11.9.0; fi\n' >node
echo '#!/usr/bin/env node' >npm
echo '#!/bin/sh' >openssl
chmod +x node npm openssl`

// onlyPrograms leaves an empty cache, and these shell scripts as the only programs in PATH.
func onlyPrograms(t *testing.T, scripts map[string]string) (bin string) {
	bin, home := t.TempDir(), t.TempDir()
	t.Setenv("HOME", home)
	t.Setenv("XDG_CACHE_HOME", home)
	t.Setenv("PATH", bin)
	for name, text := range scripts {
		require.NoError(t, os.WriteFile(filepath.Join(bin, name), []byte("#!/bin/sh\n"+text), 0o700))
	}
	return bin
}

func TestNode_ComesFromCondaUnlessPathHasAUsableOne(t *testing.T) {
	Integration(t)
	const fromConda = "v26.9.0\n11.9.0\n"
	for name, c := range map[string]struct {
		scripts map[string]string
		want    string
	}{
		"missing":     {map[string]string{}, fromConda},
		"too old":     {map[string]string{"node": "echo v18.20.4", "npm": "echo 9.2.0"}, fromConda},
		"without npm": {map[string]string{"node": "echo v26.1.0"}, fromConda},
		"usable":      {map[string]string{"node": "echo v26.1.0", "npm": "echo 11.1.0"}, "v26.1.0\n11.1.0\n"},
	} {
		t.Run(name, func(t *testing.T) {
			c.scripts["micromamba"] = fakeMicromamba
			bin := onlyPrograms(t, c.scripts)
			inShell := func() string {
				out, err := exec.Command("/bin/sh", "-ec", "node --version; npm --version; ! command -v openssl").CombinedOutput()
				require.NoError(t, err, "%s", out)
				return string(out)
			}
			require.NoError(t, RequireCached(t.Context(), io.Discard, "node"))
			require.NoError(t, RequireCached(t.Context(), io.Discard, "npm"))
			require.Equal(t, c.want, inShell())

			t.Setenv("PATH", bin) // as in a later go test without testrun
			test := &skipRecorder{TB: t}
			Need(test, "node", "npm")
			require.Empty(t, test.reason)
			require.Equal(t, c.want, inShell())
		})
	}
}

func TestNode_TooOldWithoutMicromamba(t *testing.T) {
	onlyPrograms(t, map[string]string{"node": "echo v18.20.4"})
	err := RequireCached(t.Context(), io.Discard, "node")
	require.ErrorContains(t, err, "found version 18.20.4, need 26 or later; upgrade it, or install micromamba")
}
