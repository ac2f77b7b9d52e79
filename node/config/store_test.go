package config

import (
	"net/url"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestStore_AcceptsHostLists(t *testing.T) {
	for _, hosts := range []string{"a,b", "a:5433,b", "[::1]:5432,[::2]:5432", "a:5432,[::1]"} {
		c := Default()
		c.Store.URL = "postgres://u:p,q@" + hosts + "/kith"
		require.NoError(t, c.Validate(), hosts)
	}
	require.False(t, validPostgresURL("postgres://u:p@a:port,b/kith"))
}

func FuzzValidPostgresURL(f *testing.F) {
	f.Add("u:p@a:1/d?x=y")
	f.Fuzz(func(t *testing.T, rest string) {
		if validPostgresURL("postgres://"+rest) && !strings.Contains(rest, ",") {
			_, err := url.Parse("postgres://" + rest)
			require.NoError(t, err)
		}
	})
}
