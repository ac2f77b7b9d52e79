package e2e

import (
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/port"
	"github.com/kith-nearby/kith/node/nodetest"
)

// terminal is a bash session in which a test follows a page of the manual, on other ports.
type terminal struct {
	t     *testing.T
	dir   string
	ports *strings.Replacer
	in    io.Writer
	out   *nodetest.Buffer
	typed int
}

func openTerminal(t *testing.T, env ...string) *terminal {
	spare := func() string {
		address, err := port.Spare()
		require.NoError(t, err)
		return address
	}
	term := &terminal{t: t, dir: t.TempDir(), out: &nodetest.Buffer{}}
	term.ports = strings.NewReplacer("127.0.0.1:8080", spare(), "8070", port.Of(spare()))
	bash := exec.Command("bash", "-e")
	bash.Dir, bash.Stdout, bash.Stderr = term.dir, term.out, term.out
	bash.Env = slices.Concat(environment(), env, []string{"KITH_NODE_ADMIN=" + spare(), "PATH=" + filepath.Dir(kith) + ":" + os.Getenv("PATH")})
	bash.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // the group includes its background jobs
	var err error
	term.in, err = bash.StdinPipe()
	require.NoError(t, err)
	require.NoError(t, bash.Start())
	t.Cleanup(func() {
		_ = syscall.Kill(-bash.Process.Pid, syscall.SIGKILL)
		_ = bash.Wait()
		if t.Failed() {
			t.Logf("the terminal shows:\n%s", term.out)
		}
	})
	return term
}

// run enters commands, waits for the prompt, and returns the output since then.
func (term *terminal) run(commands string) string {
	term.t.Helper()
	term.typed++
	before, done := len(term.out.String()), fmt.Sprintf("[done %d]", term.typed)
	_, err := fmt.Fprintf(term.in, "%s\necho; echo '%s'\n", term.ports.Replace(commands), done)
	require.NoError(term.t, err)
	term.await(done)
	return term.out.String()[before:]
}

func (term *terminal) await(text string) {
	term.t.Helper()
	term.until(text, func() bool { return strings.Contains(term.out.String(), text) })
}

// until polls on the test's goroutine, because done may run commands.
func (term *terminal) until(what string, done func() bool) {
	term.t.Helper()
	for end := time.Now().Add(patience); !done(); wait(50 * time.Millisecond) {
		require.True(term.t, time.Now().Before(end), "still waiting for %s", what)
	}
}

// shows reports whether output has each line of a documented output. Those lines are JSON,
// optionally after "> " or "< ", and "…" stands for omitted members.
func shows(t *testing.T, output, documented string) bool {
	for line := range strings.Lines(strings.ReplaceAll(documented, ",…", "")) {
		prefix, want, _ := strings.Cut(line, "{")
		var part any
		require.NoError(t, json.Unmarshal([]byte("{"+want), &part), line)
		found := slices.ContainsFunc(strings.Split(output, "\n"), func(printed string) bool {
			var whole any
			text, ok := strings.CutPrefix(printed, prefix)
			return ok && json.Unmarshal([]byte(text), &whole) == nil && includes(whole, part)
		})
		if !found {
			return false
		}
	}
	return true
}

// varying lists the members whose values depend on the time, on chance or on the order of two clients.
var varying = []string{"now", "ts", "seq", "id", "v", "full"}

func includes(whole, part any) bool {
	switch part := part.(type) {
	case map[string]any:
		members, _ := whole.(map[string]any)
		for name, want := range part {
			if got, ok := members[name]; !ok || !slices.Contains(varying, name) && !includes(got, want) {
				return false
			}
		}
		return true
	case []any:
		items, _ := whole.([]any)
		for _, want := range part {
			if !slices.ContainsFunc(items, func(got any) bool { return includes(got, want) }) {
				return false
			}
		}
		return len(part) > 0 || len(items) == 0
	}
	return whole == part
}
