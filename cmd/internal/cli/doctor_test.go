package cli

import (
	"database/sql"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/node/doctor"
	"github.com/kith-nearby/kith/node/nodetest"
)

func TestFindings_OfFiles(t *testing.T) {
	require.Equal(t, doctor.Unwise, fileFindings(0)[0].Level)
	require.Contains(t, fileFindings(1024)[0].What, "enough for 960 clients")
	require.Contains(t, fileFindings(10)[0].What, "enough for 0 clients")
	require.Equal(t, doctor.Fine, fileFindings(1 << 20)[0].Level)
	require.NotZero(t, openFiles())

	dir := t.TempDir()
	require.Equal(t, []doctor.Finding{{What: "writable"}}, dataFindings(dir))
	require.Equal(t, []doctor.Finding{{What: "it will be created"}}, dataFindings(filepath.Join(dir, "new")))
	require.Equal(t, []doctor.Finding{{What: "it will be created"}}, dataFindings(filepath.Join(dir, "not", "there")))
	require.NoError(t, os.WriteFile(filepath.Join(dir, "file"), nil, 0o600))
	require.Equal(t, doctor.Faulty, dataFindings(filepath.Join(dir, "file", "under"))[0].Level)
	require.NoError(t, os.Remove(filepath.Join(dir, "file")))
	left, err := os.ReadDir(dir)
	require.NoError(t, err)
	require.Empty(t, left, "looking leaves nothing behind")
}

// noAdmin keeps kith doctor from asking a node that happens to run on this machine.
const noAdmin = "KITH_NODE_ADMIN=127.0.0.1:0"

func TestDoctor_AsksTheRunningNode(t *testing.T) {
	running := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, `{"node":{"instance":"n1@7","problem":"it is paused"}}`)
	}))
	defer running.Close()
	var out strings.Builder
	env := []string{"KITH_AUTH_HS256_SECRET=" + strings.Repeat("s", 32), "KITH_NODE_DATA=" + t.TempDir(), "KITH_NODE_ADMIN=" + running.Listener.Addr().String()}
	require.Equal(t, exitFailed, run([]string{"doctor"}, &console{out: &out, err: &out, env: env, now: time.Now}))
	require.Regexp(t, "FAULT +node.admin +node n1@7: it is paused", out.String())
}

func TestDoctor(t *testing.T) {
	server, cache := miniredis.RunT(t), miniredis.RunT(t)
	gone := miniredis.RunT(t)
	closed := gone.Addr()
	gone.Close()
	doctor := func(args ...string) (string, string, int) {
		var out, err strings.Builder
		env := []string{"KITH_AUTH_HS256_SECRET=" + strings.Repeat("s", 32), "KITH_NODE_DATA=" + t.TempDir(), noAdmin}
		code := run(append([]string{"doctor"}, args...), &console{out: &out, err: &err, env: env, now: time.Now})
		return out.String(), err.String(), code
	}
	out, _, code := doctor()
	require.Equal(t, exitOK, code, out)
	require.Contains(t, out, "single node; data in ")

	out, fault, code := doctor("--set", "redis.url=redis://"+server.Addr(), "--set", "redis.cache_urls=redis://"+cache.Addr()+"|redis://:geheim@"+closed+"#one")
	require.Equal(t, exitFailed, code, out)
	require.Contains(t, fault, "found 1 problem")
	require.Regexp(t, `FAULT +redis.cache_urls +entry 1, standby: it is not responding \(connection refused\); start it`, out)
	require.NotContains(t, out+fault, "geheim")

	server.RequireAuth("another")
	out, fault, code = doctor("--set", "redis.url=redis://:geheim@"+server.Addr())
	require.Equal(t, exitFailed, code, out)
	require.Regexp(t, `FAULT +redis.url +redis rejected the user name or password`, out)
	require.Regexp(t, `ok +redis.cache_urls +not set`, out)
	require.NotContains(t, out+fault, "geheim")

	_, fault, code = doctor("--set", "redis.url=http://x")
	require.Equal(t, exitUsage, code)
	require.Contains(t, fault, "redis.url: is not a valid Redis URL")
}

