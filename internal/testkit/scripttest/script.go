// Package scripttest runs the scripts of a Core's tests: messages in, effects out.
package scripttest

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/protocol"
)

// Run runs each scenario script in testdata/*.txt as a subtest. A script has one
// command per line, followed by its expected output, indented by a tab. Lines that begin
// with # are comments.
//
// begin is called once per script and returns the function that executes a command. With
// rewrite, the scripts are updated with the actual output instead of compared with it.
func Run(t *testing.T, rewrite bool, begin func(t *testing.T) func(line string) (output string)) {
	files, err := filepath.Glob("testdata/*.txt")
	require.NoError(t, err)
	require.NotEmpty(t, files)
	for _, file := range files {
		t.Run(strings.TrimSuffix(filepath.Base(file), ".txt"), func(t *testing.T) {
			text, err := os.ReadFile(file)
			require.NoError(t, err)
			got := runScript(string(text), begin(t))
			if rewrite {
				require.NoError(t, os.WriteFile(file, []byte(got), 0o644))
				return
			}
			require.Equal(t, string(text), got, "run with -rewrite if the new output is right")
		})
	}
}

// runScript returns the script with the actual output.
func runScript(text string, execute func(line string) string) string {
	var result strings.Builder
	for line := range strings.SplitSeq(text, "\n") {
		if strings.HasPrefix(line, "\t") {
			continue
		}
		result.WriteString(line + "\n")
		if line == "" || strings.HasPrefix(line, "#") {
			continue
		}
		for output := range strings.Lines(execute(line)) {
			result.WriteString("\t" + strings.TrimSuffix(output, "\n") + "\n")
		}
	}
	return strings.Trim(result.String(), "\n") + "\n"
}

// Command is a script line of the form "[+duration] verb key=value…".
type Command struct {
	After time.Duration // how much time passes before it
	Verb  string
	Args  map[string]string

	t *testing.T
}

// ParseCommand splits a script line. It fails the test if the line is malformed.
func ParseCommand(t *testing.T, line string) Command {
	c, words := Command{Args: map[string]string{}, t: t}, strings.Fields(line)
	if strings.HasPrefix(line, "+") {
		var err error
		c.After, err = time.ParseDuration(words[0])
		require.NoError(t, err, line)
		words = words[1:]
	}
	require.NotEmpty(t, words, "no verb in %q", line)
	c.Verb = words[0]
	for _, word := range words[1:] {
		key, value, _ := strings.Cut(word, "=")
		c.Args[key] = value
	}
	return c
}

// Numbers returns an argument that is a comma-separated list of numbers.
func (c Command) Numbers(key string) (all []uint64) {
	for word := range strings.FieldsFuncSeq(c.Args[key], func(r rune) bool { return r == ',' }) {
		n, err := strconv.ParseUint(word, 10, 64)
		require.NoError(c.t, err, "%s of %s", key, c.Verb)
		all = append(all, n)
	}
	return all
}

// Number returns a numeric argument, or 0 if it is absent.
func (c Command) Number(key string) uint64 {
	if all := c.Numbers(key); len(all) > 0 {
		return all[0]
	}
	return 0
}

// Step delivers m to a Core and returns its effects, one per line.
func Step(core actors.Core, now time.Time, m actors.Message) string {
	var out actors.Outbox
	core.Step(now, m, &out)
	return protocol.Text(&out)
}
