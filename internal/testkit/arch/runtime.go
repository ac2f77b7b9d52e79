package arch

import (
	"go/ast"
	"path"
	"slices"
	"strings"
)

// effectKinds is the number of constants of actors.EffectKind.
const effectKinds = 24

// CheckRuntime is R11.
func CheckRuntime(t *Tree) (breaches []Breach) {
	effects := 0
	for _, f := range t.Go {
		for _, spec := range f.Imports() {
			to, _ := internal(importPath(spec))
			if f.Dir == "actors/host" && !f.Test && !strings.HasPrefix(path.Base(f.Path), "ports") && slices.Contains([]string{"presence", "internal/registry"}, to) {
				breaches = append(breaches, Breach{t.at(spec.Pos()), "in the host, only ports*.go may import " + to})
			}
		}
		for _, decl := range f.Syntax.Decls {
			if group, ok := decl.(*ast.GenDecl); ok && f.Dir == "actors" && slices.ContainsFunc(group.Specs, isEffectKind) {
				if effects += len(group.Specs); effects > effectKinds {
					breaches = append(breaches, Breach{t.at(group.Pos()), "a new effect: use Call and register a service instead"})
				}
			}
		}
	}
	return breaches
}

func isEffectKind(spec ast.Spec) bool {
	value, ok := spec.(*ast.ValueSpec)
	return ok && value.Type != nil && root(value.Type) != nil && root(value.Type).Name == "EffectKind"
}
