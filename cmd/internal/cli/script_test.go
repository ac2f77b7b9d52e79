package cli

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/alecthomas/kong"
	"github.com/rogpeppe/go-internal/testscript"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/maptest"
	"github.com/kith-nearby/kith/internal/testkit/servers"
	"github.com/kith-nearby/kith/node/nodetest"
)

// TestScripts runs the command line. Each script has a kith.yaml with free ports.
func TestScripts(t *testing.T) {
	servers.Integration(t)
	t.Parallel()
	testscript.Run(t, testscript.Params{
		Dir:                 "testdata",
		RequireExplicitExec: true,
		RequireUniqueNames:  true,
		Setup: func(env *testscript.Env) error {
			public, admin := nodetest.FreePort(t), nodetest.FreePort(t)
			env.Setenv("PUBLIC", public)
			return os.WriteFile(filepath.Join(env.WorkDir, "kith.yaml"), fmt.Appendf(nil,
				"node: {listen: %q, admin: %q, data: data}\nauth: {hs256_secret: %s, api_keys: [%s], auto_create: true}\ngateway: {fixes_per_s: 1000, max_frame_bytes: 65536}\npresence: {max_speed_mps: 0}\n",
				public, admin, nodetest.Secret, nodetest.Key), 0o600)
		},
		Cmds: map[string]func(*testscript.TestScript, bool, []string){
			"call":   callNode,
			"code":   exitCode,
			"enough": longEnough,
			"gzip":   compressFile,
			"keep":   keepMatch,
			"ready":  waitReady,
			"room":   createRoom,
			"sql":    runSQL,
			"tiles":  writeMapFile,
			"until":  repeatUntil,
		},
	})
}

// callNode calls the node of kith.yaml as a user, or as - with its API key: call USER METHOD PATH BODY
func callNode(ts *testscript.TestScript, _ bool, args []string) {
	credential := nodetest.Key
	if args[0] != "-" {
		ts.Check(ts.Exec("kith", "token", args[0]))
		credential = strings.TrimSpace(ts.ReadFile("stdout"))
	}
	req, err := http.NewRequest(args[1], "http://"+ts.Getenv("PUBLIC")+args[2], strings.NewReader(args[3]))
	ts.Check(err)
	req.Header, req.Close = http.Header{"Authorization": {"Bearer " + credential}, "Content-Type": {"application/json"}}, true
	resp, err := http.DefaultClient.Do(req)
	ts.Check(err)
	ts.Check(resp.Body.Close())
	if resp.StatusCode >= http.StatusMultipleChoices {
		ts.Fatalf("%v: %s", args, resp.Status)
	}
}

// createRoom creates a room at the node of kith.yaml: room ID OWNER
func createRoom(ts *testscript.TestScript, _ bool, args []string) {
	target := nodeTarget{source: source{Config: ts.MkAbs("kith.yaml")}}
	ts.Check(target.request(&console{err: ts.Stderr()}, http.MethodPut, "/v1/rooms/"+args[0], map[string]string{"owner": args[1]}, new(any)))
}

// keepMatch sets a variable to the first group of a pattern in the last output: keep NAME PATTERN
func keepMatch(ts *testscript.TestScript, _ bool, args []string) {
	match := regexp.MustCompile(args[1]).FindStringSubmatch(ts.ReadFile("stdout"))
	if match == nil {
		ts.Fatalf("the output does not match %s", args[1])
	}
	ts.Setenv(args[0], match[1])
}

// compressFile writes FILE.gz: gzip FILE
func compressFile(ts *testscript.TestScript, _ bool, args []string) {
	ts.Check(os.WriteFile(ts.MkAbs(args[0]+".gz"), []byte(gzipped(ts.ReadFile(args[0]))), 0o600))
}

// writeMapFile writes a street map: tiles FILE
func writeMapFile(ts *testscript.TestScript, _ bool, args []string) {
	ts.Check(os.WriteFile(ts.MkAbs(args[0]), maptest.Archive(maptest.Metadata), 0o600))
}

// exitCode runs a command that must end with a code: code 2 kith …
func exitCode(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) < 2 {
		ts.Fatalf("usage: code N command...")
	}
	err := ts.Exec(args[1], args[2:]...)
	got := 0
	var exit *exec.ExitError
	if errors.As(err, &exit) {
		got = exit.ExitCode()
	} else if err != nil {
		ts.Fatalf("%v", err)
	}
	if fmt.Sprint(got) != args[0] {
		ts.Fatalf("%v ended with %d, not %s", args[1:], got, args[0])
	}
}

// longEnough runs a simulation as it is, and again for twice as long while that was
// too short to judge anything, as it may be on a busy machine: enough kith sim …; with
// ! it finds faults, and too short is also what finds none.
func longEnough(ts *testscript.TestScript, neg bool, args []string) {
	at := slices.Index(args, "--for") + 1
	if at == 0 || at == len(args) {
		ts.Fatalf("usage: [!] enough command... --for d")
	}
	d, err := time.ParseDuration(args[at])
	ts.Check(err)
	for ; ; d *= 2 {
		args[at] = d.String()
		err := ts.Exec(args[0], args[1:]...)
		short := err != nil && strings.Contains(ts.ReadFile("stderr"), "run it longer (--for)")
		switch {
		case !short && (err != nil) == neg:
			return
		case d > patience || !short && !neg:
			ts.Fatalf("after %v: %v", d, err)
		}
	}
}

