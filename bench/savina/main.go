// Command savina runs workloads of the Savina suite (Imam and Sarkar, 2014) on Kith's runtime and
// on Erlang/OTP: make bench-savina. It needs Linux.
//
// Both sides are written from the paper's descriptions, with the same algorithms, messages and
// arithmetic, and without the busy loops that stand for work there. The first message of a Kith
// actor corresponds to the arguments of an Erlang process. Kith runs with default settings, and
// the workloads rely only on the order of messages between two actors.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/kith-nearby/kith/bench/internal/trial"
)

type contender string

const (
	byDefault contender = "default" // Kith's default placement
	sharded   contender = "sharded"
	erlang    contender = "erlang"
)

// plan is what the flags select.
type plan struct {
	jobs       []job
	contenders []contender
	rounds     int
	timeout    time.Duration // of one run
	progress   io.Writer
}

func main() {
	if err := command(); err != nil {
		fmt.Fprintln(os.Stderr, "savina:", err)
		os.Exit(1)
	}
}

func command() error {
	if args, isChild := trial.ChildArgs(); isChild {
		return child(args)
	}
	p := plan{progress: os.Stderr}
	flag.IntVar(&p.rounds, "rounds", 5, "runs of each workload; the median is reported")
	flag.DurationVar(&p.timeout, "timeout", time.Minute, "a run that takes longer counts as a hang")
	only := flag.String("only", "", "workloads to run, as a regular expression, for example -only 'ring|bank'")
	sizeList := flag.String("size", "small,large", "sizes to run, of tiny, small and large")
	contenderList := flag.String("contenders", "default,sharded,erlang", "contenders to run; the first two are Kith's placements")
	profileFile := flag.String("cpuprofile", "", "instead of comparing, write a CPU profile of all rounds of one workload, size and placement to this `file`")
	checks := flag.Int("check", 0, "instead of comparing, check the results of `N` runs on Kith with each GOMAXPROCS of 1, 2 and 8")
	flag.Parse()
	var jobsErr, contendersErr error
	p.jobs, jobsErr = selectJobs(*only, *sizeList)
	p.contenders, contendersErr = choose("-contenders", *contenderList, byDefault, sharded, erlang)
	if err := errors.Join(jobsErr, contendersErr); err != nil {
		return err
	}
	if p.rounds < 1 || *checks < 0 {
		return errors.New("-rounds and -check must be at least 1")
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	switch {
	case *checks > 0:
		return p.check(ctx, *checks, os.Stdout)
	case *profileFile != "":
		return p.profile(ctx, *profileFile)
	}
	if slices.Contains(p.contenders, erlang) {
		if err := trial.RequireErlang(ctx, os.Stderr); err != nil {
			return err
		}
	}
	return p.compare(ctx, os.Stdout)
}

func selectJobs(only, sizeList string) (jobs []job, _ error) {
	selected, err := regexp.Compile(only)
	if err != nil {
		return nil, fmt.Errorf("-only: %w", err)
	}
	sizes, err := choose("-size", sizeList, tiny, small, large)
	if err != nil {
		return nil, err
	}
	var names []string
	for _, w := range workloads {
		names = append(names, w.name)
		if selected.MatchString(w.name) {
			for _, s := range sizes {
				jobs = append(jobs, w.at(s))
			}
		}
	}
	if len(jobs) == 0 {
		return nil, fmt.Errorf("-only must match one of %v", names)
	}
	return jobs, nil
}

// choose returns the options that a list with commas names, in the order of the options.
func choose[T ~string](flagName, list string, options ...T) ([]T, error) {
	names := strings.Split(list, ",")
	for _, name := range names {
		if !slices.Contains(options, T(name)) {
			return nil, fmt.Errorf("%s takes one or more of %v, separated by commas", flagName, options)
		}
	}
	return slices.DeleteFunc(options, func(o T) bool { return !slices.Contains(names, string(o)) }), nil
}

// placements returns the contenders that are Kith.
func (p plan) placements() []contender {
	return slices.DeleteFunc(slices.Clone(p.contenders), func(c contender) bool { return c == erlang })
}
