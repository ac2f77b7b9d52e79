package arch

import (
	"fmt"
	"go/ast"
	"slices"
)

// HiddenRule names types of a dependency that no exported declaration may reach.
type HiddenRule struct {
	Import  string
	Package string   // the name that the import declares
	Types   []string // nil = all
	Why     string
}

// declaration is a type, or the signature of a function, at the top level of a file.
type declaration struct {
	file *File
	name string // for a method, that of its receiver's type
	expr ast.Expr
}

// CheckReach is R13. A package passes on only what its own declarations mention, so each is
// checked alone. It does not see inferred types of variables, or bodies that are inlined.
func CheckReach(t *Tree) (breaches []Breach) {
	var queue []declaration
	unreached := map[[2]string][]declaration{} // by folder and name
	for _, f := range t.Go {
		if f.Test || matches(measuring, f.Dir) {
			continue
		}
		for _, d := range declarations(f) {
			if key := [2]string{f.Dir, d.name}; ast.IsExported(d.name) {
				queue = append(queue, d)
			} else {
				unreached[key] = append(unreached[key], d)
			}
		}
	}
	for ; len(queue) > 0; queue = queue[1:] {
		d := queue[0]
		var visit func(ast.Node) bool
		visit = func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.Field: // its names are not types
				ast.Inspect(n.Type, visit)
				return false
			case *ast.SelectorExpr:
				if why := hiddenBecause(d.file, n); why != "" {
					breaches = append(breaches, Breach{t.at(n.Pos()), fmt.Sprintf(
						"importers reach %s.%s through %s: %s; put it behind an interface", n.X, n.Sel, d.name, why)})
				}
				return false
			case *ast.Ident:
				key := [2]string{d.file.Dir, n.Name}
				queue = append(queue, unreached[key]...)
				delete(unreached, key)
			}
			return true
		}
		ast.Inspect(d.expr, visit)
	}
	return breaches
}

func declarations(f *File) (all []declaration) {
	for _, decl := range f.Syntax.Decls {
		switch decl := decl.(type) {
		case *ast.FuncDecl:
			name := decl.Name
			if decl.Recv != nil {
				name = root(decl.Recv.List[0].Type)
			}
			all = append(all, declaration{f, name.Name, decl.Type})
		case *ast.GenDecl:
			for _, spec := range decl.Specs {
				switch spec := spec.(type) {
				case *ast.TypeSpec:
					all = append(all, declaration{f, spec.Name.Name, spec.Type})
				case *ast.ValueSpec:
					if i := slices.IndexFunc(spec.Names, (*ast.Ident).IsExported); i >= 0 && spec.Type != nil {
						all = append(all, declaration{f, spec.Names[i].Name, spec.Type})
					}
				}
			}
		}
	}
	return all
}

// hiddenBecause returns the reason why the type that sel names must be hidden, or "".
func hiddenBecause(f *File, sel *ast.SelectorExpr) string {
	for _, spec := range f.Imports() {
		for _, rule := range hiddenTypes {
			name := rule.Package
			if spec.Name != nil {
				name = spec.Name.Name
			}
			if importPath(spec) == rule.Import && root(sel).Name == name && (rule.Types == nil || slices.Contains(rule.Types, sel.Sel.Name)) {
				return rule.Why
			}
		}
	}
	return ""
}
