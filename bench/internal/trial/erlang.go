package trial

import (
	"context"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"

	"github.com/kith-nearby/kith/internal/testkit/servers"
)

// RequireErlang installs Erlang if it is missing, or says how to.
func RequireErlang(ctx context.Context, progress io.Writer) error {
	return servers.Require(ctx, progress, map[string]string{"erlc": "erlang-base"})
}

// CompileErlang compiles the modules at the top of sources into dir.
func CompileErlang(ctx context.Context, dir string, sources fs.FS) error {
	modules, err := fs.Glob(sources, "*.erl")
	if err != nil {
		return err
	}
	if err := os.CopyFS(dir, sources); err != nil {
		return err
	}
	compiler := exec.CommandContext(ctx, "erlc", append([]string{"-Werror"}, modules...)...)
	compiler.Dir = dir
	if text, err := compiler.CombinedOutput(); err != nil {
		return fmt.Errorf("erlc: %w\n%s", err, text)
	}
	return nil
}

// Erlang returns a command that runs a virtual machine with the modules in dir.
func Erlang(ctx context.Context, dir string, args ...string) *exec.Cmd {
	// Without +sbwt none, idle schedulers spin, which would count as CPU time.
	flags := []string{"-noshell", "+Bd", "+sbwt", "none", "+sbwtdcpu", "none", "+sbwtdio", "none", "-pa", dir}
	vm := exec.CommandContext(ctx, "erl", append(flags, args...)...)
	vm.Dir = dir // for a crash dump
	return vm
}
