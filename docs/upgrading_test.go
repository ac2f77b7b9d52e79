package docs

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestUpgrading_lists_the_schemas_of_this_release(t *testing.T) {
	newest := regexp.MustCompile(`(?m)^\| [\d.]+ \|[^|]*\| (\d+) \| (\d+) \|`).FindStringSubmatch(readFile(t, "upgrading.md"))
	require.NotNil(t, newest, "upgrading.md has no table of releases")
	for i, database := range []string{"sqlite", "postgres"} {
		migrations, err := filepath.Glob("../internal/store/" + database + "/migrations/*.sql")
		require.NoError(t, err)
		require.NotEmpty(t, migrations)
		number, _, _ := strings.Cut(filepath.Base(migrations[len(migrations)-1]), "_")
		assert.Equal(t, strings.TrimLeft(number, "0"), newest[1+i], "the schema of %s", database)
	}
}
