package arch

import (
	"go/ast"
	"slices"
)

// CheckVisibility is R14. Tests are free, since an oracle must state the rule by itself.
func CheckVisibility(t *Tree) []Breach {
	var breaches []Breach
	excused := map[string]bool{}
	for _, f := range t.Go {
		if f.Test || slices.Contains(kits, f.Dir) {
			continue
		}
		for n := range ast.Preorder(f.Syntax) {
			call, ok := n.(*ast.CallExpr)
			if ok && combinesShares(call) && !excuse(shareCombiners, f.Path, excused) && !excuse(shareCombiners, f.Dir, excused) {
				breaches = append(breaches, Breach{t.at(n.Pos()), "shares are combined by hand: ask a visibility.Pair"})
			}
		}
	}
	return append(breaches, stale("shareCombiners", shareCombiners, excused)...)
}

// combinesShares goes by names, because the types of other packages are not loaded.
func combinesShares(call *ast.CallExpr) bool {
	name := lastName(call.Fun)
	return name == "Tighter" || (name == "max" || name == "Tightest") && slices.ContainsFunc(call.Args, func(arg ast.Expr) bool {
		inner, ok := arg.(*ast.CallExpr)
		return ok && lastName(inner.Fun) == "At" || lastName(arg) == "Mode"
	})
}

func lastName(x ast.Expr) string {
	switch x := x.(type) {
	case *ast.Ident:
		return x.Name
	case *ast.SelectorExpr:
		return x.Sel.Name
	}
	return ""
}
