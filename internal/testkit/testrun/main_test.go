package main

import (
	"context"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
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
	t.Setenv("HOME", t.TempDir())
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	var out strings.Builder
	_, err := prepare(t.Context(), io.Discard, options{ci: true}, missing{})
	require.ErrorContains(t, err, "redis-server")
	m := missing{}
	_, err = prepare(t.Context(), io.Discard, options{}, m)
	require.NoError(t, err)
	m.print(&out)
	require.Regexp(t, `\n  curl +0 tests skipped +not installed; sudo apt-get install curl\n`, out.String())
	require.Regexp(t, `\n  node +0 tests skipped +not installed; install micromamba, .* nodejs=26\n`, out.String())
}

func TestStages_LongestFirstAndSequentialApart(t *testing.T) {
	packages := []string{"internal/account", "actors/user", "node/scenarios", "sdk/scenarios", "internal/store/postgres", "web"}
	in := func(dirs ...string) []string {
		for i := range dirs {
			dirs[i] = module + dirs[i]
		}
		return append([]string{"-skip", soakTests}, dirs...)
	}
	require.Equal(t, []stage{
		{in("actors/user")},
		{slices.Concat(raceFlags, []string{"-p", "2"}, in("node/scenarios", "internal/account"))},
		{slices.Concat(raceFlags, in("sdk/scenarios"))},
		{in("web"), slices.Concat(raceFlags, []string{"-p", "2"}, in("internal/store/postgres"))},
	}, options{tier: integration, race: true}.stages(packages))
	require.Equal(t, []stage{{in("web")}, {slices.Concat(raceFlags, in("internal/account"))}}, options{tier: unit, race: true}.stages([]string{"web", "internal/account"}))
	require.Equal(t, []stage{{in("node/scenarios", "web", "internal/store/postgres", "actors/user", "internal/account", "sdk/scenarios")}}, options{tier: unit}.stages(packages))
	for _, dir := range slices.Concat(early, longest, sequential) {
		require.DirExists(t, "../../../"+dir)
	}
}

func TestStages_SkipUnderTheRaceDetectorOnlyWhatRunsWithoutIt(t *testing.T) {
	patterns := maps.Clone(sequentialTests)
	patterns[sampledPackage] += "|" + sampledTests()
	for dir, tests := range patterns {
		want := []stage{{{"-run", tests, "-skip", soakTests, module + dir}}}
		if dir == sampledPackage {
			want = append(want, stage{slices.Concat(raceFlags, []string{"-run", pattern(samples()), "-skip", soakTests, module + dir})})
		}
		want = append(want, stage{slices.Concat(raceFlags, []string{"-skip", soakTests + "|" + tests, module + dir})})
		require.Equal(t, want, options{tier: unit, race: true}.stages([]string{dir}))
	}
	declared := testsByFolder(t)
	for dir, tests := range patterns {
		selects := regexp.MustCompile(tests).MatchString
		for other, names := range declared {
			i := slices.IndexFunc(names, selects)
			if other != dir && i >= 0 {
				t.Errorf("%s: CI would skip %s, because of a test in %s", other, names[i], dir)
			}
		}
	}
}

// testsByFolder returns the names of the module's test functions.
func testsByFolder(t *testing.T) map[string][]string {
	declaration, tests := regexp.MustCompile(`\nfunc (Test\w+)`), map[string][]string{}
	require.NoError(t, fs.WalkDir(os.DirFS("../../.."), ".", func(name string, d fs.DirEntry, err error) error {
		if err == nil && slices.Contains(generated, d.Name()) && d.IsDir() {
			return fs.SkipDir
		}
		if err == nil && strings.HasSuffix(name, "_test.go") {
			text, err := os.ReadFile("../../../" + name)
			require.NoError(t, err)
			for _, m := range declaration.FindAllStringSubmatch(string(text), -1) {
				tests[filepath.Dir(name)] = append(tests[filepath.Dir(name)], m[1])
			}
		}
		return err
	}))
	return tests
}

func TestSamples_ExistAndAreOfTestsThatRunWhole(t *testing.T) {
	declared, names := testsByFolder(t)[sampledPackage], samples()
	for _, name := range names {
		test, _, _ := strings.Cut(name, "/")
		require.Contains(t, declared, test)
		require.Regexp(t, sampledTests(), test)
	}
	require.NoError(t, checkSamples(map[string][]string{sampledPackage: names}))
	require.ErrorContains(t, checkSamples(map[string][]string{sampledPackage: names[1:]}), names[0])
}

