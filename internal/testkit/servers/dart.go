package servers

import (
	"context"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"
)

// Dart runs the Dart SDK for one test, with an empty home directory and package cache, and
// without analytics. A request to the package registry fails the test.
type Dart struct {
	tb   testing.TB
	path string
	env  []string
}

// NewDart skips the test unless Dart is installed.
func NewDart(tb testing.TB) *Dart {
	tb.Helper()
	path, home := Need(tb, "dart"), tb.TempDir()
	registry := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		tb.Errorf("dart asked the package registry for %s", r.URL)
		http.NotFound(w, r)
	}))
	tb.Cleanup(registry.Close)
	return &Dart{tb: tb, path: path, env: []string{
		"PATH=" + os.Getenv("PATH"), "HOME=" + home, "TMPDIR=" + home, "KITH_SEED=" + os.Getenv("KITH_SEED"),
		"PUB_CACHE=" + filepath.Join(home, "pub"), "PUB_HOSTED_URL=" + registry.URL, "DASH__SUPPRESS_ANALYTICS=true",
	}}
}

// Copy returns a temporary copy of the package in dir, with its dependencies resolved. Reading
// the sources here also tells go's test cache that the result depends on them.
func (d *Dart) Copy(dir string) string {
	d.tb.Helper()
	copied := d.tb.TempDir()
	if err := os.CopyFS(copied, os.DirFS(dir)); err != nil {
		d.tb.Fatal(err)
	}
	d.Run(copied, "pub", "get", "--offline")
	return copied
}

// Compile compiles a program of the package in dir, and returns the snapshot for Command or Run.
func (d *Dart) Compile(dir, program string) string {
	d.tb.Helper()
	snapshot := filepath.Join(d.tb.TempDir(), "program.dill")
	d.Run(dir, "compile", "kernel", "--output", snapshot, program)
	return snapshot
}

// Command returns the dart command with these arguments.
func (d *Dart) Command(ctx context.Context, args ...string) *exec.Cmd {
	if filepath.Ext(args[0]) != ".dill" { // a snapshot goes straight to the VM, which has neither analytics nor this flag
		args = append([]string{"--suppress-analytics"}, args...)
	}
	cmd := exec.CommandContext(ctx, d.path, args...)
	cmd.Env, cmd.WaitDelay = d.env, time.Minute
	return cmd
}

// Run runs dart in dir, and fails the test with its output unless it succeeds.
func (d *Dart) Run(dir string, args ...string) {
	d.tb.Helper()
	ctx, cancel := context.WithTimeout(d.tb.Context(), 10*time.Minute)
	defer cancel()
	cmd := d.Command(ctx, args...)
	cmd.Dir = dir
	out, err := cmd.CombinedOutput()
	if err != nil {
		d.tb.Fatalf("dart %v: %v\n%s", args, err, out)
	}
	d.tb.Logf("dart %v\n%s", args, out)
}
