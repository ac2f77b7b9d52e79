package config

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestScopedKeys_AreCheckedAndNeverShown(t *testing.T) {
	const key = "hunter2-hunter2-hunter2"
	for text, want := range map[string]string{
		`[{"key": "KEY", "scopes": ["users", "history.read"]}]`: `scoped_keys: [{key: "********", scopes: ["users", "history.read"]}]`,
		`KEY`:                  `write it as JSON: [{"key": …, "scopes": …}]`,
		`["KEY"]`:              "write {key: …, scopes: …}",
		`[{"KEY": ["users"]}]`: "entry 1 has an unknown key; use key, scopes",
		`[{"key": "KEY"}]`:     "entry 1: scopes is empty",
		`[{"key": "hunter2", "scopes": ["users"]}]`:                              "entry 1: key is too short (7 bytes)",
		`[{"key": "KEY", "scopes": ["users", "KEY"]}]`:                           "entry 1: scope 2 is unknown; use one or more of users, presence, rooms, history.read, history.delete",
		`[{"key": "KEY", "scopes": "users"}, {"key": "KEY", "scopes": "rooms"}]`: "entry 2: key equals another API key",
		`[{"key": "KEY-full", "scopes": ["users"]}]`:                             "entry 1: key equals another API key",
	} {
		c, origin, err := Load(Sources{Env: []string{"KITH_AUTH_API_KEYS=" + key + "-full", "KITH_AUTH_SCOPED_KEYS=" + strings.ReplaceAll(text, "KEY", key)}})
		var out strings.Builder
		if err = Join(err, c.Validate()); err != nil {
			out.WriteString(err.Error())
		} else {
			require.NoError(t, Print(&out, c, origin))
		}
		require.Contains(t, out.String(), want)
		require.NotContains(t, out.String(), "hunter2")
	}
}
