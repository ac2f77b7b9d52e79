package main

import (
	"bytes"
	"errors"
	"slices"
	"strings"
)

// selection reads the output of go test to learn whether -run or -bench has selected anything.
// go test passes if they have not, so a renamed or moved test would silently leave its make target.
type selection struct {
	partial []byte // the line that has not ended yet

	passed     int // packages
	marked     int // passed packages whose summary says that no test matched
	warned     int // test binaries that said so themselves
	benchmarks int // lines with results
}

// Write takes output in pieces of any size.
func (s *selection) Write(p []byte) (int, error) {
	s.partial = append(s.partial, p...)
	for {
		line, rest, ended := bytes.Cut(s.partial, []byte("\n"))
		if !ended {
			return len(p), nil
		}
		s.count(string(line))
		s.partial = rest
	}
}

func (s *selection) count(line string) {
	switch {
	case strings.HasPrefix(line, "ok  \t"):
		s.passed++
		if strings.HasSuffix(line, "[no tests to run]") {
			s.marked++
		}
	case line == "testing: warning: no tests to run":
		s.warned++
	case strings.HasPrefix(line, "Benchmark") && strings.Contains(line, "\t"): // with -v, the name alone comes first
		s.benchmarks++
	}
}

// check returns an error if the arguments of a run that has passed select by name, and nothing ran.
func (s *selection) check(args []string) error {
	if hasFlag(args, "bench") {
		if s.benchmarks == 0 {
			return errors.New("no benchmark ran; check the pattern of -bench and the packages")
		}
		return nil
	}
	// Depending on its arguments, go test shows the mark, the warning or both.
	withoutTests := max(s.marked, s.warned)
	if hasFlag(args, "run") && s.passed == withoutTests {
		return errors.New("no test ran; check the pattern of -run and the packages")
	}
	return nil
}

func hasFlag(args []string, name string) bool {
	return slices.ContainsFunc(args, func(arg string) bool {
		flag, _, _ := strings.Cut(arg, "=")
		return flag == "-"+name || flag == "--"+name
	})
}
