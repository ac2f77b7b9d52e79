package compat

import (
	"flag"
	"go/importer"
	"go/token"
	"go/types"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

const (
	module     = "github.com/kith-nearby/kith"
	thisTree   = "../../.."
	namesFile  = "testdata/public-names.txt"
	namesIntro = "# The exported names of the packages that other modules can import. Fields and methods are listed\n" +
		"# only for the packages that the manual documents. `make golden` rewrites this file.\n"
)

var rewrite = flag.Bool("rewrite", false, "rewrite the list of public names")

func TestPublicNamesAreListed(t *testing.T) {
	if !*install && !*rewrite {
		t.Skip("runs in make compat")
	}
	names := publicNames(t, thisTree)
	if *rewrite {
		require.NoError(t, os.WriteFile(namesFile, []byte(namesIntro+strings.Join(names, "\n")+"\n"), 0o644))
	}
	requireSmallSurface(t, names)
	listed := strings.Fields(strings.TrimPrefix(readFile(t, namesFile), namesIntro))
	if added, removed := without(names, listed), without(listed, names); len(added)+len(removed) > 0 {
		t.Errorf("the public names have changed; run `make golden` and review %s\nadded: %v\nremoved: %v", namesFile, added, removed)
	}
}

// maxApplicationNames bounds the top-level names of the packages that the manual documents.
const maxApplicationNames = 330

func requireSmallSurface(t *testing.T, names []string) {
	documented, topLevel := documentedPackages(t, thisTree), 0
	for _, name := range names {
		if dir, rest, _ := strings.Cut(name, "."); slices.Contains(documented, dir) && !strings.Contains(rest, ".") {
			topLevel++
		}
	}
	t.Log(topLevel, "top-level names for applications")
	require.LessOrEqual(t, topLevel, maxApplicationNames, "export only what the manual teaches")
}

// publicNames returns the sorted names of a source tree, such as node/config.Load and node.Node.Close.
// It reads the compiler's export data, which has the members behind aliases and embedded types.
func publicNames(t *testing.T, tree string) (names []string) {
	const importable = `{{if and .GoFiles (ne .Name "main")}}{{.ImportPath}}{{end}}`
	paths := strings.Fields(runGo(t, tree, "list", "-f", importable, "./..."))
	paths = slices.DeleteFunc(paths, func(path string) bool { return strings.Contains(path+"/", "/internal/") })

	exports := map[string]string{}
	for line := range strings.Lines(runGo(t, tree, append([]string{"list", "-export", "-f", "{{.ImportPath}} {{.Export}}"}, paths...)...)) {
		path, file, _ := strings.Cut(strings.TrimSpace(line), " ")
		exports[path] = file
	}
	compiled := importer.ForCompiler(token.NewFileSet(), "gc", func(path string) (io.ReadCloser, error) { return os.Open(exports[path]) })
	documented := documentedPackages(t, tree)
	for _, path := range paths {
		pkg, err := compiled.Import(path)
		require.NoError(t, err)
		dir := strings.TrimPrefix(path, module+"/")
		for _, name := range pkg.Scope().Names() {
			if !token.IsExported(name) {
				continue
			}
			names = append(names, dir+"."+name)
			if typ, ok := pkg.Scope().Lookup(name).(*types.TypeName); ok && slices.Contains(documented, dir) {
				for _, member := range members(typ.Type()) {
					names = append(names, dir+"."+name+"."+member)
				}
			}
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// members returns the exported fields and methods of a type, including the promoted ones.
func members(typ types.Type) (names []string) {
	if pointer, ok := typ.(*types.Pointer); ok {
		typ = pointer.Elem()
	}
	// A method set omits the methods that have type parameters.
	if named, ok := types.Unalias(typ).(*types.Named); ok {
		for method := range named.Methods() {
			names = append(names, method.Name())
		}
	}
	switch shape := typ.Underlying().(type) {
	case *types.Interface:
		for method := range shape.Methods() {
			names = append(names, method.Name())
		}
	case *types.Struct:
		for field := range shape.Fields() {
			names = append(names, field.Name())
			if field.Embedded() {
				names = append(names, members(field.Type())...)
			}
		}
	}
	return slices.DeleteFunc(names, func(name string) bool { return !token.IsExported(name) })
}

// documentedPackages returns the folders in the table "Go packages" of a source tree's manual.
func documentedPackages(t *testing.T, tree string) (dirs []string) {
	table := regexp.MustCompile(`(?s)\n## Go packages\n.*?\n(\|.*?)\n\n`).FindStringSubmatch(readFile(t, filepath.Join(tree, "docs", "actors.md")))
	require.NotNil(t, table, `docs/actors.md has no table under "Go packages"`)
	for _, span := range codeSpan.FindAllStringSubmatch(table[1], -1) {
		dirs = append(dirs, span[1])
	}
	return dirs
}

// runGo runs the go command in a directory, and returns its standard output.
func runGo(t *testing.T, dir string, args ...string) string {
	var stderr strings.Builder
	cmd := exec.CommandContext(t.Context(), "go", args...)
	cmd.Dir, cmd.Stderr = dir, &stderr
	out, err := cmd.Output()
	require.NoError(t, err, stderr.String())
	return string(out)
}

func readFile(t *testing.T, file string) string {
	text, err := os.ReadFile(file)
	require.NoError(t, err)
	return string(text)
}

// without returns the names that are not among the others.
func without(names, others []string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return slices.Contains(others, name) })
}
