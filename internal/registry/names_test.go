package registry

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestParseCode_is_the_inverse_of_String(t *testing.T) {
	for c := OK; int(c) < len(codeNames); c++ {
		require.NotEmpty(t, c.String())
		back, ok := ParseCode(c.String())
		require.True(t, ok, c)
		require.Equal(t, c, back)
	}
	for _, s := range []string{"", "OK", "ok ", "denied", "missing", "nil"} {
		_, ok := ParseCode(s)
		require.False(t, ok, s)
	}
}

func TestParseState_is_the_inverse_of_String(t *testing.T) {
	for s := Absent; int(s) < len(stateNames); s++ {
		back, err := ParseState(s.String())
		require.NoError(t, err, s)
		require.Equal(t, s, back)
	}
	for _, s := range []string{"", "Live", "gone", "dead", " live"} {
		_, err := ParseState(s)
		require.ErrorContains(t, err, "state", s)
	}
}

func TestNames_are_all_there(t *testing.T) {
	for _, names := range [][]string{codeNames[:], stateNames[:], witnessNames[:], phaseNames[:]} {
		seen := map[string]bool{}
		for i, name := range names {
			require.NotEmpty(t, name, i)
			require.False(t, seen[name], name)
			require.Equal(t, strings.ToLower(name), name)
			seen[name] = true
		}
	}
	require.Equal(t, "goodbye", Goodbye.String())
	require.Equal(t, "retired", Retired.String())
}
