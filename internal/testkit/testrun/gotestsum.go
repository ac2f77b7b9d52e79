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
	"syscall"
	"time"
)

// goTest runs go test under gotestsum, which writes its event log into dir.
// It adds the events to r.
func goTest(ctx context.Context, out io.Writer, dir string, args, env []string, ci bool, r *results) error {
	events := filepath.Join(dir, "events.json")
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
	done := make(chan struct{})
	go r.timings.sampleCPU(done)
	err := cmd.Run()
	done <- struct{}{}
	switch {
	case ctx.Err() != nil && cmd.Process != nil:
		_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) // what did not listen
		return errors.New("interrupted")
	case err != nil:
		err = fmt.Errorf("tests failed: %w", err)
	}
	return errors.Join(err, r.read(events, ci))
}
