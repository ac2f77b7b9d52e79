package httpapi

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/gateway/ports"
)

func FuzzHistoriesCursor(f *testing.F) {
	for _, seed := range []string{historiesCursor{"a.b+c", "AgQ"}.String(), "YW5u", ".", "AA.", "%.x"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		cursor, err := parseHistoriesCursor(text)
		if err != nil {
			require.ErrorIs(t, err, ports.ErrBadCursor)
		} else if text != "" {
			again, err := parseHistoriesCursor(cursor.String())
			require.NoError(t, err)
			require.Equal(t, cursor, again)
		}
	})
}
