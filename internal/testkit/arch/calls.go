package arch

import (
	"fmt"
	"go/ast"
	"go/token"
	"go/types"
	"slices"
)

// CheckCores is R4.
func CheckCores(t *Tree) []Breach {
	var breaches []Breach
	for _, f := range t.Go {
		if f.Test || !slices.Contains(pure, f.Dir) {
			continue
		}
		for _, spec := range f.Imports() {
			p := importPath(spec)
			if p == "log/slog" && slices.Contains(logValuers, f.Path) {
				continue
			}
			for pattern, why := range coreImports {
				if matches(pattern, p) {
					breaches = append(breaches, Breach{t.at(spec.Pos()), fmt.Sprintf("%s imports %s: %s", f.Dir, p, why)})
				}
			}
		}
		ast.Inspect(f.Syntax, func(n ast.Node) bool {
			if what := t.impure(n); what != "" {
				breaches = append(breaches, Breach{t.at(n.Pos()), what})
			}
			return true
		})
	}
	return breaches
}

// impure says what a node does that no Core does, or "".
func (t *Tree) impure(n ast.Node) string {
	switch n := n.(type) {
	case *ast.GoStmt:
		return "a go statement: a Core has no goroutine; append an effect"
	case *ast.ChanType, *ast.SendStmt, *ast.SelectStmt:
		return "a channel: a Core is sent messages and appends effects"
	case *ast.UnaryExpr:
		if n.Op == token.ARROW {
			return "a channel: a Core is sent messages and appends effects"
		}
	case *ast.SelectorExpr:
		pkg := t.selected(n)
		rule, ok := coreCalls[pkg]
		if !ok {
			return ""
		}
		forbidden := slices.Contains(rule.names, n.Sel.Name)
		if rule.names == nil {
			forbidden = !slices.Contains(rule.allow, n.Sel.Name)
		}
		if forbidden {
			return fmt.Sprintf("%s.%s: %s", packageName(pkg), n.Sel.Name, rule.why)
		}
	}
	return ""
}

// CheckAssertions is R12. It also covers the interfaces named Store that other packages declare.
func CheckAssertions(t *Tree) []Breach {
	var breaches []Breach
	for _, f := range t.Go {
		if f.Test || slices.Contains(kits, f.Dir) {
			continue
		}
		checked := map[ast.Expr]bool{}
		ast.Inspect(f.Syntax, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.AssignStmt:
				checked[n.Rhs[0]] = len(n.Lhs) > len(n.Rhs)
			case *ast.TypeAssertExpr:
				to, ok := n.Type.(*ast.SelectorExpr)
				if !ok || checked[n] {
					break
				}
				// By name, because the type checker skips the type if it cannot resolve the operand.
				if pkg := types.ExprString(to.X); pkg == "store" || pkg == "database" || to.Sel.Name == "Store" {
					breaches = append(breaches, Breach{t.at(n.Pos()), fmt.Sprintf(
						"an unchecked assertion to %s: take a database.DB, and embed the interface there", types.ExprString(to))})
				}
			}
			return true
		})
	}
	return breaches
}

// CheckGlobals is R5. Tests are free.
func CheckGlobals(t *Tree) (breaches []Breach) {
	add := func(n ast.Node, what string) { breaches = append(breaches, Breach{t.at(n.Pos()), what}) }
	excused := map[string]bool{}
	for _, f := range t.Go {
		if f.Test {
			continue
		}
		for n := range ast.Preorder(f.Syntax) {
			switch n := n.(type) {
			case *ast.ImportSpec:
				if n.Name != nil && n.Name.Name == "." {
					add(n, "a dot import: name the package where it is used")
				}
			case *ast.SelectorExpr:
				pkg := t.selected(n)
				for _, rule := range globalCalls {
					if rule.pkg == pkg && slices.Contains(rule.names, n.Sel.Name) && !slices.Contains(rule.except, f.Dir) {
						add(n, fmt.Sprintf("%s.%s: %s", packageName(pkg), n.Sel.Name, rule.why))
					}
				}
			case *ast.FuncDecl:
				if n.Recv == nil && n.Name.Name == "init" && !excuse(inits, f.Path, excused) {
					add(n, "an init function: it runs for whoever imports the package; make it a constructor that main calls")
				}
				for _, target := range assigned(n) {
					v, ok := t.Types.Uses[root(target)].(*types.Var)
					if ok && v.Kind() == types.PackageVar && !excuse(changedVars, f.Dir+":"+v.Name(), excused) {
						add(target, fmt.Sprintf("the package variable %s is changed: make it a field of what owns it", v.Name()))
					}
				}
			}
		}
	}
	return slices.Concat(breaches, stale("changedVars", changedVars, excused), stale("inits", inits, excused))
}

// assigned returns the expressions that a function changes: by assignment,
// by ++ and by delete and clear.
func assigned(fn *ast.FuncDecl) (targets []ast.Expr) {
	for n := range ast.Preorder(fn) {
		switch n := n.(type) {
		case *ast.AssignStmt:
			targets = append(targets, n.Lhs...)
		case *ast.IncDecStmt:
			targets = append(targets, n.X)
		case *ast.RangeStmt:
			targets = append(targets, n.Key, n.Value)
		case *ast.CallExpr:
			if id, ok := n.Fun.(*ast.Ident); ok && (id.Name == "delete" || id.Name == "clear") && len(n.Args) > 0 {
				targets = append(targets, n.Args[0])
			}
		}
	}
	return targets
}

// root is the variable that an assignment to an expression changes, if the
// expression says so. For the types T, *T and *T[K, V] it is T.
func root(x ast.Expr) *ast.Ident {
	for {
		switch e := x.(type) {
		case *ast.Ident:
			return e
		case *ast.SelectorExpr:
			x = e.X
		case *ast.IndexExpr:
			x = e.X
		case *ast.IndexListExpr:
			x = e.X
		case *ast.StarExpr:
			x = e.X
		case *ast.ParenExpr:
			x = e.X
		default:
			return nil
		}
	}
}
