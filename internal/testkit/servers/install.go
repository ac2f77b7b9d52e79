package servers

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// Find returns the path of a program, "" if it is not installed. Debian keeps
// PostgreSQL's out of PATH, and nginx out of an ordinary user's.
func Find(program string) string {
	if path, err := exec.LookPath(program); err == nil {
		return path
	}
	if path, err := exec.LookPath("/usr/sbin/" + program); err == nil {
		return path
	}
	if path, err := exec.LookPath(filepath.Join(condaPrefix(program), "bin", program)); err == nil {
		return path
	}
	paths, _ := filepath.Glob("/usr/lib/postgresql/*/bin/" + program)
	if len(paths) == 0 {
		return ""
	}
	return slices.Max(paths)
}

// Require installs the programs that are missing, or says which packages to install.
// packages maps each program to its Debian package.
func Require(ctx context.Context, out io.Writer, packages map[string]string) error {
	missing := func() (names []string) {
		for _, program := range slices.Sorted(maps.Keys(packages)) {
			if Find(program) == "" {
				names = append(names, packages[program])
			}
		}
		return names
	}
	Install(ctx, out, missing())
	if names := missing(); len(names) > 0 {
		return fmt.Errorf("programs are missing; on Debian or Ubuntu, run: sudo apt-get install %s", strings.Join(names, " "))
	}
	return nil
}

// Install announces and installs Debian packages. It does nothing without root or apt-get,
// so the caller must look for the programs again.
func Install(ctx context.Context, out io.Writer, packages []string) {
	if _, err := exec.LookPath("apt-get"); err != nil || os.Geteuid() != 0 || len(packages) == 0 {
		return
	}
	fmt.Fprintf(out, "will install Debian's packages %s, for the whole machine\n", strings.Join(packages, " "))
	for _, args := range [][]string{
		{"update", "-q"},
		append([]string{"install", "-q", "-y", "--no-install-recommends"}, packages...),
	} {
		args = append([]string{"DEBIAN_FRONTEND=noninteractive", "apt-get"}, args...)
		if text, err := Retried(ctx, "", "env", args...); err != nil {
			fmt.Fprintf(out, "apt-get %s: %v\n%s", args[2], err, text)
			return
		}
	}
}

// pause is how long is waited before a download is tried again; it doubles.
var pause = 2 * time.Second

// Retried runs a command that downloads, in dir, up to four times: networks fail
// now and then. It returns what the last one wrote.
func Retried(ctx context.Context, dir, program string, args ...string) (text []byte, err error) {
	for wait := pause; ; wait *= 2 {
		cmd := exec.CommandContext(ctx, program, args...)
		cmd.Dir = dir
		text, err = cmd.CombinedOutput()
		if err == nil || errors.Is(err, exec.ErrNotFound) || wait > 4*pause {
			return text, err
		}
		select {
		case <-time.After(wait):
		case <-ctx.Done():
			return text, err
		}
	}
}
