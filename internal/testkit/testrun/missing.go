package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/kith-nearby/kith/internal/testkit/servers"
)

// compiler names the C compiler among the missing programs.
const compiler = "gcc"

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

// count adds the tests that servers.Need skipped in a `go test -json` log, which includes cached
// results. With ci it returns an error for each skipped test, except fuzz seeds,
// subprocesses of other tests, and tests that belong to another make target.
func (m missing) count(events string, ci bool) error {
	file, err := os.Open(events)
	if err != nil {
		return err
	}
	defer file.Close()
	exempt, reasons := map[string]bool{}, map[string][]string{}
	for in := json.NewDecoder(file); in.More(); {
		var e struct{ Action, Package, Test, Output string }
		if err := in.Decode(&e); err != nil {
			return fmt.Errorf("read %s: %w", events, err)
		}
		switch test := e.Package + " " + e.Test; {
		case e.Test == "":
		case strings.Contains(e.Output, "runs as a child of Test") || strings.Contains(e.Output, "runs in make "):
			exempt[test] = true
		case servers.SkipReason.MatchString(e.Output):
			reasons[test] = append(reasons[test], e.Output)
		case e.Action == "skip":
			for _, reason := range reasons[test] {
				match := servers.SkipReason.FindStringSubmatch(reason)
				_, advice, _ := strings.Cut(reason, match[0])
				m.add(match[1], strings.TrimSpace(advice))
				m[match[1]].skipped[test] = true
			}
			if ci && !exempt[test] && !strings.HasPrefix(e.Test, "Fuzz") {
				err = errors.Join(err, fmt.Errorf("%s was skipped, which is a failure in CI", test))
			}
		}
	}
	return err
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
		if name == compiler {
			effect = "no race detector"
		} else if len(m[name].skipped) == 1 {
			effect = "1 test skipped"
		}
		fmt.Fprintf(table, "  %s\t%s\t%s\n", name, effect, m[name].advice)
	}
	_ = table.Flush()
}
