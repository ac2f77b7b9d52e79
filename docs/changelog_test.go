package docs

import (
	"regexp"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestChangelog_begins_each_release_with_a_short_summary(t *testing.T) {
	const maxLines, maxWidth = 5, 120 // without a width, one line could hold a page
	details := regexp.MustCompile(`(?m)^(### |- )`)
	link := regexp.MustCompile(`\[([^\]]*)\]\([^)]*\)`)
	releases := strings.Split(readFile(t, "../CHANGELOG.md"), "\n## ")[1:]
	require.NotEmpty(t, releases)
	for _, release := range releases {
		name, body, _ := strings.Cut(release, "\n")
		summary := strings.TrimSpace(details.Split(body, 2)[0])
		assert.NotEmpty(t, summary, "%s needs a summary before its entries", name)
		lines := strings.Split(link.ReplaceAllString(summary, "$1"), "\n")
		assert.LessOrEqual(t, len(lines), maxLines, "the summary of %s has too many lines", name)
		for _, line := range lines {
			assert.LessOrEqual(t, utf8.RuneCountInString(line), maxWidth, "wrap this line of the summary of %s: %s", name, line)
		}
	}
}
