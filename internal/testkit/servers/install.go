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

// Require installs the programs that are absent, and returns an error for each that is
// still missing or too old. packages maps each program to its Debian package.
func Require(ctx context.Context, out io.Writer, packages map[string]string) (err error) {
	names := slices.Sorted(maps.Keys(packages))
	var absent []string
	for _, name := range names {
		if _, _, err := program(name).Locate(); errors.Is(err, errNotInstalled) && !slices.Contains(absent, packages[name]) {
			absent = append(absent, packages[name])
		}
	}
	Install(ctx, out, absent)
	for _, name := range names {
		p := program(name)
		p.Debian = packages[name]
		err = errors.Join(err, p.require())
	}
	return err
}

func (p Program) require() error {
	if _, _, err := p.Locate(); err != nil {
		return fmt.Errorf("%s: %w; %s", p.Name, err, p.Remedy(err))
	}
	return nil
}

// Install installs Debian packages without starting their services. It does nothing without
// root or apt-get, so the caller must look for the programs again.
func Install(ctx context.Context, out io.Writer, packages []string) {
	if _, err := exec.LookPath("apt-get"); err != nil || os.Geteuid() != 0 || len(packages) == 0 {
		return
	}
	fmt.Fprintf(out, "installing Debian's packages %s, for the whole machine\n", strings.Join(packages, " "))
	release, err := holdServices("/")
	defer release()
	apt := func(args ...string) error {
		return Retried(ctx, out, "", "env", append([]string{"DEBIAN_FRONTEND=noninteractive", "apt-get", "-q", "-o", "Dpkg::Use-Pty=0"}, args...)...)
	}
	if err == nil {
		err = apt("update")
	}
	if err == nil {
		err = apt(append([]string{"install", "-y", "--no-install-recommends"}, packages...)...)
	}
	if err != nil {
		fmt.Fprintln(out, "cannot install Debian's packages:", err)
	}
}

// holdServices keeps new packages from starting and enabling their services until release
// is called. It leaves an administrator's own policy in place. release is never nil.
func holdServices(root string) (release func(), err error) {
	var written []string
	release = func() {
		for _, path := range written {
			_ = os.Remove(path)
		}
	}
	for _, file := range []struct {
		path, text string
		mode       os.FileMode
	}{
		// 101 denies the action. The script is harmless if this process is killed before release.
		{"usr/sbin/policy-rc.d", fmt.Sprintf("#!/bin/sh\n# Written by Kith's tests; safe to delete.\n! kill -0 %d 2>/dev/null || exit 101\n", os.Getpid()), 0o755},
		{"run/systemd/system-preset/00-kith-test.preset", "disable *\n", 0o644},
	} {
		path := filepath.Join(root, file.path)
		if _, err := os.Lstat(path); err == nil {
			continue
		}
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(file.text), file.mode)); err != nil {
			return release, err
		}
		written = append(written, path)
	}
	return release, nil
}

// pause is how long is waited before a download is tried again; it doubles.
var pause = 2 * time.Second

// Retried runs a command that downloads, in dir, up to four times: networks fail
// now and then. The command writes to out.
func Retried(ctx context.Context, out io.Writer, dir, program string, args ...string) error {
	for wait := pause; ; wait *= 2 {
		cmd := exec.CommandContext(ctx, program, args...)
		cmd.Dir, cmd.Stdout, cmd.Stderr = dir, out, out
		err := cmd.Run()
		if err == nil || errors.Is(err, exec.ErrNotFound) || wait > 4*pause {
			return err
		}
		select {
		case <-time.After(wait):
		case <-ctx.Done():
			return err
		}
	}
}
