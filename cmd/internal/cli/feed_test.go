package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/servers"
	"github.com/kith-nearby/kith/node/nodetest"
)

func TestFeedScripts(t *testing.T) {
	t.Parallel()
	etcd, public := servers.StartEtcd(t), nodetest.FreePort(t)
	stopped := servers.StartRedis(t)
	stopped.Kill()
	variables := []string{"PUBLIC=" + public, "STOPPED=" + stopped.Addr}
	limited := servers.StartRedis(t, "--user", "default", "on", "nopass", "+@all", "resetchannels", "&kith:dev:loc:alice")
	variables = append(variables, "LIMITED="+limited.Addr)
	for i := range 4 {
		variables = append(variables, fmt.Sprintf("FEED%d=%s", i+1, servers.StartRedis(t).Addr))
	}
	config := fmt.Appendf(nil, "node: {listen: %q, admin: %q, data: data}\nauth: {hs256_secret: %s, auto_create: true}\nfeed: {etcd: [%q]}\n",
		public, nodetest.FreePort(t), nodetest.Secret, etcd.URL)
	testscript.Run(t, testscript.Params{
		Dir:                 "testdata/feed",
		RequireExplicitExec: true,
		Setup: func(env *testscript.Env) error {
			env.Vars = append(env.Vars, variables...)
			return os.WriteFile(filepath.Join(env.WorkDir, "kith.yaml"), config, 0o600)
		},
		Cmds: map[string]func(*testscript.TestScript, bool, []string){"code": exitCode, "ready": waitReady, "until": repeatUntil},
	})
}

// repeatUntil repeats a command until its output matches: until REGEXP kith …
func repeatUntil(ts *testscript.TestScript, _ bool, args []string) {
	want := regexp.MustCompile(args[0])
	for end := time.Now().Add(patience); time.Now().Before(end); <-time.After(500 * time.Millisecond) {
		if ts.Exec(args[1], args[2:]...) == nil && want.MatchString(ts.ReadFile("stdout")) {
			return
		}
	}
	ts.Fatalf("the output never matched %s", want)
}

func FuzzParsePlace(f *testing.F) {
	for _, seed := range []string{"47.141,9.521", " -33.9 , 151.2 ", "NaN,0", "47,1,9,5", "91,0", ""} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if p, err := parsePlace(text); err == nil {
			lat, lng := p.Degrees()
			again, err := parsePlace(fmt.Sprint(lat, ",", lng))
			require.NoError(t, err)
			require.Equal(t, p, again)
		}
	})
}
