package rendezvous

import (
	"fmt"
	"os"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"
)

// The vectors were computed by the page's Python code, with the C implementation of XXH64.
func TestDocumentedVectors(t *testing.T) {
	page, err := os.ReadFile("../../docs/feed.md")
	require.NoError(t, err)
	rows := regexp.MustCompile("(?m)^\\| `([^`]+)` \\| `[0-9a-f]{16}` .*$").FindAllStringSubmatch(string(page), -1)
	require.Len(t, rows, 8)
	slots := []string{"s1", "s2", "s3", "s4", "s5"}
	for _, row := range rows {
		h := Hash(row[1])
		require.Equal(t, row[0], fmt.Sprintf("| `%s` | `%016x` | `%016x` | `%s` | `%s` |",
			row[1], h, finalise(h^Hash("s1")), slots[New(slots[:4]).Owner(h)], slots[New(slots).Owner(h)]))
	}
}
