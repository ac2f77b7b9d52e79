package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"

	"github.com/kith-nearby/kith/internal/testkit/servers"
)

// programs maps the programs that tests run to their Debian packages.
var programs = map[string]string{
	"chromium":     "chromium",
	"curl":         "curl",
	"erlc":         "erlang-base",
	"etcd":         "etcd-server",
	"nginx":        "nginx-light",
	"node":         "nodejs",
	"npm":          "npm",
	"pgbouncer":    "pgbouncer",
	"postgres":     "postgresql",
	"prometheus":   "prometheus",
	"redis-server": "redis-server",
}

// condaPrograms maps the programs that Debian lacks to their conda-forge packages.
var condaPrograms = map[string][]string{
	"duckdb": {"duckdb-cli", "duckdb-extension-httpfs"},
	"weed":   {"seaweedfs"},
}

// prepare announces and installs what is missing, where it has permission.
func prepare(ctx context.Context, out io.Writer, o options) error {
	folders, err := npmFolders(os.DirFS("."))
	if err != nil {
		return err
	}
	for _, folder := range folders {
		fmt.Fprintf(out, "will install what %s/package-lock.json names, into %s/node_modules\n", folder, folder)
	}
	if o.race && !haveCompiler(ctx) {
		servers.Install(ctx, out, []string{"gcc", "libc6-dev"})
	}
	if err := errors.Join(servers.Require(ctx, out, programs), servers.RequireConda(ctx, out, condaPrograms)); err != nil {
		if o.ci {
			return err
		}
		fmt.Fprintln(out, "some tests will be skipped:", err)
	}
	return npmInstall(ctx, out, ".", folders, o.ci)
}

// haveCompiler reports whether cgo works, which the race detector needs.
func haveCompiler(ctx context.Context) bool {
	cc, err := exec.CommandContext(ctx, "go", "env", "CC").Output()
	fields := strings.Fields(string(cc))
	if err != nil || len(fields) == 0 {
		return false
	}
	_, err = exec.LookPath(fields[0])
	return err == nil
}
