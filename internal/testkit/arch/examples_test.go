package arch

import (
	"fmt"
	"go/ast"
	"go/types"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// The manual's code consists of fragments, which cannot be type-checked. Calls are therefore
// recognized by their text.
var (
	goBlock       = regexp.MustCompile("(?s)```go\n(.*?)```")
	lastDiscarded = regexp.MustCompile(`\b_ :?= ([\w.]*\w)\(`)
	callStatement = regexp.MustCompile(`(?:^\s*|func\(\) \{ )(?:defer |go )?((?:\w+\.)+(\w+))\(`)
)

// documentedPackages are those whose functions the examples call.
var documentedPackages = []string{"actors", "actors/actorstest", "actors/host", "feed", "geo", "node", "presence", "sdk/go/kith"}

// infallible matches the calls that look as if they returned an error, and return none.
var infallible = regexp.MustCompile(`^(out\.\w+|strings\.Cut|room\.Saved|[chw]\.(Start|Send)|s\.Close|mux\.Handle|t\.Run|(running|callers)\.Wait)$`)

// fallibleNames returns the names of the functions and methods whose last result is an error.
func fallibleNames(t *Tree) []string {
	names := []string{"Decode", "Encode", "ListenAndServe", "RemoveAll", "Shutdown", "Unmarshal"} // of the standard library
	for _, f := range t.Go {
		if f.Test || !slices.Contains(documentedPackages, f.Dir) {
			continue
		}
		for _, decl := range f.Syntax.Decls {
			fn, ok := decl.(*ast.FuncDecl)
			if !ok || !fn.Name.IsExported() || fn.Type.Results == nil {
				continue
			}
			if results := fn.Type.Results.List; types.ExprString(results[len(results)-1].Type) == "error" {
				names = append(names, fn.Name.Name)
			}
		}
	}
	return names
}

// exampleCode returns the part of a file that users may copy.
func exampleCode(name, text string) (code string) {
	switch path.Ext(name) {
	case ".md":
		for _, block := range goBlock.FindAllStringSubmatch(text, -1) {
			code += block[1]
		}
	case ".go":
		if strings.HasPrefix(name, "examples/") || strings.Contains(text, "\nfunc Example") {
			code = text
		}
	}
	return code
}

func ignoredErrors(t *Tree) (found []string) {
	fallible := fallibleNames(t)
	for name, text := range t.Text {
		for line := range strings.Lines(exampleCode(name, string(text))) {
			call := lastDiscarded.FindStringSubmatch(line)
			if bare := callStatement.FindStringSubmatch(line); bare != nil && slices.Contains(fallible, bare[2]) {
				call = bare
			}
			if call != nil && !infallible.MatchString(call[1]) {
				found = append(found, fmt.Sprintf("%s: %s", name, strings.TrimSpace(line)))
			}
		}
	}
	slices.Sort(found)
	return found
}

func TestExamples_ignore_no_error(t *testing.T) {
	loaded, err := project()
	require.NoError(t, err)
	for _, line := range ignoredErrors(loaded) {
		t.Errorf("%s\nhandle the error, or add the call to infallible if it returns none", line)
	}
}

func TestExamples_ignored_errors_are_found(t *testing.T) {
	require.Equal(t, []string{
		"a.md: defer n.Close(ctx)",
		"a.md: state, _ := json.Marshal(s)",
		"examples/e/e.go: var _, _ = n.Ask()",
	}, ignoredErrors(tree(t, map[string]string{
		"node/node.go":    "package node\nfunc (*Node) Close() error\nvar _, _ = n.Ask()\n",
		"examples/e/e.go": "package main\nvar _, _ = n.Ask()\n",
		"a.md":            "```go\ncase x:\n\tstate, _ := json.Marshal(s)\n\tdefer n.Close(ctx)\n\t_, err := f()\n\tout.Close(c)\n```\n",
	})))
}