func TestGoTest_ReportsEachPartOfAStage(t *testing.T) {
	servers.Integration(t)
	r := newResults()
	s := stage{{"-vet=off", "-run", "TestPass", "./testdata"}, {"-vet=off", "-run", "TestFail", "./testdata"}}
	require.ErrorContains(t, goTest(t.Context(), io.Discard, t.TempDir(), s, nil, true, r), "tests failed")
	require.Equal(t, []string{"TestPass", "TestFail"}, r.ended["internal/testkit/testrun/testdata"])
}

func TestDigest_FollowsGoFilesOnly(t *testing.T) {
	t.Chdir(t.TempDir())
	after := func(file, text string) string {
		require.NoError(t, os.MkdirAll(filepath.Dir(file), 0o700))
		require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
		sum, err := digest(".")
		require.NoError(t, err)
		return sum
	}
	first := after("a/a_test.go", "package a")
	require.Equal(t, first, after("README.md", "text"))
	require.Equal(t, first, after("bin/b.go", "package b"))
	require.NotEqual(t, first, after("a/a_test.go", "package a // changed"))
}

func TestTiers_RunEachTestOnce(t *testing.T) {
	servers.Integration(t)
	const sample = "internal/testkit/testrun/testdata"
	ran := func(args ...string) *results {
		r := newResults()
		require.NoError(t, goTest(t.Context(), io.Discard, t.TempDir(), stage{append(args, "-vet=off", "./testdata")}, nil, true, r))
		return r
	}
	first := ran("-short", "-run", "Tier")
	p := plan{Tests: first.deferred}
	require.ElementsMatch(t, []string{"TestTier", "TestTiers/real_(a|b)/c"}, p.Tests[sample])
	require.Contains(t, first.ended[sample], "TestTiers/virtual")

	second := ran("-run", pattern(p.Tests[sample]))
	require.ElementsMatch(t, []string{"TestTier", "TestTiers", "TestTiers/real_(a|b)/c"}, second.ended[sample])
	require.Empty(t, second.deferred)
	require.NoError(t, p.checkEnded(second.ended))
	require.ErrorContains(t, p.checkEnded(nil), "TestTier did not run")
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
	servers.Integration(t)
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	dir, r := t.TempDir(), newResults()
	m := r.missing
	sample := func(tests string, ci bool) error {
		return goTest(ctx, io.Discard, dir, stage{{"-vet=off", "-run", tests, "./testdata"}}, []string{"PID_FILE=" + dir + "/pid"}, ci, r)
	}
	require.NoError(t, sample("Pass|Long", true))
	require.NoError(t, sample("Skip", false))
	require.ErrorContains(t, sample("Skip", true), "TestSkip was skipped")
	require.Empty(t, m)

	require.NoError(t, sample("NeedsNode", false))
	require.ErrorContains(t, sample("Fail|NeedsBoth", false), "tests failed")
	require.Len(t, m["node"].skipped, 2, "counts add up, also after a failure")
	require.Len(t, m["curl"].skipped, 1)
	clear(m)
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

func TestTimings(t *testing.T) {
	servers.Integration(t)
	const sample = "internal/testkit/testrun/testdata"
	t.Chdir("../../..")
	r := newResults()
	require.NoError(t, goTest(t.Context(), io.Discard, t.TempDir(), stage{{"-vet=off", "-count=1", "-run", "Compute|Pass", "./" + sample}}, nil, true, r))
	require.Greater(t, r.timings.wall[sample], 1.0)
	if runtime.GOOS == "linux" {
		require.Greater(t, r.timings.cpu[sample], 0.1)
	}
	var out strings.Builder
	r.timings.print(&out)
	require.Regexp(t, `slowest tests\n.* TestCompute\n.* TestPass\n$`, out.String())
}

// ended reports whether a process has ended, also if nobody has asked how: the
// first process of a container may be one that never does.
func ended(pid int) bool {
	stat, _ := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	return syscall.Kill(pid, 0) != nil || strings.Contains(string(stat), ") Z ")
}
