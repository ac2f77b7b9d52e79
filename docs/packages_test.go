package docs

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// The example of a package comment is run, or at least compiled, because a test of that package contains it.
func TestPublicPackages_begin_with_a_tested_example(t *testing.T) {
	firstBlock := regexp.MustCompile(`(?m)^//\t.*\n(//(\t.*)?\n)*`)
	words := func(code string) string { return strings.Join(strings.Fields(code), " ") }
	for _, dir := range strings.Fields("actors actors/actorstest actors/host cmd/command feed geo node node/config node/nodetest presence sdk/go/kith") {
		comment, err := os.ReadFile(filepath.Join("..", dir, "doc.go"))
		require.NoError(t, err)
		example := words(regexp.MustCompile(`(?m)^//`).ReplaceAllString(string(firstBlock.Find(comment)), ""))
		require.NotEmpty(t, example, dir)

		tests, err := filepath.Glob(filepath.Join("..", dir, "*_test.go"))
		require.NoError(t, err)
		found := false
		for _, file := range tests {
			code, err := os.ReadFile(file)
			require.NoError(t, err)
			found = found || strings.Contains(words(string(code)), example)
		}
		require.True(t, found, "no test of %s contains the example in its doc.go", dir)
	}
}
