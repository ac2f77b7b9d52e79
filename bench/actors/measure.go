package main

import (
	"context"
	"crypto/rand"
	"embed"
	"errors"
	"fmt"
	"os/exec"
	"strconv"
	"time"

	"github.com/kith-nearby/kith/bench/internal/trial"
	"github.com/kith-nearby/kith/internal/testkit/port"
)

//go:embed actors.erl
var erlangSource embed.FS

// measure runs a workload in new processes, and returns nanoseconds of CPU per operation,
// or bytes per actor.
func measure(ctx context.Context, dir, contender string, w workload) (float64, error) {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Minute)
	defer cancel()
	roles := []string{w.name}
	if w.betweenProcesses() {
		roles = []string{"serve", "remote"}
	}
	server, err1 := port.Spare()
	client, err2 := port.Spare()
	if err := errors.Join(err1, err2); err != nil {
		return 0, err
	}
	var all []*trial.Process
	secret := rand.Text()
	for _, role := range roles {
		p, err := trial.Start(command(ctx, dir, contender, w, []string{role, strconv.Itoa(w.n), port.Of(server), port.Of(client), secret}))
		if err != nil {
			return 0, err
		}
		defer p.Kill()
		all = append(all, p)
	}
	var sum, bytes int
	cost, err := trial.Run(all, &sum, &bytes)
	if err != nil {
		return 0, err
	}
	if sum != w.sum(w.n) {
		return 0, fmt.Errorf("the sum is %d instead of %d", sum, w.sum(w.n))
	}
	if w.name == "memory" {
		return float64(bytes) / float64(w.n), nil
	}
	return float64(cost.CPU) / float64(w.n), nil
}

func command(ctx context.Context, dir, contender string, w workload, args []string) *exec.Cmd {
	if contender != "erlang" {
		return trial.Self(ctx, append([]string{contender}, args...)...)
	}
	var flags []string
	if role := args[0]; role == "serve" || role == "remote" {
		flags = append(flags, "-name", role+"@127.0.0.1", "-setcookie", args[4], "-start_epmd", "false", "-erl_epmd_port", args[2],
			"-dist_listen", strconv.FormatBool(role == "serve"), "-kernel", "inet_dist_use_interface", "{127,0,0,1}")
	}
	if w.usesTLS() {
		flags = append(flags, erlangTLSFlags...)
	}
	return trial.Erlang(ctx, dir, append(flags, "-run", "actors", "main", args[0], args[1])...)
}
