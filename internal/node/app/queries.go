package app

import (
	"fmt"
	"maps"
	"reflect"
	"slices"

	"github.com/kith-nearby/kith/actors"
)

// checkQueries reports the listed requests whose declared answer could not cross nodes.
func (a *App) checkQueries() (faults []error) {
	for _, name := range slices.Sorted(maps.Keys(a.types)) {
		answer, declared := declaredAnswer(a.types[name])
		// An interface does not say which types the actor will answer with.
		if !declared || answer.Kind() == reflect.Interface {
			continue
		}
		if !a.listed[answer] && !needsNoEntry(answer) {
			faults = append(faults, fmt.Errorf("node.Options.Messages: %q is answered with %v; add that type", name, answer))
		}
	}
	return faults
}

// declaredAnswer returns A if m is an actors.Query[A].
func declaredAnswer(m any) (_ reflect.Type, declared bool) {
	if _, ok := m.(actors.Message); !ok {
		return nil, false
	}
	method := reflect.ValueOf(m).MethodByName("Answer")
	if !method.IsValid() || method.Type().NumOut() == 0 {
		return nil, false
	}
	answer, errorType := method.Type().Out(0), reflect.TypeFor[error]()
	ofQuery := reflect.FuncOf([]reflect.Type{reflect.TypeFor[any](), errorType}, []reflect.Type{answer, errorType}, false)
	return answer, method.Type() == ofQuery
}

// needsNoEntry reports whether the courier carries a type without an entry in Options.Messages.
func needsNoEntry(t reflect.Type) bool {
	switch reflect.Zero(t).Interface().(type) {
	case bool, string, []byte, int, int64, uint64, float64, actors.Address:
		return true
	}
	return false
}
