package main

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/url"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/servers"
)

func TestPrepare_MissingProgramsFailOnlyInCI(t *testing.T) {
	t.Setenv("PATH", "") // nothing is installed, and nothing can be
	var out strings.Builder
	_, err := prepare(t.Context(), io.Discard, options{ci: true}, missing{})
	require.ErrorContains(t, err, "redis-server")
	m := missing{}
	_, err = prepare(t.Context(), io.Discard, options{race: true}, m)
	require.NoError(t, err)
	m.print(&out)
	require.Regexp(t, `\n  gcc +no race detector +not installed; sudo apt-get install gcc`, out.String())
	require.Regexp(t, `\n  node +0 tests skipped +not installed; sudo apt-get install nodejs\n`, out.String())
}

func TestRuns_LongestFirstAndSequentialApart(t *testing.T) {
	t.Chdir("../../..")
	runs, err := options{race: true, all: true, args: []string{"-short"}}.runs(t.Context())
	require.NoError(t, err)
	require.NotContains(t, runs[0], "-race")
	require.Contains(t, runs[0], module+"actors/user")
	require.Subset(t, runs[1], []string{"-race", "-short", module + "node"})
	require.NotContains(t, runs[1], module+"actors/user")
	require.Less(t, slices.Index(runs[1], module+"node"), slices.Index(runs[1], module+"account"))
	require.Subset(t, runs[2], []string{"-race", "-short", module + "web", module + "store/postgres"})

	list, err := exec.CommandContext(t.Context(), "go", "list", "./...").Output()
	require.NoError(t, err)
	tested := slices.DeleteFunc(slices.Concat(runs...), func(arg string) bool { return !strings.HasPrefix(arg+"/", module) })
	require.ElementsMatch(t, strings.Fields(string(list)), tested, "each package runs once")
}

func TestStartAll_StartsAndStopsServersThatAreNotGiven(t *testing.T) {
	servers.Shared(t, servers.RedisVariable)
	servers.Need(t, "redis-server")
	t.Setenv(servers.RedisVariable, "")
	t.Setenv(servers.S3Variable, "given")
	t.Setenv(servers.PostgresVariable, "given")
	env, stop, err := startAll(t.Context(), io.Discard, t.TempDir(), options{})
	defer stop()
	require.NoError(t, err)
	require.Len(t, env, 1)
	u, err := url.Parse(strings.TrimPrefix(env[0], servers.RedisVariable+"="))
	require.NoError(t, err)
	conn, err := net.Dial("tcp", u.Host)
	require.NoError(t, err)
	require.NoError(t, conn.Close())
	stop()
	_, err = net.Dial("tcp", u.Host)
	require.ErrorIs(t, err, syscall.ECONNREFUSED)
}

func TestGoTest(t *testing.T) {
	if testing.Short() {
		t.Skip("runs go test")
	}
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	dir, m := t.TempDir(), missing{}
	sample := func(tests string, ci bool) error {
		return goTest(ctx, io.Discard, dir, []string{"-vet=off", "-run", tests, "./testdata"}, []string{"PID_FILE=" + dir + "/pid"}, ci, m)
	}
	require.NoError(t, sample("Pass|Long", true))
	require.NoError(t, sample("Skip", false))
	require.ErrorContains(t, sample("Skip", true), "TestSkip was skipped")
	require.Empty(t, m)

	require.NoError(t, sample("NeedsNode", false))
	require.ErrorContains(t, sample("Fail|NeedsBoth", false), "tests failed")
	require.Len(t, m["node"].skipped, 2, "counts add up, also after a failure")
	require.Len(t, m["curl"].skipped, 1)
	m = missing{}
	require.NoError(t, sample("NeedsNode", false))
	require.Len(t, m["node"].skipped, 1, "a cached result counts")

	result, pid := make(chan error, 1), 0
	go func() { result <- sample("Hang", false) }()
	require.Eventually(t, func() bool {
		text, _ := os.ReadFile(dir + "/pid")
		pid, _ = strconv.Atoi(string(text))
		return pid > 0
	}, 3*time.Minute, 20*time.Millisecond)
	interrupt()
	require.ErrorContains(t, <-result, "interrupted")
	require.Eventually(t, func() bool { return ended(pid) }, time.Minute, 20*time.Millisecond)
}

// ended reports whether a process has ended, also if nobody has asked how: the
// first process of a container may be one that never does.
func ended(pid int) bool {
	stat, _ := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	return syscall.Kill(pid, 0) != nil || strings.Contains(string(stat), ") Z ")
}
