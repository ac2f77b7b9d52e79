package main

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"

	"github.com/kith-nearby/kith/internal/testkit/servers"
)

// planFile is where the unit tier leaves its plan, relative to the module's root.
const planFile = "bin/integration-tests.json"

// plan lists the integration tier: the tests that servers.Integration skipped in the unit tier.
// Only running a test shows what it needs, so the plan holds until a Go file changes.
type plan struct {
	Sources string              // their digest
	Tests   map[string][]string // tests and subtests, by the folder of their package
}

// digest identifies the content of the Go files below root.
func digest(root string) (string, error) {
	sum := sha256.New()
	err := filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && slices.Contains(generated, d.Name()):
			return fs.SkipDir
		case filepath.Ext(path) == ".go":
			text, err := os.ReadFile(path)
			fmt.Fprintf(sum, "%s %x\n", path, sha256.Sum256(text))
			return err
		}
		return nil
	})
	return fmt.Sprintf("%x", sum.Sum(nil)), err
}

// generated are the folders that hold no sources.
var generated = []string{servers.NodeModules, ".git", "bin"}

func readPlan(file string) (p plan, err error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return p, err
	}
	return p, json.Unmarshal(text, &p)
}

func (p plan) write(file string) error {
	text, err := json.MarshalIndent(p, "", "\t")
	if err != nil {
		return err
	}
	return errors.Join(os.MkdirAll(filepath.Dir(file), 0o755), os.WriteFile(file, text, 0o644))
}

func (p plan) size() (n int) {
	for _, tests := range p.Tests {
		n += len(tests)
	}
	return n
}

// checkEnded returns an error for each test of the plan that did not run.
func (p plan) checkEnded(ended map[string][]string) (err error) {
	for _, dir := range slices.Sorted(maps.Keys(p.Tests)) {
		for _, test := range p.Tests[dir] {
			if !slices.Contains(ended[dir], test) {
				err = errors.Join(err, fmt.Errorf("%s %s did not run; its name must be the same in both tiers", dir, test))
			}
		}
	}
	return err
}

// pattern returns a value of -run that selects exactly these tests and subtests.
func pattern(tests []string) string {
	var whole, subtests []string
	for _, test := range tests {
		if quoted := regexp.QuoteMeta(test); strings.Contains(test, "/") {
			subtests = append(subtests, "^"+strings.ReplaceAll(quoted, "/", "$/^")+"$")
		} else {
			whole = append(whole, quoted)
		}
	}
	// The testing package compiles each alternative for each test, so whole tests share one.
	return strings.Join(append(subtests, "^("+strings.Join(whole, "|")+")$"), "|")
}

// execPlanned replaces this process with a test binary that runs its package's part of the plan.
// go test has one -run for all packages, in which tests of the same name would be confused.
func execPlanned(root string, command []string) error {
	p, err1 := readPlan(filepath.Join(root, planFile))
	here, err2 := filepath.Abs(".")
	dir, err3 := filepath.Rel(root, here)
	if err := errors.Join(err1, err2, err3); err != nil {
		return err
	}
	// Only the race detector needs cgo and its experiment. The programs that a test builds reuse the packages of kith.
	experiments := strings.TrimSuffix(os.Getenv("GOEXPERIMENT"), raceExperiment)
	if err := errors.Join(os.Setenv("CGO_ENABLED", "0"), os.Setenv("GOEXPERIMENT", experiments)); err != nil {
		return err
	}
	return syscall.Exec(command[0], append(command, "-test.run="+pattern(p.Tests[dir])), os.Environ())
}
