package servers

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestRetried_tries_again_and_not_for_ever(t *testing.T) {
	defer func(was time.Duration) { pause = was }(pause)
	pause = time.Millisecond
	dir := t.TempDir()
	_, err := Retried(t.Context(), dir, "sh", "-c", `echo >> tries; test "$(wc -l < tries)" -ge 3`)
	require.NoError(t, err, "the third time it works")
	text, err := Retried(t.Context(), dir, "sh", "-c", `echo >> more; echo in vain; exit 1`)
	require.Error(t, err)
	require.Equal(t, "in vain\n", string(text))
	tries, err := os.ReadFile(filepath.Join(dir, "more"))
	require.NoError(t, err)
	require.Len(t, tries, 4)
	_, err = Retried(t.Context(), dir, "no-such-program")
	require.Error(t, err)
}
