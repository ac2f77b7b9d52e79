package membership

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/node/config"
)

func TestANodeJoinsOnlyAdjacentReleases(t *testing.T) {
	cfg := config.Default()
	self := newIdentity(&cfg, []byte{1})
	settings, err := json.Marshal(self.Settings)
	require.NoError(t, err)
	for fields, want := range map[string]string{
		`"PushKey":"k"`: "node n2 runs Kith 0.11 or earlier; upgrade all nodes to Kith 0.12 first, or stop all of them before you start 0.13",
		`"Release":11`:  "node n2 runs Kith 0.11 or earlier; upgrade all nodes to Kith 0.12 first, or stop all of them before you start 0.13",
		`"Release":12`:  "",
		`"Release":13`:  "",
		`"Release":14`:  "",
		`"Release":15`:  "node n2 runs Kith 0.15, and this program is 0.13; use 0.14 or later on this node",
	} {
		var other Identity
		require.NoError(t, json.Unmarshal([]byte(`{"Name":"n2","Database":"01","Settings":`+string(settings)+`,`+fields+`}`), &other))
		if err := self.Mismatch(&other); want == "" {
			require.NoError(t, err, fields)
		} else {
			require.EqualError(t, err, want, fields)
		}
	}
}
