package push

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestContact_IsNeverALocalName(t *testing.T) {
	for _, local := range []string{"mailto:root@localhost", "mailto:me@nas.local", "https://nas", "https://localhost:8443", "https://10.0.0.2", "https://[::1]", "https://kith.home.arpa."} {
		require.Equal(t, projectURL, (&Config{Contact: local, PublicURL: local}).contact())
		require.Equal(t, "https://example.org", (&Config{Contact: local, PublicURL: "https://example.org"}).contact())
	}
	require.Equal(t, "mailto:ops@example.org", (&Config{Contact: "mailto:ops@example.org"}).contact())
}

func TestReason_HasNoSecrets(t *testing.T) {
	for body, want := range map[string]string{
		`{"reason":"BadJwtToken"}`:                       "BadJwtToken",
		`{"code":401,"message":"Invalid bearer token."}`: "Invalid bearer token.",
		"the key does not match\n":                       "the key does not match",
		"no such endpoint: https://push.example/abc":     "no such endpoint: …",
		"token dGhpc2lzYXNlY3JldHRva2VuMTIz expired":     "token … expired",
	} {
		require.Equal(t, want, reasonOf([]byte(body)))
	}
}

func FuzzReason(f *testing.F) {
	f.Add([]byte(`{"reason":"BadJwtToken"}`))
	f.Fuzz(func(t *testing.T, body []byte) {
		reason := reasonOf(body)
		require.LessOrEqual(t, len(reason), 4*maxReason)
		require.NotContains(t, reason, "/")
	})
}