func TestDoctor_ReportsADamagedSchema(t *testing.T) {
	for driver, damage := range map[string]string{"sqlite": "DROP TRIGGER push_key_deleted", "pgx": "DROP TRIGGER push_key_deleted ON device_key"} {
		t.Run(driver, func(t *testing.T) {
			dir := t.TempDir()
			address, env := filepath.Join(dir, "kith.db"), []string{"KITH_AUTH_HS256_SECRET=" + strings.Repeat("s", 32), "KITH_NODE_DATA=" + dir}
			if driver == "pgx" {
				address = nodetest.Postgres(t)
				env = append(env, "KITH_STORE_URL="+address)
			}
			kith := func(want int, args ...string) string {
				var out strings.Builder
				require.Equal(t, want, run(args, &console{in: strings.NewReader("ann,bob"), out: &out, err: &out, env: env, now: time.Now}), &out)
				return out.String()
			}
			kith(exitOK, "import", "friends", "-")
			kith(exitOK, "doctor")
			raw, err := sql.Open(driver, address)
			require.NoError(t, err)
			_, err = raw.ExecContext(t.Context(), damage)
			require.NoError(t, errors.Join(err, raw.Close()))
			require.Regexp(t, `FAULT +store.url +trigger push_key_deleted of device_key is missing`, kith(exitFailed, "doctor"))
		})
	}
}

func TestDoctor_FetchesTheKeySet(t *testing.T) {
	t.Parallel()
	const (
		good       = `{"kid":"a","kty":"OKP","crv":"Ed25519","x":"11qYAYKxCrfVS_7TyWQHOg7hcvPapiMlrwIaaPcHURo","x5t":"?"}`
		bad        = `{"kid":"b","kty":"EC","crv":"P-256","x":"AQ","y":"AQ"}`
		encrypting = `{"kid":"c","kty":"RSA","use":"enc"}`
	)
	for body, want := range map[string]string{
		`{"keys":[` + good + "," + bad + "," + encrypting + "]}": `(?s)ok +auth.jwks_url +1 usable.*warn +auth.jwks_url +key "b".*ok +auth.jwks_url +key "c"`,
		`{"keys":[` + bad + "," + encrypting + "]}":              `FAULT +auth.jwks_url +the key set has no usable`,
		`{"issuer":"provider"}`:                                  `FAULT +auth.jwks_url +cannot fetch the key set: .*jwks_uri`,
		"":                                                       `FAULT +auth.jwks_url +cannot fetch the key set: EOF`,
	} {
		provider := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			if body == "" {
				panic(http.ErrAbortHandler)
			}
			fmt.Fprint(w, body)
		}))
		var out strings.Builder
		env := []string{"KITH_AUTH_JWKS_URL=" + provider.URL + "?key=geheim", "KITH_AUTH_AUDIENCE=kith", "KITH_AUTH_ISSUER=provider", "KITH_NODE_DATA=" + t.TempDir(), noAdmin}
		code := run([]string{"doctor"}, &console{out: &out, err: &out, env: env, now: time.Now})
		provider.Close()
		require.Regexp(t, want, out.String())
		require.Equal(t, strings.HasPrefix(want, "FAULT"), code == exitFailed)
		require.NotContains(t, out.String(), "geheim")
	}
}

func TestDoctorChecksTheListenBacklog(t *testing.T) {
	file := filepath.Join(t.TempDir(), "somaxconn")
	require.Empty(t, backlogFindings(file))
	for limit, want := range map[string]string{"128": "^warn .*set it to 65535", "4096": "^ok .*set it to 65535", "65535": "^ok .* is 65535$"} {
		require.NoError(t, os.WriteFile(file, []byte(limit+"\n"), 0o600))
		f := backlogFindings(file)[0]
		require.Regexp(t, want, f.Level.String()+" "+f.String())
	}
}
