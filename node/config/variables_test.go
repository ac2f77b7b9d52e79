package config

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestG5_AMisspeltVariableIsAFault(t *testing.T) {
	for name, want := range map[string]struct{ key, variable string }{
		"KITH_HISTORY_ENABLE":        {"history.enabled", "KITH_HISTORY_ENABLED"},
		"KITH_HISTORY__ENABLE":       {"history.enabled", "KITH_HISTORY_ENABLED"},
		"KITH_history_enabled":       {"history.enabled", "KITH_HISTORY_ENABLED"},
		"KITH_STORE_RETENTOIN":       {"store.retention", "KITH_STORE_RETENTION"},
		"KITH_STORE.RETENTION":       {"store.retention", "KITH_STORE_RETENTION"},
		"KITH_AUTH_API_KEY_FILE":     {"auth.api_keys", "KITH_AUTH_API_KEYS_FILE"},
		"KITH_CLUSTER_SECRET_FILES":  {"cluster.secret", "KITH_CLUSTER_SECRET_FILE"},
		"KITH_NODE_HTTPS_CERT_FILES": {"node.https.cert_file", "KITH_NODE_HTTPS_CERT_FILE"},
	} {
		env := []string{name + "=geheim"}
		_, _, err := Load(Sources{Env: env})
		if assert.ErrorContains(t, err, want.key+" (env "+name+"): unknown variable; did you mean "+want.variable+"?") {
			assert.NotContains(t, err.Error(), "geheim")
		}
		assert.Empty(t, UnknownVariables(env), "it is not ignored")
	}
}

func TestG5_VariablesOfOtherProgramsAreNoMisspellings(t *testing.T) {
	env := []string{"AUTH_REDIS_URL=redis://a", "GIT_LOG_LEVEL=1", "KITH_HISTORY_ENABLE="}
	_, _, err := Load(Sources{Env: env})
	assert.NoError(t, err)
	assert.Empty(t, UnknownVariables(env))
}
