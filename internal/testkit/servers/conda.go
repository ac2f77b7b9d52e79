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
)

// condaPrefix returns the directory into which a program from conda-forge is installed.
func condaPrefix(program string) string {
	cache, err := os.UserCacheDir()
	if err != nil {
		cache = os.TempDir()
	}
	return filepath.Join(cache, "kith", "conda", program)
}

// RequireConda is Require for programs that Debian lacks. packages maps each program to
// its conda-forge packages, which micromamba installs into the user's cache directory.
func RequireConda(ctx context.Context, out io.Writer, packages map[string][]string) (err error) {
	for _, program := range slices.Sorted(maps.Keys(packages)) {
		if Find(program) != "" {
			continue
		}
		names := strings.Join(packages[program], " ")
		if _, missing := exec.LookPath("micromamba"); missing != nil {
			err = errors.Join(err, fmt.Errorf("%s is missing: install micromamba, which is then used to install %s from conda-forge", program, names))
			continue
		}
		fmt.Fprintf(out, "will install conda-forge's %s, into %s\n", names, condaPrefix(program))
		args := append([]string{"create", "-q", "-y", "-p", condaPrefix(program), "--override-channels", "-c", "conda-forge"}, packages[program]...)
		if text, failure := Retried(ctx, "", "micromamba", args...); failure != nil {
			err = errors.Join(err, fmt.Errorf("micromamba create %s: %w\n%s", names, failure, text))
		}
	}
	return err
}