// waitReady waits until the node of kith.yaml is ready.
func waitReady(ts *testscript.TestScript, _ bool, _ []string) {
	tick := time.NewTicker(poll)
	defer tick.Stop()
	for end := time.Now().Add(patience); time.Now().Before(end); <-tick.C {
		resp, err := http.Get("http://" + ts.Getenv("PUBLIC") + "/readyz")
		if err != nil {
			continue
		}
		_ = resp.Body.Close()
		if resp.StatusCode == http.StatusOK {
			http.DefaultClient.CloseIdleConnections()
			return
		}
	}
	ts.Fatalf("the node does not become ready")
}

var exampleLine = regexp.MustCompile(`(?m)^ +(kith .+)$`)

// examples lists the examples of every command's help.
func examples(t *testing.T) []string {
	parser, err := newParser(&console{out: os.Stdout, err: os.Stderr})
	require.NoError(t, err)
	var all []string
	for _, leaf := range parser.Model.Leaves(true) {
		help := leaf.Target.Addr().Interface().(kong.HelpProvider).Help()
		found := exampleLine.FindAllStringSubmatch(help, -1)
		require.NotEmpty(t, found, "%s has no example", leaf.FullPath())
		for _, m := range found {
			require.True(t, strings.HasPrefix(m[1], leaf.FullPath()), m[1])
			all = append(all, m[1])
		}
	}
	return all
}

// TestExamplesAreRun looks for every example of every help text in the scripts;
// those of kith dev are run by TestDev, and kith move needs a server (move_test.go).
func TestExamplesAreRun(t *testing.T) {
	var scripts strings.Builder
	require.NoError(t, filepath.WalkDir("testdata", func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		text, err := os.ReadFile(path)
		scripts.Write(text)
		return err
	}))
	for _, example := range examples(t) {
		if strings.HasPrefix(example+" ", "kith dev ") || strings.HasPrefix(example, "kith move") {
			continue
		}
		re := regexp.MustCompile(`(?m)^(exec|enough) ` + regexp.QuoteMeta(example) + `( &\w+&)?$`)
		require.Regexp(t, re, scripts.String(), "no script runs this example")
	}
}

// TestDev runs the examples of kith dev, and what it prints to try.
func TestDev(t *testing.T) {
	servers.Integration(t)
	servers.Need(t, "curl")
	n := 0
	for _, example := range examples(t) {
		if !strings.HasPrefix(example+" ", "kith dev ") {
			continue
		}
		n++
		t.Run(example, func(t *testing.T) {
			tmp := t.TempDir()
			args := strings.Fields(example + " --tokens")
			cmd := exec.Command(args[0], args[1:]...)
			cmd.Env = append(os.Environ(), "TMPDIR="+tmp)
			said := &nodetest.Buffer{}
			cmd.Stderr = said
			out, err := cmd.StdoutPipe()
			require.NoError(t, err)
			require.NoError(t, cmd.Start())
			defer func() { _ = cmd.Process.Kill() }()
			script := tryLines(bufio.NewScanner(out))
			require.NotEmpty(t, script, "%s", said)

			answer, err := exec.Command("sh", "-ec", script).CombinedOutput()
			require.NoError(t, err, "%s", answer)
			require.Equal(t, 2, strings.Count(string(answer), `{"accepted":1,"refused":[]}`), "%s", answer)
			radius := 8047.0
			if strings.Contains(example, "radius_m 200") {
				radius = 200
			}
			if radius > 300 { // bob starts 275 m from alice
				look := regexp.MustCompile(`(?m)^curl.*/v1/nearby .*$`).FindString(script)
				require.Eventually(t, func() bool { // what was accepted is on its way
					answer, err = exec.Command("sh", "-ec", look).CombinedOutput()
					return err == nil && bytes.Contains(answer, []byte(`"user":"bob"`))
				}, patience, 10*poll, "%s", answer)
			} else {
				require.NotContains(t, string(answer), `"user":"bob"`)
			}

			require.NoError(t, cmd.Process.Signal(syscall.SIGINT))
			require.NoError(t, cmd.Wait(), "%s", said)
			left, err := os.ReadDir(tmp)
			require.NoError(t, err)
			require.Empty(t, left, "its data is gone")
		})
	}
	require.Positive(t, n)
}

// tryLines returns the commands that kith dev prints: from the first curl to the
// empty line after them.
func tryLines(in *bufio.Scanner) string {
	var script strings.Builder
	for in.Scan() {
		switch line := in.Text(); {
		case line == "" && script.Len() > 0:
			return script.String()
		case script.Len() > 0 || strings.HasPrefix(line, "curl"):
			script.WriteString(line + "\n")
		}
	}
	return script.String()
}

func TestDevKeepsToItself(t *testing.T) {
	servers.Integration(t)
	for _, args := range [][]string{
		{"dev", "--node.listen", "0.0.0.0:0"},
		{"dev", "--node.admin", ":0"},
		{"dev", "--store.url", "sqlite:here.db"},
		{"dev", "--node.data", t.TempDir()},
	} {
		var out, said strings.Builder
		require.Equal(t, exitUsage, run(args, &console{out: &out, err: &said, now: time.Now}))
		require.Contains(t, said.String(), "use kith serve")
		require.Empty(t, out.String())
	}
}
