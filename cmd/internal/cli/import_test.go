package cli

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"
)

// TestProgress_HasNoGoroutine of its own, which would race with whoever moves the bar,
// and outlive a bar that is not finished.
func TestProgress_HasNoGoroutine(t *testing.T) {
	for _, size := range []int64{-1, 1000} {
		for _, seen := range []bool{true, false} {
			before := goleak.IgnoreCurrent()
			var out bytes.Buffer
			bar := progress(&out, size, seen)
			require.NoError(t, bar.Set64(0))
			require.NoError(t, goleak.Find(before), "size %d, seen %t", size, seen)
			require.NoError(t, bar.Finish())
			if !seen {
				require.Empty(t, out.String())
			}
		}
	}
}
