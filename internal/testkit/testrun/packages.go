package main

import (
	"context"
	"fmt"
	"maps"
	"os/exec"
	"slices"
	"strings"
)

const module = "github.com/kith-nearby/kith/"

// longest are the packages whose integration tests keep browsers, PostgreSQL or other processes busy,
// in an order that leaves none to run alone.
var longest = []string{
	"web", "internal/store/postgres", "cmd/internal/cli", "cmd/node/e2e", "sdk/js", "sdk/dart", "internal/testkit/localcluster",
}

// solitary is the package whose integration tests run by themselves. Its nodes share one process,
// which already competes with a hundred clients in processes of their own.
const solitary = "sdk/scenarios"

// browsers is the package whose tests drive Chromium and a kith process. It runs without the race
// detector, which would watch only the tests themselves and need a second build of the DevTools client.
const browsers = "web"

// early are the packages that start first, because their tests take long or mostly wait.
var early = []string{"node/scenarios", "redisbridge", "internal/store/sqlite", "internal/gateway/socket", "cluster", "internal/webhook", "actors/host"}

// sequential are the packages whose tests compute on one goroutine. They run without the race
// detector, which would find nothing and take five times as long.
var sequential = []string{
	"internal/node/worlds", "internal/testkit/stage", "actors/user", "actors/actorstest", "actors/instance", "actors/reaper", "bench/places",
	"geo", "internal/rendezvous", "internal/testkit/arch", "cmd/internal/trackfile", "node/config", "presence", "internal/model", "internal/testkit/worldtest", "internal/registry", "internal/wire",
}

// sequentialTests are, by package, the tests that run without the race detector too.
var sequentialTests = map[string]string{
	// They migrate files up and down on one goroutine, and the detector makes each of SQLite's allocations cost five times as much.
	"internal/store/sqlite": "^TestRestore_",
	// They play scripts twice, or call each route with each set of scopes, one event at a time.
	// Other tests take the same paths concurrently.
	"node/scenarios": "^TestIndirectLeaks|^TestScopedKeys_EveryRouteWithEverySetOfScopes",
}

// soakTests run only in make soak.
const soakTests = "^TestSoakOnly"

// raceFlags leave two things without race detection: SQLite itself, which is C code
// turned into Go, and the Lua of the Redis in Go. Neither has goroutines, and with it
// their tests take twice as long. What calls them is watched. These flags replace the Makefile's -dwarf=false.
var raceFlags = []string{
	"-race", "-gcflags=modernc.org/sqlite/lib=-race=false -dwarf=false", "-gcflags=modernc.org/libc=-race=false -dwarf=false",
	"-gcflags=modernc.org/memory=-race=false", "-gcflags=github.com/yuin/gopher-lua/...=-race=false",
}

// raceExperiment goes with raceFlags. A package without race detection would otherwise call allocators
// that do not tell the detector when they reuse memory, and it would report races with the earlier object.
const raceExperiment = ",nosizespecializedmalloc"

// withRace returns the arguments of go test, with the race detector if it was asked for.
func (o options) withRace() []string {
	if o.race {
		return slices.Concat(raceFlags, o.args)
	}
	return slices.Clone(o.args)
}

// allPackages returns the folders of the module's packages.
func allPackages(ctx context.Context) ([]string, error) {
	list, err := exec.CommandContext(ctx, "go", "list", "./...").Output()
	if err != nil {
		return nil, fmt.Errorf("go list ./...: %w", err)
	}
	return strings.Fields(strings.ReplaceAll(string(list), module, "")), nil
}

// stage has the arguments of invocations of go test that run at the same time.
type stage [][]string

// stages distributes packages over stages, which run one after the other.
//
// The integration tests of node/scenarios run beside one small package at a time. Its clusters live in one
// process, which beside browsers and PostgreSQL's backends can get less CPU than they use when idle.
func (o options) stages(packages []string) (stages []stage) {
	ordered := slices.Concat(early, longest, sequential, packages)
	var plain, small, alone, pages, rest []string
	for i, dir := range ordered {
		switch {
		case slices.Index(ordered, dir) < i || !slices.Contains(packages, dir):
		case o.race && dir == browsers && o.tier == integration:
			pages = append(pages, module+dir)
		case o.race && dir == browsers, o.race && slices.Contains(sequential, dir):
			plain = append(plain, module+dir)
		case o.tier == integration && dir == solitary:
			alone = append(alone, module+dir)
		case o.tier == integration && !slices.Contains(longest, dir):
			small = append(small, module+dir)
		default:
			rest = append(rest, module+dir)
		}
	}
	skip := soakTests
	run := func(args, packages []string) stage {
		if len(packages) == 0 {
			return nil
		}
		return stage{slices.Concat(args, []string{"-skip", skip}, packages)}
	}
	stages = append(stages, run(o.args, plain))
	if o.race && o.tier == unit {
		paths, tests := withoutDetector(packages)
		stages = append(stages, run(append(slices.Clone(o.args), "-run", strings.Join(tests, "|")), paths))
		if slices.Contains(packages, sampledPackage) {
			stages = append(stages, run(append(o.withRace(), "-run", pattern(samples())), []string{module + sampledPackage}))
		}
		skip = strings.Join(append([]string{skip}, tests...), "|")
	}
	inPairs := append(o.withRace(), "-p", "2")
	stages = append(stages, run(inPairs, small), run(o.withRace(), alone))
	if len(pages) > 0 { // it takes the place of a third package
		stages = append(stages, append(run(o.args, pages), run(inPairs, rest)...))
	} else {
		stages = append(stages, run(o.withRace(), rest))
	}
	return slices.DeleteFunc(stages, func(s stage) bool { return len(s) == 0 })
}

// withoutDetector returns those of packages that have tests which run without the race detector, and the patterns of these tests.
func withoutDetector(packages []string) (paths, tests []string) {
	for _, dir := range slices.Sorted(maps.Keys(sequentialTests)) {
		if slices.Contains(packages, dir) {
			paths, tests = append(paths, module+dir), append(tests, sequentialTests[dir])
		}
	}
	if slices.Contains(packages, sampledPackage) {
		tests = append(tests, sampledTests())
	}
	return paths, tests
}
