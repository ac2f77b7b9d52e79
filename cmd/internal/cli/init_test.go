package cli

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestInit_TilesNeedConsent(t *testing.T) {
	for typed, want := range map[string]bool{"y\n": true, " Yes\r\n": true, "what\ny\n": true, "n\ny\n": false, "\ny\n": false, "": false} {
		var out strings.Builder
		require.Equal(t, want, askTiles(strings.NewReader(typed), &out), "%q", typed)
		require.Contains(t, out.String(), "IP address")
	}
}
