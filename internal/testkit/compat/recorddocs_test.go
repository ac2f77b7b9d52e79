package compat

import (
	"flag"
	"fmt"
	"go/ast"
	"go/format"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/tools/txtar"
)

var releaseTree = flag.String("record-docs", "", "the absolute path of a release's source tree, whose documented programs and names replace those in testdata")

var (
	goBlock  = regexp.MustCompile("(?s)```go\n(.*?)```")
	anyBlock = regexp.MustCompile("(?s)```.*?```")
	codeSpan = regexp.MustCompile("`([^`\n]+)`")
	selector = regexp.MustCompile(`\.?\w+(\.\w+)*`)
)

// receivers has the types of the variables through which the manual names methods and fields.
var receivers = map[string]string{"out": "Outbox", "n": "Node", "room": "Room"}

// recordDocumented returns the Go code of a release's user docs, and the names that they show.
func recordDocumented(t *testing.T, tree string) *txtar.Archive {
	archive := &txtar.Archive{Comment: []byte("The Go programs and names in the user docs of the last release; see ../doc.go.\n")}
	add := func(name, text string) {
		archive.Files = append(archive.Files, txtar.File{Name: name, Data: []byte(text)})
	}

	packages := documentedPackages(t, tree)
	names := slices.DeleteFunc(publicNames(t, tree), func(name string) bool { return !slices.Contains(packages, folderOf(name)) })
	var shown, blocks []string
	for _, page := range glob(t, tree, "README.md", "docs/*.md", "sdk/go/README.md", "examples/*/README.md") {
		if page == "docs/upgrading-older.md" { // it describes earlier releases
			continue
		}
		text := readFile(t, filepath.Join(tree, page))
		shown = append(shown, shownNames(text, names)...)
		for _, block := range goBlock.FindAllStringSubmatch(text, -1) {
			blocks = append(blocks, block[1])
		}
	}
	slices.Sort(shown)
	add(shownNamesFile, strings.Join(slices.Compact(shown), "\n"))

	for _, file := range glob(t, tree, "examples/*/*.go") {
		if isModule := len(glob(t, tree, path.Dir(file)+"/go.mod")) > 0; isModule {
			add(file, readFile(t, filepath.Join(tree, file)))
		}
	}
	for _, dir := range packages {
		var declarations []*declaration
		for _, file := range glob(t, tree, dir+"/*_test.go") {
			declarations = append(declarations, parseDeclarations(t, readFile(t, filepath.Join(tree, file)), blocks)...)
		}
		if kept := selectDocumented(t, declarations, packages); len(kept) > 0 {
			add(path.Join("manual", dir, "example_test.go"), formatFile(t, path.Base(dir)+"_test", kept))
		}
	}
	return archive
}

func glob(t *testing.T, tree string, patterns ...string) (files []string) {
	for _, pattern := range patterns {
		matches, err := fs.Glob(os.DirFS(tree), pattern)
		require.NoError(t, err)
		files = append(files, matches...)
	}
	return files
}

// shownNames returns those of the names that the code on a page mentions. A page that refers to
// `go doc` for a package shows all of it. A mention without a package counts if it fits only one name:
// among all for one like Node.Tell, or in the packages that the page uses.
func shownNames(page string, names []string) (shown []string) {
	var code string
	for _, m := range slices.Concat(goBlock.FindAllStringSubmatch(page, -1), codeSpan.FindAllStringSubmatch(anyBlock.ReplaceAllString(page, ""), -1)) {
		code += m[1] + "\n"
	}
	mentions := selector.FindAllString(code, -1)
	used := map[string]bool{} // by folder
	for _, name := range names {
		dir := folderOf(name)
		inReference := strings.Contains(code, "go doc ./"+dir+"\n") || strings.Contains(code, "go doc "+module+"/"+dir+"\n")
		if inReference || slices.Contains(mentions, path.Base(name)) {
			shown, used[dir] = append(shown, name), true
		}
	}
	for _, mention := range mentions {
		variable, member, selects := strings.Cut(mention, ".")
		ofVariable := selects && !token.IsExported(variable)
		if ofVariable {
			if receivers[variable] == "" {
				continue
			}
			mention = receivers[variable] + "." + member
		}
		fitting := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !strings.HasSuffix(name, "."+mention) })
		if needsContext := !selects || len(fitting) > 1; needsContext {
			fitting = slices.DeleteFunc(fitting, func(name string) bool { return !used[folderOf(name)] })
		}
		if len(fitting) == 1 {
			shown = append(shown, fitting[0])
		}
	}
	return shown
}

