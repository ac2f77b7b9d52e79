package servers

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// VersionsVariable holds the versions of all programs. Need reads it, so that go's test cache
// discards a result when a program is installed or upgraded. Its name does not begin with
// KITH_, because kith rejects unknown settings.
const VersionsVariable = "TESTRUN_VERSIONS"

// NodeModules stands for the npm packages where a missing program is named.
const NodeModules = "node_modules"

const skipFormat = "missing program %s: %v"

// SkipReason matches a line with which Need skips a test, and captures the program's name.
var SkipReason = regexp.MustCompile(`missing program (\S+): `)

// IntegrationReason is the message with which Integration skips a test.
const IntegrationReason = "runs in make test-integration"

// Integration puts the test into the tier of make test-integration, by skipping it under -short.
// The helpers that provide a program, a server, a process or nodes in real time call it.
func Integration(tb testing.TB) {
	tb.Helper()
	if testing.Short() {
		tb.Skip(IntegrationReason)
	}
}

// Need skips the test unless all these entries of Programs are usable. It returns the path of the first.
// After it, the test and its child processes can run node and npm by name.
func Need(tb testing.TB, names ...string) string {
	tb.Helper()
	Integration(tb)
	_ = os.Getenv(VersionsVariable)
	var reasons []string
	for _, name := range names {
		p := program(name)
		if p.Debian == "" && p.Conda == nil && p.Go == "" {
			tb.Fatalf("add %s to servers.Programs", name)
		}
		if err := p.putInPath(); err != nil {
			tb.Fatalf("put %s in PATH: %v", name, err)
		}
		if _, _, err := p.Locate(); err != nil {
			reasons = append(reasons, fmt.Sprintf(skipFormat+"; %s", name, err, p.Remedy(err)))
		}
	}
	if reasons != nil {
		tb.Skip(strings.Join(reasons, "\n"))
	}
	return Find(names[0])
}

// NeedNodeModules skips the test unless Node.js, npm and the packages of dir are installed.
func NeedNodeModules(tb testing.TB, dir string) {
	tb.Helper()
	Need(tb, "node", "npm")
	if !HasNodeModules(dir) {
		tb.Skipf(skipFormat, NodeModules, "not installed or out of date; run make test-integration, or npm ci")
	}
}

// HasNodeModules reports whether npm has completed an installation in dir since its lock file changed.
func HasNodeModules(dir string) bool {
	lock, err1 := os.Stat(filepath.Join(dir, "package-lock.json"))
	installed, err2 := os.Stat(filepath.Join(dir, NodeModules, ".package-lock.json"))
	return err1 == nil && err2 == nil && !installed.ModTime().Before(lock.ModTime())
}
