package servers

import (
	"fmt"
	"io"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestVersionIn(t *testing.T) {
	for text, want := range map[string]string{
		"v18.20.4\n": "18.20.4",
		"25":         "25",
		"Redis server v=7.0.15 sha=00000000:0 malloc=jemalloc-5.3.0\n": "7.0.15",
		"postgres (PostgreSQL) 15.18 (Debian 15.18-0+deb12u1)\n":       "15.18",
		"postgres (PostgreSQL) 18beta1\n":                              "18beta1",
		"nginx version: nginx/1.22.1\n":                                "1.22.1",
		"version 30GB 4.17 linux amd64\n":                              "4.17",
		"10:00:00.123 unsupported arm64\netcd Version: 3.4.23\n":       "3.4.23",
		"no such option\n": "",
	} {
		require.Equal(t, want, versionIn(text), text)
	}
}

// skipRecorder records the reason for a skip.
type skipRecorder struct {
	testing.TB
	reason string
}

func (r *skipRecorder) Skip(args ...any) { r.reason = fmt.Sprint(args...) }

func TestNeed_ChecksTheVersion(t *testing.T) {
	Integration(t)
	for script, problem := range map[string]string{
		"echo v2.42.0":  "",
		"echo v100.0.0": "",
		"echo v2.9.1":   "found version 2.9.1, need 2.42 or later; upgrade it",
		"echo hello":    "found version unknown, need 2.42 or later",
		"exit 1":        "does not report its version",
	} {
		bin := onlyPrograms(t, map[string]string{"promtool": script})
		test := &skipRecorder{TB: t}
		path, err := Need(test, "promtool"), Require(t.Context(), io.Discard, map[string]string{"promtool": "prometheus"})
		if problem == "" {
			require.Equal(t, filepath.Join(bin, "promtool"), path)
			require.Empty(t, test.reason)
			require.NoError(t, err)
			continue
		}
		require.Empty(t, path)
		require.Regexp(t, SkipReason, test.reason)
		require.Contains(t, test.reason, problem)
		require.ErrorContains(t, err, problem)
	}
}

func TestFind_RefusesInTheFirstTier(t *testing.T) {
	if !testing.Short() {
		require.NotEmpty(t, Find("sh"))
		return
	}
	for _, name := range []string{"sh", "postgres", "chromium"} {
		require.Panics(t, func() { Find(name) }, name)
	}
}
