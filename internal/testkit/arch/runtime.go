package arch

import (
	"go/ast"
	"slices"
	"strings"
)

// runtimeLayer is the actor runtime, and what it may import. Package actors is a part of it, but also
// has the events of room actors, which contain the types of presence.
var runtimeLayer = []string{
	"actors/host", "internal/actor/life/...", "internal/actor/port", "internal/actor/scratch", "internal/actor/transit", "internal/mesh",
}

// serverEffects is the number of effects in package protocol.
const serverEffects = 16

// CheckRuntime is R11.
func CheckRuntime(t *Tree) (breaches []Breach) {
	allowed := slices.Concat(runtimeLayer, []string{"actors", "internal/sys/...", "internal/work/..."})
	effects := 0
	for _, f := range t.Go {
		if f.Test {
			continue
		}
		for _, spec := range f.Imports() {
			if to, ours := internal(importPath(spec)); ours && matchesAny(runtimeLayer, f.Dir) && !matchesAny(allowed, to) {
				breaches = append(breaches, Breach{t.at(spec.Pos()), "the runtime imports " + to + " of the server: add a trait or a method to package port"})
			}
		}
		for _, decl := range f.Syntax.Decls {
			if group, ok := decl.(*ast.GenDecl); ok && f.Dir == protocolDir && slices.ContainsFunc(group.Specs, isEffectKind) {
				if effects += len(group.Specs); effects > serverEffects {
					breaches = append(breaches, Breach{t.at(group.Pos()), "a new effect: use Call and register a service instead"})
				}
			}
		}
	}
	return breaches
}

func isEffectKind(spec ast.Spec) bool {
	value, ok := spec.(*ast.ValueSpec)
	return ok && strings.HasSuffix(value.Names[0].Name, "Effect")
}
