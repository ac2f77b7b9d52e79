package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"
)

// goTest runs go test under gotestsum, which writes its event log into dir.
func goTest(ctx context.Context, out io.Writer, dir string, args, env []string, ci bool) error {
	events := filepath.Join(dir, "events.json")
	cmd := exec.CommandContext(ctx, "go", append([]string{
		"tool", "gotestsum", "--format-icons", "text", "--format-hide-empty-pkg", "--jsonfile", events, "--",
	}, args...)...)
	cmd.Env, cmd.Stdout, cmd.Stderr = append(os.Environ(), env...), out, out
	// go does not pass a signal on to the tests that it runs: the group gets it.
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGINT) }
	cmd.WaitDelay = 10 * time.Second
	err := cmd.Run()
	switch {
	case ctx.Err() != nil && cmd.Process != nil:
		_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) // what did not listen
		return errors.New("interrupted")
	case err != nil:
		return fmt.Errorf("tests failed: %w", err)
	case ci:
		return checkSkips(events)
	}
	return nil
}

// checkSkips returns an error for each skipped test in a `go test -json` log. Exempt are
// fuzz seeds, subprocesses of other tests, and tests that belong to another make target.
func checkSkips(events string) error {
	file, err := os.Open(events)
	if err != nil {
		return err
	}
	defer file.Close()
	exempt := map[string]bool{}
	for in := json.NewDecoder(file); in.More(); {
		var e struct{ Action, Package, Test, Output string }
		if err := in.Decode(&e); err != nil {
			return fmt.Errorf("read %s: %w", events, err)
		}
		switch name := e.Package + " " + e.Test; {
		case e.Test == "" || strings.HasPrefix(e.Test, "Fuzz"):
		case strings.Contains(e.Output, "runs as a child of Test") || strings.Contains(e.Output, "runs in make "):
			exempt[name] = true
		case e.Action == "skip" && !exempt[name]:
			err = errors.Join(err, fmt.Errorf("%s was skipped, which is a failure in CI", name))
		}
	}
	return err
}
