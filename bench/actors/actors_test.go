package main

import (
	"io"
	"os"
	"runtime"
	"slices"
	"strings"
	"testing"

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

func TestEveryContenderGetsTheSumsRight(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("runs erl, on Linux")
	}
	servers.Need(t, "erl")
	// Not between processes: another test could take a port before the child does.
	small := slices.DeleteFunc(slices.Clone(workloads), workload.betweenProcesses)
	for i := range small {
		small[i].n = 1000
	}
	var table strings.Builder
	require.NoError(t, compare(t.Context(), small, 1, &table, io.Discard))
	require.Equal(t, 2+len(small), strings.Count(table.String(), "\n"))

	small[0].sum = func(n int) int { return triangle(n) + 1 }
	require.ErrorContains(t, compare(t.Context(), small[:1], 1, io.Discard, io.Discard), "the sum is 500500 instead of 500501")
}
