package main

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/bench/internal/trial"
	"github.com/kith-nearby/kith/internal/testkit/servers"
)

func TestMain(m *testing.M) {
	if _, isChild := trial.ChildArgs(); isChild {
		main()
		return
	}
	os.Exit(m.Run())
}

func tinyPlan(t *testing.T, only string, contenders ...contender) plan {
	jobs, err := selectJobs(only, string(tiny))
	require.NoError(t, err)
	return plan{jobs: jobs, contenders: contenders, rounds: 1, timeout: time.Minute, progress: io.Discard}
}

func needLinux(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("reads the CPU time of processes, on Linux")
	}
}

func TestKithGetsEveryResultRight(t *testing.T) {
	for _, w := range workloads {
		for _, c := range []contender{byDefault, sharded} {
			t.Run(w.name+"/"+string(c), func(t *testing.T) {
				ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
				defer cancel()
				j := w.at(tiny)
				result, err := j.runHere(ctx, c)
				require.NoError(t, err)
				require.Equal(t, j.result(j.n), result)
			})
		}
	}
}

func TestErlangGetsEveryResultRight(t *testing.T) {
	needLinux(t)
	servers.Need(t, "erl")
	var table strings.Builder
	require.NoError(t, tinyPlan(t, "", byDefault, erlang).compare(t.Context(), &table))
	require.Equal(t, 2+len(workloads)+2, strings.Count(table.String(), "\n"))

	p := tinyPlan(t, "counting", erlang)
	p.jobs[0].result = func(n int) int { return n + 1 }
	require.EqualError(t, p.compare(t.Context(), io.Discard), "counting 1000, erlang: the result is 1000 instead of 1001")
}

func TestCheckFindsWrongResultsAndHangs(t *testing.T) {
	needLinux(t)
	servers.Integration(t)
	p := tinyPlan(t, "counting", byDefault, sharded, erlang)
	var summary strings.Builder
	require.NoError(t, p.check(t.Context(), 2, &summary))
	require.Equal(t, "12 runs were right, and 0 failed\n", summary.String())

	p.jobs[0].result = func(n int) int { return n + 1 }
	require.ErrorContains(t, p.check(t.Context(), 2, io.Discard), "counting 1000, sharded, GOMAXPROCS=8, run 1: the result is 1000 instead of 1001")

	p = tinyPlan(t, "creation", byDefault)
	p.jobs[0].n, p.timeout = 0, 100*time.Millisecond // no actor answers the root
	require.ErrorContains(t, p.check(t.Context(), 1, io.Discard), "it did not end within 100ms")
}

func TestProfileNeedsOneWorkload(t *testing.T) {
	path := filepath.Join(t.TempDir(), "cpu.pprof")
	require.ErrorContains(t, tinyPlan(t, "", byDefault).profile(t.Context(), path), "needs one workload")
	require.NoFileExists(t, path)
	require.NoError(t, tinyPlan(t, "counting", byDefault).profile(t.Context(), path))
	profile, err := os.ReadFile(path)
	require.NoError(t, err)
	require.NotEmpty(t, profile)
}

func TestTableHasMediansAndRatios(t *testing.T) {
	rounds := func(cpu ...time.Duration) (all []trial.Cost) {
		for _, ms := range cpu {
			all = append(all, trial.Cost{CPU: ms * time.Millisecond, Wall: 5 * time.Millisecond})
		}
		return all
	}
	rows := []row{
		{job{workload{name: "a"}, 1}, map[contender][]trial.Cost{sharded: rounds(90, 10, 20), erlang: rounds(10, 10, 10)}},
		{job{workload{name: "b"}, 10}, map[contender][]trial.Cost{sharded: rounds(10), erlang: rounds(80)}},
	}
	var table strings.Builder
	require.NoError(t, writeTable(&table, rows, []contender{sharded, erlang}))
	require.Equal(t, `
| Workload       | n    | CPU ms, sharded | CPU ms, Erlang | CPU, sharded ÷ Erlang | Wall ms, sharded | Wall ms, Erlang | Wall, sharded ÷ Erlang |
| ---            | ---: | ---:            | ---:           | ---:                  | ---:             | ---:            | ---:                   |
| a              | 1    | 20.0            | 10.0           | 2.00                  | 5.0              | 5.0             | 1.00                   |
| b              | 10   | 10.0            | 80.0           | 0.12                  | 5.0              | 5.0             | 1.00                   |
| Geometric mean |      |                 |                | 0.50                  |                  |                 | 1.00                   |
| Worst          |      |                 |                | 2.00                  |                  |                 | 1.00                   |
`, "\n"+table.String())
}

func TestFlagsNameTheirChoices(t *testing.T) {
	_, err := selectJobs("nothing", "small")
	require.ErrorContains(t, err, "-only must match one of [pingpong ring")
	_, err = selectJobs("", "small,huge")
	require.ErrorContains(t, err, "-size takes one or more of [tiny small large]")
}
