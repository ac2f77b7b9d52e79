package cli

import (
	"flag"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/alecthomas/kong"
	"github.com/stretchr/testify/require"
)

var rewrite = flag.Bool("rewrite", false, "write docs/commands.md anew")

const commandsIntro = "# Commands\n\n" +
	"This page is generated from `kith COMMAND --help`, which adds notes and more examples. The exit code is 0 for success,\n" +
	"1 for a failure, and 2 for an invalid command line or configuration. [Common flags](#common-flags) are described at the end.\n" +
	"The commands `invite`, `user`, `device` and `export` call a running node with the first of `auth.api_keys`.\n"

// TestManual_DescribesEveryCommand compares docs/commands.md with the help texts.
func TestManual_DescribesEveryCommand(t *testing.T) {
	parser, err := newParser(&console{})
	require.NoError(t, err)
	page := commandsPage(parser.Model.Leaves(true))
	const file = "../../../docs/commands.md"
	if *rewrite {
		require.NoError(t, os.WriteFile(file, []byte(page), 0o644))
	}
	stored, err := os.ReadFile(file)
	require.NoError(t, err)
	require.Equal(t, page, string(stored), "run make golden")
}

// commandsPage omits the notes of the help texts, whose topics have pages of their own.
func commandsPage(leaves []*kong.Node) string {
	uses := map[string]int{}
	for _, command := range leaves {
		for _, f := range command.Flags {
			uses[flagLine(f)]++
		}
	}
	var page strings.Builder
	var common []string
	for _, command := range leaves {
		var usage, items strings.Builder
		for _, argument := range command.Positional {
			usage.WriteString(" " + argument.Summary())
			fmt.Fprintf(&items, "- `%s` %s\n", argument.Summary(), argument.Help)
		}
		for _, f := range command.Flags {
			switch line := flagLine(f); {
			case f.Hidden:
			case uses[line] == 1:
				items.WriteString(line)
			default:
				if !slices.Contains(common, line) {
					common = append(common, line)
				}
				if !strings.Contains(f.Name, ".") {
					usage.WriteString(" [--" + f.Name + "]")
				} else if !strings.Contains(usage.String(), keyFlags) {
					usage.WriteString(keyFlags)
				}
			}
		}
		text := command.Help
		if example := firstExample.FindStringSubmatch(command.Detail); example != nil && example[1] != command.FullPath() {
			text += " Example: `" + example[1] + "`"
		}
		if items.Len() > 0 {
			text += "\n\n" + strings.TrimSuffix(items.String(), "\n")
		}
		fmt.Fprintf(&page, "\n## %s\n\n    %[1]s%s\n\n%s\n", command.FullPath(), &usage, text)
	}
	return commandsIntro + page.String() + "\n## Common flags\n\n" + strings.Join(common, "")
}

var firstExample = regexp.MustCompile(`(?m)^  (kith .*?)(?: --config kith.yaml)?$`)

// keyFlags stands for the flags that are named after configuration keys.
const keyFlags = " [--SECTION.KEY]"

func flagLine(f *kong.Flag) string { return fmt.Sprintf("- `%s` %s\n", f.String(), f.Help) }

func TestHelp_GroupsEveryCommand(t *testing.T) {
	var out strings.Builder
	require.Equal(t, exitOK, run([]string{"--help"}, &console{out: &out}))
	require.Regexp(t, `\nGetting started\n  init `, out.String())
	require.NotContains(t, out.String(), "Commands:", "kong lists commands without a group there")
}

func TestVersion_IsTheNumberOfTheRelease(t *testing.T) {
	for want, build := range map[string]Build{
		`^kith 0\.\d+(-dev)? \(go\S+ \w+/\w+\)\n$`:        {},
		`^kith 1\.2 \(go\S+ \w+/\w+, commit 0123abc\)\n$`: {Version: "1.2", Commit: "0123abc"},
	} {
		var out strings.Builder
		require.Equal(t, exitOK, run([]string{"version"}, &console{out: &out, build: build}))
		require.Regexp(t, want, out.String())
	}
}
