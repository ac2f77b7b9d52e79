package redisbridge

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/registry"
)

func TestParseURL(t *testing.T) {
	for url, want := range map[string]target{
		"redis://h":                           {addresses: []string{"h:6379"}},
		"redis://h:1/3":                       {addresses: []string{"h:1"}, db: 3},
		"redis://u:p%40@h:1/":                 {addresses: []string{"h:1"}, username: "u", password: "p@"},
		"redis://:p@[::1]":                    {addresses: []string{"[::1]:6379"}, password: "p"},
		"redis://:p@[::1]:7":                  {addresses: []string{"[::1]:7"}, password: "p"},
		"sentinel://h/m":                      {addresses: []string{"h:26379"}, master: "m"},
		"sentinel://u:p@h:1/m/2?sentinel=i:2": {addresses: []string{"h:1", "i:2"}, master: "m", db: 2, username: "u", password: "p"},
		"sentinel://h/m?sentinel=i&sentinel=j:3&sentinel_password=q": {
			addresses: []string{"h:26379", "i:26379", "j:3"}, master: "m", sentinelPassword: "q",
		},
	} {
		got, err := parseURL(url)
		require.NoError(t, err, url)
		require.Equal(t, want, got, url)
	}
	secure, err := parseURL("rediss://h:1")
	require.NoError(t, err)
	require.Equal(t, "h", secure.tls.ServerName)
}

func TestRB3_what_is_wrong_with_a_URL_is_said_without_it(t *testing.T) {
	for _, url := range []string{
		"", "h:6379", "http://u:sekrit@h", "redis://", "redis://u:sekrit@h/x", "redis://u:sekrit@h/1/2", "redis://u:sekrit@h?a=sekrit",
		"redis://u:sekrit%zz@h", "redis://u:sekrit@h:port", "sentinel://u:sekrit@h", "redis://u:sekrit@h?sentinel=x", "redis://u:sekrit@h#x",
		"redis://u:sekrit@h/99999999", "\x00sekrit",
	} {
		_, err := Open(context.Background(), Options{URL: url, Stage: "s", Liveness: registry.Default()})
		require.ErrorIs(t, err, errURL, url)
		require.NotContains(t, err.Error(), "sekrit")
	}
}

func TestOpen_checks_what_it_gets(t *testing.T) {
	m := mini(t)
	for _, stage := range []string{"", "a:b", "a b", "{x}", string(make([]byte, 65)), "ä", "*"} {
		_, err := Open(context.Background(), Options{URL: m.url(), Stage: stage, Liveness: registry.Default()})
		require.ErrorIs(t, err, errStage, stage)
	}
	_, err := Open(context.Background(), Options{URL: m.url(), Stage: "s"})
	require.ErrorContains(t, err, "heartbeat")
	m.RequireUserAuth("u", "p")
	_, err = Open(context.Background(), Options{URL: "redis://u:wrong@" + m.Addr(), Stage: "s", Liveness: registry.Default()})
	require.ErrorContains(t, err, "rejected the user name or password")
	require.NotContains(t, err.Error(), "wrong@")
	born(t, open(t, "redis://u:p@"+m.Addr()), "a")
}
