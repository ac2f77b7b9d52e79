package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
	"time"
)

// goTest runs a stage under gotestsum, which writes its event logs into dir. It adds the events to r.
// out must allow concurrent writes.
func goTest(ctx context.Context, out io.Writer, dir string, s stage, env []string, ci bool, r *results) error {
	events := func(i int) string { return filepath.Join(dir, fmt.Sprintf("events-%d.json", i)) }
	done := make(chan struct{})
	go r.timings.sampleCPU(done)
	errs := make([]error, len(s))
	var running sync.WaitGroup
	for i, args := range s {
		running.Go(func() { errs[i] = gotestsum(ctx, out, events(i), args, env) })
	}
	running.Wait()
	done <- struct{}{}
	if ctx.Err() != nil {
		return errors.New("interrupted")
	}
	for i := range s {
		errs = append(errs, r.read(events(i), ci))
	}
	return errors.Join(errs...)
}

func gotestsum(ctx context.Context, out io.Writer, events string, args, env []string) error {
	cmd := exec.CommandContext(ctx, "go", append([]string{
		"tool", "gotestsum", "--format-icons", "text", "--format-hide-empty-pkg", "--hide-summary", "skipped", "--jsonfile", events, "--",
	}, args...)...)
	cmd.Env, cmd.Stdout, cmd.Stderr = append(os.Environ(), env...), out, out
	if slices.Contains(args, "-race") {
		cmd.Env = append(cmd.Env, "CGO_ENABLED=1", "GOEXPERIMENT="+os.Getenv("GOEXPERIMENT")+raceExperiment)
	}
	// go does not pass a signal on to the tests that it runs: the group gets it.
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGINT) }
	cmd.WaitDelay = 10 * time.Second
	err := cmd.Run()
	if ctx.Err() != nil && cmd.Process != nil {
		_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) // what did not listen
	}
	if err != nil {
		return fmt.Errorf("tests failed: %w", err)
	}
	return nil
}
