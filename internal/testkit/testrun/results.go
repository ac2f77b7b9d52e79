package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/kith-nearby/kith/internal/testkit/servers"
)

// results collects what the runs of go test report. Tests are listed by the folder of their package.
type results struct {
	missing   missing
	timings   timings
	selection selection
	ended     map[string][]string // passed, failed or skipped
	deferred  map[string][]string // skipped by servers.Integration
}

func newResults() *results {
	t := timings{wall: map[string]float64{}, cpu: map[string]float64{}, tests: map[string]float64{}}
	return &results{missing: missing{}, timings: t, ended: map[string][]string{}, deferred: map[string][]string{}}
}

// read adds a `go test -json` log, which includes cached results. With ci it returns an error for each
// skipped test, except fuzz seeds, subprocesses of other tests, and tests of another make target.
func (r *results) read(events string, ci bool) error {
	file, err := os.Open(events)
	if err != nil {
		return err
	}
	defer file.Close()
	output := map[string][]string{} // of the running tests
	for in := json.NewDecoder(file); in.More(); {
		var e struct {
			Action, Package, Test, Output string
			Elapsed                       float64
		}
		if err := in.Decode(&e); err != nil {
			return fmt.Errorf("read %s: %w", events, err)
		}
		_, _ = r.selection.Write([]byte(e.Output)) // it cannot fail
		dir := strings.TrimPrefix(e.Package, module)
		switch test := dir + " " + e.Test; {
		case e.Test == "" && (e.Action == "pass" || e.Action == "fail"):
			r.timings.wall[dir] += e.Elapsed
		case e.Test == "":
		case e.Action == "output":
			output[test] = append(output[test], e.Output)
		case e.Action == "skip":
			reason := strings.Join(output[test], "")
			if strings.Contains(reason, servers.IntegrationReason) {
				r.deferred[dir] = append(r.deferred[dir], e.Test)
			}
			r.missing.count(test, output[test])
			exempt := strings.Contains(reason, "runs as a child of Test") || strings.Contains(reason, "runs in make ")
			if ci && !exempt && !strings.HasPrefix(e.Test, "Fuzz") {
				err = errors.Join(err, fmt.Errorf("%s was skipped, which is a failure in CI", test))
			}
			fallthrough
		case e.Action == "pass" || e.Action == "fail":
			r.ended[dir] = append(r.ended[dir], e.Test)
			r.timings.tests[test] += e.Elapsed
			delete(output, test)
		}
	}
	return err
}
