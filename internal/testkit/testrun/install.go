package main

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"maps"
	"os/exec"
	"slices"
	"strings"

	"github.com/kith-nearby/kith/internal/testkit/servers"
)

// prepare installs what is missing, where it has permission, and adds the rest to m.
// It returns the versions of the programs that it found. Child processes inherit a PATH with a usable Node.js.
func prepare(ctx context.Context, out io.Writer, o options, m missing) (versions string, err error) {
	debian := map[string]string{}
	for _, p := range servers.Programs {
		if p.Debian != "" {
			debian[p.Name] = p.Debian
		}
	}
	_ = servers.Require(ctx, out, debian) // the loop below finds the same faults
	var found []string
	for _, p := range servers.Programs {
		_ = servers.RequireCached(ctx, out, p.Name) // Locate finds the same fault
		if _, version, err := p.Locate(); err != nil {
			m.add(p.Name, fmt.Sprintf("%v; %s", err, p.Remedy(err)))
		} else {
			found = append(found, strings.TrimSpace(p.Name+" "+version))
		}
	}
	if m["node"] == nil && m["npm"] == nil {
		if err := npmInstall(ctx, out, ".", m); err != nil {
			return "", err
		}
	}
	versions = strings.Join(found, ", ")
	fmt.Fprintln(out, "found:", cmp.Or(versions, "none of the optional programs"))
	if len(m) > 0 {
		names := strings.Join(slices.Sorted(maps.Keys(m)), ", ")
		if o.ci {
			return "", fmt.Errorf("missing programs are a failure in CI: %s", names)
		}
		fmt.Fprintln(out, "missing, so some tests will be skipped:", names)
	}
	return versions, ctx.Err()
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
