package spread_test

import (
	"errors"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/work/spread"
)

func TestDo_EndsAtAnError(t *testing.T) {
	fault := errors.New("fault")
	require.NoError(t, spread.Do(0, 4, func(int) error { return fault }))
	require.ErrorIs(t, spread.Do(100, 1, func(i int) error {
		require.LessOrEqual(t, i, 3)
		if i == 3 {
			return fault
		}
		return nil
	}), fault)
	seen := make([]int, 50)
	require.NoError(t, spread.Do(50, 8, func(i int) error { seen[i]++; return nil }))
	for _, n := range seen {
		require.Equal(t, 1, n)
	}
}
