package docs

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func readFile(t *testing.T, file string) string {
	t.Helper()
	text, err := os.ReadFile(file)
	require.NoError(t, err)
	return string(text)
}

func TestProxyIdleTime_is_stated_once_and_matches_nginx(t *testing.T) {
	pages, err := filepath.Glob("*.md")
	require.NoError(t, err)
	idle := regexp.MustCompile(`be idle for (\d+) s|(\d+) s of idle time`)
	var stated, where []string
	for _, page := range pages {
		for _, m := range idle.FindAllStringSubmatch(readFile(t, page), -1) {
			stated, where = append(stated, m[1]+m[2]), append(where, page)
		}
	}
	require.Len(t, stated, 1, "stated in %v", where)
	require.Regexp(t, `proxy_read_timeout +`+stated[0]+`s;`, readFile(t, "../configs/nginx.conf"))
}

func TestContributorPages_point_to_code_that_exists(t *testing.T) {
	path := regexp.MustCompile("`([a-z]+/[a-z0-9_/]*(?:\\.(?:go|yaml|json))?)`")
	for _, page := range []string{"../CONTRIBUTING.md", "../ARCHITECTURE.md"} {
		text := readFile(t, page)
		assert.False(t, strings.Contains(text, "`gateway`"), "%s should name internal/gateway", page)
		for _, m := range path.FindAllStringSubmatch(text, -1) {
			if strings.HasPrefix(m[1], "bin/") || m[1] == "testing/synctest" {
				continue
			}
			_, err := os.Stat("../" + m[1])
			assert.NoError(t, err, page)
		}
	}
}

func TestIndex_links_to_every_page(t *testing.T) {
	index := readFile(t, "README.md")
	for _, pattern := range []string{"*.md", "design/*.md"} {
		pages, err := filepath.Glob(pattern)
		require.NoError(t, err)
		for _, page := range pages {
			linked := strings.Contains(index, "]("+filepath.ToSlash(page)+")")
			assert.True(t, linked || page == "README.md", "docs/README.md has no link to %s", page)
		}
	}
}
