package servers

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

// condaPrefix returns the directory into which a program from conda-forge is installed.
func condaPrefix(name string) string {
	if slices.Contains(nodePrograms, name) {
		name = "node"
	}
	return filepath.Join(cacheDir(), "conda", name)
}

// goBin returns the directory into which this version of a Go program is installed.
func (p Program) goBin() string { return filepath.Join(cacheDir(), "go", filepath.Base(p.Go)) }

func cacheDir() string {
	cache, err := os.UserCacheDir()
	if err != nil {
		cache = os.TempDir()
	}
	return filepath.Join(cache, "kith")
}

// RequireCached is Require for an entry of Programs that Debian lacks. go or micromamba installs it
// into the user's cache directory. If Node.js comes from there, it changes PATH (putInPath).
func RequireCached(ctx context.Context, out io.Writer, name string) error {
	p := program(name)
	if err := p.putInPath(); err != nil {
		return err
	}
	if goCommand, err := exec.LookPath("go"); err == nil && p.Go != "" && !p.usable() {
		fmt.Fprintf(out, "installing %s, into %s\n", p.Go, p.goBin())
		if err := Retried(ctx, out, "", "env", "GOBIN="+p.goBin(), goCommand, "install", p.Go); err != nil {
			fmt.Fprintln(out, "go install:", err)
		}
	}
	if _, err := exec.LookPath("micromamba"); err == nil && p.Conda != nil && !p.usable() {
		fmt.Fprintf(out, "installing conda-forge's %s, into %s\n", strings.Join(p.Conda, " "), condaPrefix(name))
		args := append([]string{"create", "-y", "-p", condaPrefix(name), "--override-channels", "-c", "conda-forge"}, p.Conda...)
		if err := Retried(ctx, out, "", "micromamba", args...); err != nil {
			fmt.Fprintln(out, "micromamba create:", err)
		}
		versions.Clear() // it may have replaced an old version
	}
	return errors.Join(p.putInPath(), p.require(), p.writeVersionFile())
}

// writeVersionFile completes an installation by micromamba, also one that was interrupted
// before this step. It leaves copies of the program elsewhere alone.
func (p Program) writeVersionFile() error {
	prefix := condaPrefix(p.Name)
	file := filepath.Join(prefix, "version")
	path, version, _ := p.Locate()
	if !p.versionFile || path != filepath.Join(prefix, "bin", p.Name) {
		return nil
	}
	if old, _ := os.ReadFile(file); string(old) == version+"\n" {
		return nil
	}
	return os.WriteFile(file, []byte(version+"\n"), 0o644)
}
