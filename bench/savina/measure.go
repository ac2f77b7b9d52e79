package main

import (
	"context"
	"embed"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime/pprof"
	"slices"
	"strconv"

	"github.com/kith-nearby/kith/bench/internal/trial"
)

//go:embed *.erl
var erlangSources embed.FS

// launcher returns the command of a child.
type launcher func(context.Context) *exec.Cmd

func (j job) onKith(c contender, environment ...string) launcher {
	return func(ctx context.Context) *exec.Cmd {
		cmd := trial.Self(ctx, string(c), j.name, strconv.Itoa(j.n))
		cmd.Env = append(os.Environ(), environment...)
		return cmd
	}
}

func (j job) onErlang(dir string) launcher {
	return func(ctx context.Context) *exec.Cmd {
		return trial.Erlang(ctx, dir, "-run", "savina", "main", j.name, strconv.Itoa(j.n))
	}
}

// measure runs a job in a fresh process, and verifies its result.
func (p plan) measure(ctx context.Context, j job, launch launcher) (_ trial.Cost, err error) {
	ctx, cancel := context.WithTimeoutCause(ctx, p.timeout, fmt.Errorf("it did not end within %v", p.timeout))
	defer cancel()
	defer func() {
		if killed := err != nil && ctx.Err() != nil; killed {
			err = context.Cause(ctx)
		}
	}()
	process, err := trial.Start(launch(ctx))
	if err != nil {
		return trial.Cost{}, err
	}
	defer process.Kill()
	var result int
	cost, err := trial.Run([]*trial.Process{process}, &result)
	if err != nil {
		return trial.Cost{}, err
	}
	return cost, errors.Join(process.Finish(), j.verify(result))
}

// compare writes a Markdown table. Within a round the contenders take turns.
func (p plan) compare(ctx context.Context, out io.Writer) error {
	dir, err := os.MkdirTemp("", "kith-savina-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	if slices.Contains(p.contenders, erlang) {
		if err := trial.CompileErlang(ctx, dir, erlangSources); err != nil {
			return err
		}
	}
	var rows []row
	for i, j := range p.jobs {
		r := row{j, map[contender][]trial.Cost{}}
		for round := range p.rounds {
			fmt.Fprintf(p.progress, "[%d/%d] %v, round %d of %d\n", i+1, len(p.jobs), j, round+1, p.rounds)
			for _, c := range p.contenders {
				launch := j.onKith(c)
				if c == erlang {
					launch = j.onErlang(dir)
				}
				cost, err := p.measure(ctx, j, launch)
				if err != nil {
					return fmt.Errorf("%v, %s: %w", j, c, err)
				}
				r.costs[c] = append(r.costs[c], cost)
			}
		}
		rows = append(rows, r)
	}
	return writeTable(out, rows, p.contenders)
}

// check runs each job on Kith many times. After a failure, it continues with the next setting.
func (p plan) check(ctx context.Context, runs int, out io.Writer) error {
	if len(p.placements()) == 0 {
		return errors.New("-check needs the contender default or sharded")
	}
	var failures []error
	right := 0
	for i, j := range p.jobs {
		for _, c := range p.placements() {
			for _, setting := range []string{"GOMAXPROCS=1", "GOMAXPROCS=2", "GOMAXPROCS=8"} {
				fmt.Fprintf(p.progress, "[%d/%d] %v, %s, %s\n", i+1, len(p.jobs), j, c, setting)
				for run := range runs {
					_, err := p.measure(ctx, j, j.onKith(c, setting))
					if err != nil {
						fmt.Fprintln(p.progress, "failed:", err)
						failures = append(failures, fmt.Errorf("%v, %s, %s, run %d: %w", j, c, setting, run+1, err))
						break
					}
					right++
				}
				if ctx.Err() != nil {
					return errors.Join(failures...)
				}
			}
		}
	}
	fmt.Fprintf(out, "%d runs were right, and %d failed\n", right, len(failures))
	return errors.Join(failures...)
}

// profile runs all rounds in this process, each on a new host.
func (p plan) profile(ctx context.Context, path string) (err error) {
	if len(p.jobs) != 1 || len(p.placements()) != 1 {
		return errors.New("-cpuprofile needs one workload, size and placement, for example -only bank -size large -contenders default")
	}
	file, err := os.Create(path)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, file.Close()) }()
	if err := pprof.StartCPUProfile(file); err != nil {
		return err
	}
	defer pprof.StopCPUProfile()
	j, result := p.jobs[0], 0
	for round := range p.rounds {
		fmt.Fprintf(p.progress, "%v, round %d of %d\n", j, round+1, p.rounds)
		ctx, cancel := context.WithTimeout(ctx, p.timeout)
		result, err = j.runHere(ctx, p.placements()[0])
		cancel()
		if err != nil {
			return err
		}
	}
	pprof.StopCPUProfile() // the verification is not part of the workload
	return j.verify(result)
}
