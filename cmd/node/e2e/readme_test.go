package e2e

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/port"
	"github.com/kith-nearby/kith/internal/testkit/servers"
	"github.com/kith-nearby/kith/node/nodetest"
)

const examples = "../../../examples"

// shellBlocks returns the sh blocks of a Markdown file.
func shellBlocks(t *testing.T, file string) []string { return codeBlocks(t, file, "sh") }

func codeBlocks(t *testing.T, file, language string) (blocks []string) {
	text, err := os.ReadFile(file)
	require.NoError(t, err)
	for _, m := range regexp.MustCompile("(?s)```"+language+"\n(.*?)```").FindAllStringSubmatch(string(text), -1) {
		blocks = append(blocks, m[1])
	}
	return blocks
}

// shell runs a script and returns what it wrote.
func shell(t *testing.T, dir, script string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "sh", "-ec", script)
	cmd.Dir, cmd.Env = dir, environment()
	out, err := cmd.CombinedOutput()
	require.NoError(t, err, "%s\n%s", script, out)
	return string(out)
}

// background runs a script that ends in "node … &" until the test ends. It returns a
// function that waits for a text in the output.
func background(t *testing.T, dir, script string, env ...string) (await func(text string)) {
	script = strings.Replace(strings.TrimSuffix(script, "&\n"), "\nnode ", "\nexec node ", 1)
	out := &nodetest.Buffer{}
	cmd := exec.CommandContext(t.Context(), "sh", "-ec", script)
	cmd.Dir, cmd.Env, cmd.Stdout, cmd.Stderr = dir, append(environment(), env...), out, out
	cmd.WaitDelay = prompt // a child of the killed shell may keep the output open
	require.NoError(t, cmd.Start())
	t.Cleanup(func() { _ = cmd.Wait() })
	return func(text string) {
		t.Helper()
		found := func() bool { return strings.Contains(out.String(), text) }
		require.Eventually(t, found, time.Minute, 50*time.Millisecond, "no %s in:\n%s", text, out)
	}
}

// serveAsInReadme follows "Run a server" in a directory that resembles a checkout.
func serveAsInReadme(t *testing.T) *server {
	s := prepare(t)
	require.NoError(t, os.Remove(s.file()))
	require.NoError(t, os.Mkdir(filepath.Join(s.dir, "bin"), 0o700))
	require.NoError(t, os.Symlink(kith, filepath.Join(s.dir, "bin", "kith")))
	require.NoError(t, os.Mkdir(filepath.Join(s.dir, "examples"), 0o700))
	for _, name := range []string{"friends.mjs", "near.mjs"} {
		text, err := os.ReadFile(filepath.Join(examples, name)) // reading tells the test cache
		require.NoError(t, err)
		require.NoError(t, os.WriteFile(filepath.Join(s.dir, "examples", name), text, 0o600))
	}
	const build, start = "make build\n", "bin/kith serve\n"
	blocks := shellBlocks(t, examples+"/../README.md")
	i := slices.IndexFunc(blocks, func(block string) bool { return strings.HasSuffix(block, start) })
	require.NotEqual(t, -1, i, "README.md does not start a server")
	shell(t, s.dir, strings.NewReplacer(build, "", start, "").Replace(blocks[i]))
	s.start()
	return s
}

// TestE8_ReadmeAndExamplesWorkInOrder runs the documented commands on other ports.
func TestE8_ReadmeAndExamplesWorkInOrder(t *testing.T) {
	servers.Need(t, "curl", "node", "openssl")
	s := serveAsInReadme(t)
	receiver, err := port.Spare()
	require.NoError(t, err)
	ports := strings.NewReplacer("127.0.0.1:8080", strings.TrimPrefix(s.http, "http://"), "127.0.0.1:8070", receiver)
	blocks := shellBlocks(t, examples+"/README.md")
	require.Len(t, blocks, 7)
	next := 0
	step := func() string { // the first block defines what the others use
		next++
		return ports.Replace(blocks[0] + blocks[next])
	}

	require.Equal(t, 2, strings.Count(shell(t, s.dir, step()), `{"accepted":1,"refused":[]}`))
	nearby := step()
	require.Eventually(t, func() bool {
		return strings.Contains(shell(t, s.dir, nearby), `"distance_m":593.7`)
	}, time.Minute, 50*time.Millisecond)

	client := background(t, s.dir, step())
	client(`"distance_m":593.7`)
	shell(t, s.dir, step())
	client(`{"user":"bob","reason":"away"}`)

	pushed := &nodetest.Buffer{}
	phone := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(pushed, r.Body)
	}))
	defer phone.Close()
	_, number, _ := strings.Cut(receiver, ":")
	backend := background(t, s.dir, step(), "PORT="+number, "PUSH="+phone.URL)
	backend("listening")
	s.signal(syscall.SIGINT)
	require.Zero(t, s.exit(time.Minute))
	s.start()
	require.Empty(t, pushed.String(), "Bob is still away")
	shell(t, s.dir, step())
	backend("bob is near")

	forged := request(t, "POST", "http://"+receiver, http.Header{"Webhook-Signature": {"v1,AAAA ü"}}, `{"type":"friend.near"}`)
	require.Equal(t, http.StatusUnauthorized, forged.status)
	require.Equal(t, "bob is near", pushed.String())
}

func TestE8_ExamplesPassESLintAndTypeCheck(t *testing.T) {
	servers.NeedNodeModules(t, examples)
	_, err := os.ReadDir(examples) // makes the test cache depend on the files
	require.NoError(t, err)
	shell(t, examples, "npm run lint")
}
