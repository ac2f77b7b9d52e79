package compat

import (
	"encoding/json/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/tools/txtar"
)

const (
	documentedFile = "testdata/documented.txtar"
	shownNamesFile = "names.txt" // in documentedFile

	advice = "A program that follows the user docs of the last release must keep working, so restore what it needs.\n" +
		"If users gain from the break, give the upgrade step in CHANGELOG.md and docs/upgrading.md,\n" +
		"and apply that step to internal/testkit/compat/" + documentedFile + ".\n" +
		"Also edit that file if only a test helper fails, or a name that the docs do not show."
)

// loadDocumented reads the last release's programs and names. With -record-docs it first replaces them.
func loadDocumented(t *testing.T) *txtar.Archive {
	if !*install {
		t.Skip("runs in make compat")
	}
	if *releaseTree != "" {
		require.NoError(t, os.WriteFile(documentedFile, txtar.Format(recordDocumented(t, *releaseTree)), 0o644))
	}
	archive, err := txtar.ParseFile(documentedFile)
	require.NoError(t, err)
	return archive
}

func TestDocumentedNamesExist(t *testing.T) {
	files := loadDocumented(t).Files
	i := slices.IndexFunc(files, func(f txtar.File) bool { return f.Name == shownNamesFile })
	require.GreaterOrEqual(t, i, 0, "%s has no %s", documentedFile, shownNamesFile)
	shown := strings.Fields(string(files[i].Data))
	require.NotEmpty(t, shown)
	if missing := without(shown, publicNames(t, thisTree)); len(missing) > 0 {
		t.Errorf("these documented names are gone: %s\n%s", strings.Join(missing, ", "), advice)
	}
}

func TestDocumentedProgramsWork(t *testing.T) {
	files := loadDocumented(t).Files
	tree, err := filepath.Abs(thisTree)
	require.NoError(t, err)
	dir := t.TempDir()

	// An overlay shows the programs as packages of this module, so they use its compiled packages.
	// A workspace would download modules that this module does not need.
	replace := map[string]string{}
	for _, f := range files {
		file := filepath.Join(dir, f.Name)
		require.NoError(t, os.MkdirAll(filepath.Dir(file), 0o755))
		require.NoError(t, os.WriteFile(file, f.Data, 0o644))
		replace[filepath.Join(tree, "documented", f.Name)] = file
	}
	overlay, err := json.Marshal(map[string]any{"Replace": replace})
	require.NoError(t, err)
	overlayFile, binaries := filepath.Join(dir, "overlay.json"), t.TempDir()
	require.NoError(t, os.WriteFile(overlayFile, overlay, 0o644))

	// go test cannot run in a folder that exists only in an overlay.
	build := exec.CommandContext(t.Context(), "go", "test", "-c", "-vet=off", "-overlay", overlayFile, "-o", binaries+"/", "./documented/...")
	build.Dir = tree
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("the documented programs do not build:\n%s\n%s", out, advice)
	}
	tests := glob(t, binaries, "*")
	require.NotEmpty(t, tests)
	for _, name := range tests {
		t.Run(name, func(t *testing.T) {
			cmd := exec.CommandContext(t.Context(), filepath.Join(binaries, name), "-test.timeout=5m")
			cmd.Dir, cmd.Env = dir, append(os.Environ(), "TMPDIR="+t.TempDir())
			if out, err := cmd.CombinedOutput(); err != nil {
				t.Errorf("a documented program fails:\n%s\n%s", out, advice)
			}
		})
	}
}