func folderOf(name string) string {
	dir, _, _ := strings.Cut(name, ".")
	return dir
}

// declaration is a top-level declaration in a test file.
type declaration struct {
	text    string
	names   []string // that it declares; for a method, the receiver's type
	uses    []string // identifiers
	imports []string // paths
	example bool     // it is an Example function
	quoted  bool     // the manual shows some of it
}

// parseDeclarations returns nothing for a test inside its package, which no user could write.
func parseDeclarations(t *testing.T, source string, blocks []string) (declarations []*declaration) {
	blocks = slices.DeleteFunc(slices.Clone(blocks), func(block string) bool { return !strings.Contains(source, block) })
	file, err := parser.ParseFile(token.NewFileSet(), "", source, parser.SkipObjectResolution)
	require.NoError(t, err)
	if !strings.HasSuffix(file.Name.Name, "_test") {
		return nil
	}
	imports := map[string]string{}
	for _, spec := range file.Imports {
		imported := strings.Trim(spec.Path.Value, `"`)
		imports[path.Base(imported)] = imported
	}
	for _, decl := range file.Decls {
		start, end := int(decl.Pos()-file.FileStart), int(decl.End()-file.FileStart)
		d := &declaration{text: source[start:end], names: declaredNames(decl)}
		d.example = strings.HasPrefix(d.text, "func Example")
		d.quoted = slices.ContainsFunc(blocks, func(block string) bool {
			at := strings.Index(source, block)
			return at < end && start < at+len(block)
		})
		for n := range ast.Preorder(decl) {
			switch n := n.(type) {
			case *ast.Ident:
				d.uses = append(d.uses, n.Name)
			case *ast.SelectorExpr:
				if x, ok := n.X.(*ast.Ident); ok && imports[x.Name] != "" {
					d.imports = append(d.imports, imports[x.Name])
				}
			}
		}
		declarations = append(declarations, d)
	}
	return declarations
}

func declaredNames(decl ast.Decl) (names []string) {
	for n := range ast.Preorder(decl) {
		switch n := n.(type) {
		case *ast.FuncDecl:
			if n.Recv == nil {
				return []string{n.Name.Name}
			}
			return []string{strings.TrimPrefix(types.ExprString(n.Recv.List[0].Type), "*")}
		case *ast.TypeSpec:
			names = append(names, n.Name.Name)
		case *ast.ValueSpec:
			for _, name := range n.Names {
				names = append(names, name.Name)
			}
		}
	}
	return names
}

// selectDocumented returns the examples, the manual's code, and what those need. It omits an example
// that needs an undocumented package, because that package may change freely.
func selectDocumented(t *testing.T, all []*declaration, packages []string) []*declaration {
	undocumented := func(imported string) bool {
		dir, ours := strings.CutPrefix(imported, module+"/")
		return ours && !slices.Contains(packages, dir)
	}
	kept := map[*declaration]bool{}
	for _, root := range all {
		if !root.example && !root.quoted {
			continue
		}
		needed := root.needs(all)
		if slices.ContainsFunc(needed, func(d *declaration) bool { return slices.ContainsFunc(d.imports, undocumented) }) {
			require.False(t, root.quoted, "the manual shows %s, which needs an undocumented package", root.names)
			t.Logf("%s is omitted: it needs an undocumented package", root.names)
			continue
		}
		for _, d := range needed {
			kept[d] = true
		}
	}
	return slices.DeleteFunc(all, func(d *declaration) bool { return !kept[d] })
}

// needs returns d and the declarations that it uses, directly or not.
func (d *declaration) needs(all []*declaration) []*declaration {
	needed := []*declaration{d}
	for i := 0; i < len(needed); i++ {
		used := func(name string) bool { return slices.Contains(needed[i].uses, name) }
		for _, other := range all {
			if slices.ContainsFunc(other.names, used) && !slices.Contains(needed, other) {
				needed = append(needed, other)
			}
		}
	}
	return needed
}

func formatFile(t *testing.T, pkg string, declarations []*declaration) string {
	imports, body := map[string]bool{}, ""
	for _, d := range declarations {
		body += "\n" + d.text + "\n"
		for _, imported := range d.imports {
			imports[`"`+imported+`"`] = true
		}
	}
	text, err := format.Source(fmt.Appendf(nil, "package %s\n\nimport (\n%s\n)\n%s", pkg, strings.Join(slices.Sorted(maps.Keys(imports)), "\n"), body))
	require.NoError(t, err)
	return string(text)
}
