package config

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func loadWithWarnings(t *testing.T, src Sources) (c Config, warnings string) {
	src.Warn = func(w string) { warnings += w + "\n" }
	c, _, err := Load(src)
	require.NoError(t, err)
	return c, warnings
}

func createFile(t *testing.T, path, text string) {
	require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o700))
	require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
}

func TestDatabaseOfAnOlderReleaseIsFound(t *testing.T) {
	for name, tt := range map[string]struct {
		databases     []string
		env           string
		want, warning string
	}{
		"new installation":  {nil, "", "etc/data", "^$"},
		"working directory": {[]string{"data"}, "", "data", "there is no database in"},
		"systemd":           {[]string{"state"}, "STATE_DIRECTORY=state", "state", "there is no database in"},
		"both":              {[]string{"data", "etc/data"}, "", "etc/data", "there is another"},
		"overridden":        {[]string{"data"}, "KITH_NODE_DATA=other", "other", "^$"},
		"same directory":    {[]string{"data"}, "KITH_NODE_DATA=data", "data", "^$"},
		"PostgreSQL":        {[]string{"data"}, "KITH_STORE_URL=postgres://127.0.0.1/kith", "etc/data", "^$"},
		"CR":                {nil, "KITH_NODE_DATA=data\r", "data", "^$"},
		"CR in use":         {[]string{"data\r"}, "KITH_NODE_DATA=data\r", "data\r", `data\\r`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			createFile(t, "etc/kith.yaml", "node: {data: ./data}")
			for _, dir := range tt.databases {
				createFile(t, dir+"/kith.db", "")
			}
			c, warnings := loadWithWarnings(t, Sources{File: "etc/kith.yaml", Env: []string{tt.env}})
			require.Equal(t, absolute(tt.want), absolute(c.Node.Data))
			require.Regexp(t, tt.warning, warnings)
		})
	}
}

func TestValuesFromEnvironmentFiles(t *testing.T) {
	c, warnings := loadWithWarnings(t, Sources{Env: []string{
		`KITH_AUTH_HS256_SECRET="hunter2"` + "\r", `KITH_AUTH_API_KEYS=["hunter3"]`, "KITH_AUTH_AUDIENCE= kith\r", "KITH_LOG_LEVEL=\r", "KITH_PRESENCE_STALE_AFTER=1d ",
	}})
	require.Equal(t, `"hunter2"`, c.Auth.HS256Secret.Reveal(), "tokens signed with the quotes stay valid")
	require.Contains(t, warnings, "(env KITH_AUTH_HS256_SECRET) is enclosed in quotes")
	require.Contains(t, warnings, "(env KITH_AUTH_API_KEYS) has brackets")
	require.NotContains(t, warnings, "hunter")
	require.Equal(t, "kith", c.Auth.Audience)
	require.Equal(t, Default().Log.Level, c.Log.Level)
	require.Equal(t, 24*time.Hour, c.Presence.StaleAfter)
}

func TestValuesThatWouldBeMisreadAreFaults(t *testing.T) {
	t.Chdir(t.TempDir())
	createFile(t, "data/kith.db\r", "")
	createFile(t, "marked", "\ufeffkith")
	createFile(t, "wide", "\xff\xfek\x00")
	for variable, want := range map[string]string{
		`KITH_NODE_DATA="data"`:           "node.data (env KITH_NODE_DATA): is enclosed in quotes",
		"KITH_AUTH_AUDIENCE='kith'\r":     "is enclosed in quotes",
		"KITH_AUTH_AUDIENCE=“kith”":       "is enclosed in quotes",
		"KITH_AUTH_AUDIENCE_FILE=marked":  "save it as UTF-8",
		"KITH_AUTH_AUDIENCE_FILE=wide":    "save it as UTF-8",
		"KITH_STORE_URL=sqlite:kith.db\r": "and so does the name of the database file",
	} {
		_, _, err := Load(Sources{Env: []string{variable}})
		require.ErrorContains(t, err, want, variable)
	}
	c, warnings := loadWithWarnings(t, Sources{Env: []string{"KITH_STORE_URL=sqlite:other.db\r", "KITH_CLUSTER_SECRET_FILE=marked"}})
	require.Equal(t, "sqlite:other.db", c.Store.URL)
	require.Equal(t, "\ufeffkith", c.Cluster.Secret.Reveal())
	require.Contains(t, warnings, "save it as UTF-8")
}

func TestInvisibleSyntaxErrorsAreNamed(t *testing.T) {
	t.Chdir(t.TempDir())
	for text, want := range map[string]string{
		"node:\n\tname: a": "line 2 is indented with a tab", "node:\n  name:\u00a0a\n  data: b": "line 2 has a no-break space",
		"```yaml\nnode:\n```": "code fence", "# Zo\xeb\nnode:": "not UTF-8 in line 1; save it as UTF-8", "node:\nnode:": "appears twice",
	} {
		createFile(t, "kith.yaml", text)
		_, _, err := Load(Sources{File: "kith.yaml"})
		require.ErrorContains(t, err, want)
	}
}
