package main

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/kith-nearby/kith/internal/testkit/servers"
)

// missing collects the programs that a run lacked, by name.
type missing map[string]*missingProgram

type missingProgram struct {
	advice  string          // what is wrong, and what to do
	skipped map[string]bool // by package and test
}

func (m missing) add(name, advice string) {
	if m[name] == nil {
		m[name] = &missingProgram{advice: advice, skipped: map[string]bool{}}
	}
}

// count adds a skipped test to each program that servers.Need names in its output.
func (m missing) count(test string, output []string) {
	for _, line := range output {
		if match := servers.SkipReason.FindStringSubmatch(line); match != nil {
			_, advice, _ := strings.Cut(line, match[0])
			m.add(match[1], strings.TrimSpace(advice))
			m[match[1]].skipped[test] = true
		}
	}
}

// print writes one line for each program.
func (m missing) print(out io.Writer) {
	if len(m) == 0 {
		return
	}
	fmt.Fprintln(out, "\nMissing programs (a test stops at the first that it needs, so later ones may show 0):")
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	for _, name := range slices.Sorted(maps.Keys(m)) {
		effect := fmt.Sprintf("%d tests skipped", len(m[name].skipped))
		if len(m[name].skipped) == 1 {
			effect = "1 test skipped"
		}
		fmt.Fprintf(table, "  %s\t%s\t%s\n", name, effect, m[name].advice)
	}
	_ = table.Flush()
}
