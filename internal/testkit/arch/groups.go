package arch

import "fmt"

// Group limits what all packages of one folder of internal/ know of Kith. Unlike an Arrow
// it lists what is allowed, so it also covers packages that do not exist yet.
type Group struct {
	Path string
	May  []string
	Why  string
}

// CheckGroups is R15.
func CheckGroups(t *Tree) []Breach {
	var breaches []Breach
	for _, f := range t.Go {
		for _, group := range Groups {
			if !matches(group.Path, f.Dir) {
				continue
			}
			for _, spec := range f.Imports() {
				to, ok := internal(importPath(spec))
				kitOfATest := f.Test && matchesAny(forTests, to)
				if !ok || kitOfATest || matchesAny(group.May, to) {
					continue
				}
				breaches = append(breaches, Breach{t.at(spec.Pos()), fmt.Sprintf("%s must not import %s: %s", f.Dir, to, group.Why)})
			}
		}
	}
	return breaches
}
