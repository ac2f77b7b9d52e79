package main

import (
	"context"
	"fmt"
	"os/exec"
	"slices"
	"strings"
)

const module = "github.com/kith-nearby/kith/"

// longest are the packages of the last run, in an order that leaves none to run alone.
var longest = []string{
	"web", "store/postgres", "cmd/internal/cli", "cmd/node/e2e", "redisbridge", "sdk/js", "sdk/scenarios", "store/sqlite", "sdk/dart",
	"internal/testkit/localcluster", "internal/gateway/socket", "internal/feed/publisher", "node/internal/jobs", "cluster",
	"store/internal/sqlstore", "actors/host", "webhook", "sdk/go/kith", "sim",
}

// sequential are the packages whose tests compute on one goroutine. They run without the race
// detector, which would find nothing and take five times as long.
var sequential = []string{
	"node/internal/worlds", "actors/actorstest/stage", "actors/user", "actors/actorstest", "actors/instance", "actors/reaper", "bench/places",
	"geo", "internal/rendezvous", "internal/testkit/arch", "cmd/internal/trackfile", "node/config", "presence", "registry", "wire",
}

// raceFlags leave two things without race detection: SQLite itself, which is C code
// turned into Go, and the Lua of the Redis in Go. Neither has goroutines, and with it
// their tests take twice as long. What calls them is watched.
var raceFlags = []string{
	"-race", "-gcflags=modernc.org/sqlite/lib=-race=false", "-gcflags=modernc.org/libc=-race=false",
	"-gcflags=modernc.org/memory=-race=false", "-gcflags=github.com/yuin/gopher-lua/...=-race=false",
}

// runs returns the arguments of each go test that is to run, one after the other.
//
// Package node runs beside one small package at a time. Its clusters live in one process, which
// beside browsers and PostgreSQL's backends can get less CPU than they use when idle.
func (o options) runs(ctx context.Context) ([][]string, error) {
	plain, raced := slices.Clone(o.args), slices.Clone(o.args)
	if o.race {
		raced = slices.Concat(raceFlags, o.args)
	}
	if !o.all {
		return [][]string{raced}, nil
	}
	list, err := exec.CommandContext(ctx, "go", "list", "./...").Output()
	if err != nil {
		return nil, fmt.Errorf("go list ./...: %w", err)
	}
	for _, dir := range sequential {
		plain = append(plain, module+dir)
	}
	small := slices.Concat(raced, []string{"-p", "2", module + "node"})
	for _, dir := range longest {
		raced = append(raced, module+dir)
	}
	for path := range strings.FieldsSeq(string(list)) {
		if !slices.Contains(plain, path) && !slices.Contains(small, path) && !slices.Contains(raced, path) {
			small = append(small, path)
		}
	}
	return [][]string{plain, small, raced}, nil
}
