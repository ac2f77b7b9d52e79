package wire

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestDocs_name_only_webhook_events_that_exist(t *testing.T) {
	event := regexp.MustCompile("`((?:friend|user|request|room|place)\\.([a-z_]+))`")
	found := 0
	for _, pattern := range []string{"README.md", "docs/*.md", "docs/design/*.md", "examples/*.md", "sdk/*/README.md"} {
		pages, err := filepath.Glob("../../" + pattern)
		require.NoError(t, err)
		for _, page := range pages {
			text, err := os.ReadFile(page)
			require.NoError(t, err)
			for _, m := range event.FindAllStringSubmatch(string(text), -1) {
				if m[2] != "go" && m[2] != "js" { // not a file name
					found++
					assert.Contains(t, Events, m[1], page)
				}
			}
		}
	}
	require.NotZero(t, found)
}
