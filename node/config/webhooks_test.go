package config

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

const (
	hookSecret = "whsec_a2l0aC1zZWNyZXQtb2YtdGhlLXRlc3RzLW9uZSE="
	hookNext   = "whsec_a2l0aC1zZWNyZXQtb2YtdGhlLXRlc3RzLXR3byE="
)

func TestWebhooks_AreAListOfSections(t *testing.T) {
	want := []Webhook{
		{URL: "https://app.example.com/kith?key=k1", Secret: []Secret{hookNext, hookSecret}, Events: []string{"friend.near"}},
		{URL: "http://10.0.0.1:8070", Secret: []Secret{hookSecret}, Private: true},
	}
	text := `[{"url": "https://app.example.com/kith?key=k1", "secret": ["` + hookNext + `", "` + hookSecret + `"], "events": ["friend.near"]},
		{"url": "http://10.0.0.1:8070", "secret": "` + hookSecret + `", "private": true}]`
	for name, from := range map[string]Sources{
		"file":     {File: write(t, "webhooks: "+text)},
		"variable": {Env: []string{"KITH_WEBHOOKS=" + text}},
		"flag":     {Flags: map[string]string{"webhooks": text}},
	} {
		t.Run(name, func(t *testing.T) {
			c, origin, err := Load(from)
			require.NoError(t, err)
			require.NoError(t, c.Validate())
			require.Equal(t, want, c.Webhooks)
			require.Equal(t, hookNext, c.Webhooks[0].Secret[0].Reveal())
			var out strings.Builder
			require.NoError(t, Print(&out, c, origin))
			require.Contains(t, out.String(), `webhooks: [{url: "https://app.example.com/…", secret: ["********", "********"], events: ["friend.near"], private: false}, {url: "http://10.0.0.1:8070", `)
			require.NotContains(t, out.String(), "k1")
		})
	}
}

func TestWebhooks_Faults(t *testing.T) {
	for _, c := range [][2]string{
		{`7`, "webhooks (flag --webhooks): is not a list of sections; write it as JSON"},
		{`[7]`, "entry 1 is a number, not a section; write {url: …, secret: …}"},
		{`[{"ulr": "x"}]`, `has the unknown key "ulr"; use url, secret, events, private`},
		{`[{"private": "perhaps"}]`, "private is text, not true or false"},
		{`[{"secret": "` + hookSecret + `"}]`, "entry 1: url is not an https URL; write https://HOST/PATH"},
		{`[{"url": "https://h", "secret": "` + hookSecret + `"}, {"url": "https://10.0.0.1", "secret": "` + hookSecret + `"}]`, "entry 2: url is not a public address; write https://HOST/PATH with a public address, or set private: true"},
		{`[{"url": "http://h", "secret": "` + hookSecret + `"}]`, "entry 1: url does not use TLS"},
		{`[{"url": "https://h"}]`, "entry 1: secret must have one or two values"},
		{`[{"url": "https://h", "secret": "geheim"}]`, "entry 1: secret is not 24 to 64 bytes in base64; write whsec_ and the output of: openssl rand -base64 32"},
		{`[{"url": "https://h", "secret": "` + hookSecret + `", "events": ["friend"]}]`, `entry 1: events has the unknown event type "friend"; use friend.near, friend.gone`},
	} {
		text, want := c[0], c[1]
		c, _, err := Load(Sources{Flags: map[string]string{"webhooks": text}})
		err = Join(err, c.Validate())
		require.ErrorContains(t, err, want, text)
		require.NotContains(t, err.Error(), "geheim")
		require.NotContains(t, err.Error(), hookSecret)
	}
}
