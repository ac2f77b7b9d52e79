package cli

import (
	"cmp"
	"fmt"
	"runtime"
	"runtime/debug"
	"strings"
)

// release is the number of this tree. docs/upgrading.md lists those of past releases.
// Its major and minor number are also migration.Current.
const release = "0.13-dev"

// Build is what the linker has set; both fields may be empty.
type Build struct {
	Version string // replaces the release number, for example in a distribution's package
	Commit  string
}

func (c *console) versionName() string { return cmp.Or(c.build.Version, release) }

// stampedCommit returns the commit that go build has recorded, if any.
func stampedCommit() (commit string) {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return ""
	}
	changed := ""
	for _, s := range info.Settings {
		switch {
		case s.Key == "vcs.revision":
			commit = s.Value[:min(8, len(s.Value))]
		case s.Key == "vcs.modified" && s.Value == "true":
			changed = "-dirty"
		}
	}
	return commit + changed
}

type versionCommand struct{}

// Help shows examples.
func (versionCommand) Help() string { return "Examples:\n\n  kith version" }

// Run prints the version.
func (versionCommand) Run(c *console) error {
	details := fmt.Sprintf("%s %s/%s", runtime.Version(), runtime.GOOS, runtime.GOARCH)
	if commit := cmp.Or(c.build.Commit, stampedCommit()); commit != "" {
		details += ", commit " + commit
	}
	title := "kith " + c.versionName()
	if c.program.name != "" {
		title, details = strings.TrimSpace(c.program.name+" "+c.build.Version), "kith "+release+", "+details
	}
	_, err := fmt.Fprintf(c.out, "%s (%s)\n", title, details)
	return err
}
