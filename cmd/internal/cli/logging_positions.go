package cli

import (
	"fmt"
	"log/slog"
	"reflect"

	"github.com/kith-nearby/kith/geo"
)

// These end the search in a value, and in a type, that refers to itself.
const (
	maxLogDepth     = 64
	maxPrivateDepth = 8
)

// hidePositions replaces a value that has a geo.SavedPoint inside it. JSON would print that point,
// and so would fmt in an unexported field. All of the value goes, because JSON merges the fields
// of an embedded point with the others.
func hidePositions(_ []string, a slog.Attr) slog.Attr {
	if a.Value.Kind() != slog.KindAny {
		return a
	}
	value := a.Value.Any()
	if _, printsItself := value.(error); !printsItself && mayHavePosition(reflect.ValueOf(value), 0) {
		a.Value = slog.StringValue(fmt.Sprintf("%T(hidden)", value))
	}
	return a
}

func mayHavePosition(v reflect.Value, depth int) bool {
	if depth > maxLogDepth {
		return true
	}
	switch v.Kind() {
	case reflect.Pointer, reflect.Interface:
		return mayHavePosition(v.Elem(), depth+1)
	case reflect.Slice, reflect.Array, reflect.Map:
		for _, element := range v.Seq2() {
			if mayHavePosition(element, depth+1) {
				return true
			}
		}
	case reflect.Struct:
		return v.Type() == reflect.TypeFor[geo.SavedPoint]() || fieldMayHavePosition(v, depth)
	}
	return false
}

func fieldMayHavePosition(v reflect.Value, depth int) bool {
	for i := range v.NumField() {
		// Other goroutines may be changing private data, as in a context, so only its type is read.
		if field := v.Type().Field(i); field.IsExported() || field.Anonymous {
			if mayHavePosition(v.Field(i), depth+1) {
				return true
			}
		} else if typeHasPosition(field.Type, 0) {
			return true
		}
	}
	return false
}

// typeHasPosition follows no pointer, since fmt prints a nested one as an address.
func typeHasPosition(t reflect.Type, depth int) bool {
	if depth > maxPrivateDepth {
		return false
	}
	switch t.Kind() {
	case reflect.Slice, reflect.Array, reflect.Map:
		return typeHasPosition(t.Elem(), depth+1)
	case reflect.Struct:
		for i := range t.NumField() {
			if typeHasPosition(t.Field(i).Type, depth+1) {
				return true
			}
		}
	}
	return t == reflect.TypeFor[geo.SavedPoint]()
}
