package actors

import (
	"cmp"
	"encoding"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/kith-nearby/kith/geo"
)

// checkPersistent returns why Persist cannot restore a Core, given two fresh values of it.
func checkPersistent(fresh, another Persistent) error {
	v := reflect.ValueOf(fresh)
	if v.Kind() != reflect.Pointer || v.IsNil() {
		return errors.New("the constructor must return a pointer to a new struct")
	}
	if fresh == another {
		return errors.New("the constructor returns the same value twice, so all actors would share it; allocate a new one")
	}
	t := v.Type().Elem()
	if err := checkRow(t); err != nil {
		return err
	}
	if err := (typeCheck{}).check(t, t.String()); err != nil {
		return err
	}
	return checkDefaults(v, t.String())
}

func checkRow(t reflect.Type) error {
	for _, name := range []string{"Key", "Wake"} {
		f, found := t.FieldByName(name)
		if !found || len(f.Index) < 2 {
			return fmt.Errorf("%v.%s hides the field of actors.Row; rename it", t, name)
		}
		if t.FieldByIndex(f.Index[:len(f.Index)-1]).Type != reflect.TypeFor[Row]() {
			return fmt.Errorf("%v.%s is not the field of an actors.Row; embed that by value, and rename any other %[2]s", t, name)
		}
	}
	return nil
}

// typeCheck follows the fields that encoding/json writes. It holds the types that it has seen.
type typeCheck map[reflect.Type]bool

func (seen typeCheck) check(t reflect.Type, path string) error {
	if t == reflect.TypeFor[geo.Point]() {
		return fmt.Errorf("%s is a geo.Point, which refuses JSON; use geo.SavedPoint", path)
	}
	encodes, decodes := ownEncoding(t)
	if seen[t] || encodes && decodes {
		return nil
	}
	seen[t] = true
	if err := seen.checkParts(t, path); err != nil {
		return err
	}
	if encodes {
		return fmt.Errorf("%s has a method that encodes it, and none that decodes it; add one, or use another type", path)
	}
	return nil
}

func (seen typeCheck) checkParts(t reflect.Type, path string) error {
	switch t.Kind() {
	case reflect.Interface, reflect.Func, reflect.Chan, reflect.Complex64, reflect.Complex128, reflect.UnsafePointer:
		return fmt.Errorf("%s has the type %v, which JSON cannot restore; use another type, or unexport the field", path, t)
	case reflect.Map:
		if !isJSONKey(t.Key()) {
			return fmt.Errorf("%s has keys of the type %v, which JSON cannot restore; use strings or integers", path, t.Key())
		}
		return seen.check(t.Elem(), path)
	case reflect.Pointer, reflect.Slice, reflect.Array:
		return seen.check(t.Elem(), path)
	case reflect.Struct:
		if name := repeatedName(t, map[string]bool{}); name != "" {
			return fmt.Errorf("%s has two fields with the JSON name %q, so at most one would be saved; rename one", path, name)
		}
		for _, f := range savedFields(t) {
			if err := seen.checkField(f, path+"."+f.Name); err != nil {
				return err
			}
		}
	}
	return nil
}

func (seen typeCheck) checkField(f reflect.StructField, path string) error {
	if !f.IsExported() && f.Type.Kind() == reflect.Pointer {
		return fmt.Errorf("%s is an embedded pointer to an unexported type, which JSON cannot restore; embed it by value", path)
	}
	if err := seen.check(f.Type, path); err != nil {
		return err
	}
	// An embedded struct may hold only what is meant to stay in memory, as Row does.
	if !f.Anonymous && isOpaque(f.Type) {
		return fmt.Errorf("%s has no exported fields, so JSON would save nothing of it; export them, or unexport the field", path)
	}
	return nil
}

// repeatedName returns a JSON name that two fields of a struct or of its embedded structs have, or "".
func repeatedName(t reflect.Type, seen map[string]bool) string {
	for _, f := range savedFields(t) {
		tagged, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		name, inner := cmp.Or(tagged, f.Name), withoutPointer(f.Type)
		flattened := f.Anonymous && tagged == "" && inner.Kind() == reflect.Struct
		if !flattened {
			if seen[name] {
				return name
			}
			seen[name] = true
			continue
		}
		// A struct may embed a pointer to itself. No JSON name has a comma.
		if visited := "," + inner.String(); !seen[visited] {
			seen[visited] = true
			if name := repeatedName(inner, seen); name != "" {
				return name
			}
		}
	}
	return ""
}

// checkDefaults refuses the initial values that a load would bring back after the actor has
// removed them, because a row is decoded into a fresh value.
func checkDefaults(v reflect.Value, path string) error {
	v = reflect.Indirect(v)
	if !v.IsValid() {
		return nil
	}
	if _, decodes := ownEncoding(v.Type()); decodes {
		return nil
	}
	if v.Kind() == reflect.Map && v.Len() > 0 {
		return fmt.Errorf("%s starts with entries, which each load would add again; start with an empty map", path)
	}
	if v.Kind() == reflect.Slice || v.Kind() == reflect.Array { // the decoder reuses their elements
		for i := range v.Len() {
			if err := checkDefaults(v.Index(i), fmt.Sprintf("%s[%d]", path, i)); err != nil {
				return err
			}
		}
	}
	if v.Kind() != reflect.Struct {
		return nil
	}
	for _, f := range savedFields(v.Type()) {
		value, path := v.FieldByIndex(f.Index), path+"."+f.Name
		if isOmittable(f) && !isEmpty(value) {
			return fmt.Errorf("%s has an initial value, which a load would restore in place of an omitted zero; remove omitempty and omitzero", path)
		}
		if err := checkDefaults(value, path); err != nil {
			return err
		}
	}
	return nil
}

// savedFields returns the fields of a struct that encoding/json writes.
func savedFields(t reflect.Type) (fields []reflect.StructField) {
	for f := range t.Fields() {
		embedsStruct := f.Anonymous && withoutPointer(f.Type).Kind() == reflect.Struct
		if visible := f.IsExported() || embedsStruct; visible && f.Tag.Get("json") != "-" {
			fields = append(fields, f)
		}
	}
	return fields
}

// ownEncoding reports whether t has methods that replace the encoding and the decoding of its parts.
func ownEncoding(t reflect.Type) (encodes, decodes bool) {
	return implements[json.Marshaler](t) || implements[encoding.TextMarshaler](t),
		implements[json.Unmarshaler](t) || implements[encoding.TextUnmarshaler](t)
}

func implements[I any](t reflect.Type) bool {
	return reflect.PointerTo(t).Implements(reflect.TypeFor[I]())
}

func isJSONKey(t reflect.Type) bool {
	zero := reflect.Zero(t)
	if t.Kind() == reflect.String || zero.CanInt() || zero.CanUint() {
		return true
	}
	return t.Implements(reflect.TypeFor[encoding.TextMarshaler]()) && implements[encoding.TextUnmarshaler](t)
}

// isOpaque reports whether t is, or is a collection of, a struct of whose data JSON writes nothing.
func isOpaque(t reflect.Type) bool {
	collections := []reflect.Kind{reflect.Pointer, reflect.Slice, reflect.Array, reflect.Map}
	for seen := (typeCheck{}); !seen[t]; t = t.Elem() { // a slice or a map may contain itself
		seen[t] = true
		if encodes, _ := ownEncoding(t); encodes {
			return false
		}
		if !slices.Contains(collections, t.Kind()) {
			return t.Kind() == reflect.Struct && holdsData(t) && len(savedFields(t)) == 0
		}
	}
	return false
}

// holdsData reports whether t takes space for more than the mark of a request.
func holdsData(t reflect.Type) bool {
	if t.Kind() != reflect.Struct {
		return t.Size() > 0
	}
	for field := range t.Fields() {
		if field.Type != reflect.TypeFor[mark]() && holdsData(field.Type) {
			return true
		}
	}
	return false
}

func isOmittable(f reflect.StructField) bool {
	options := strings.Split(f.Tag.Get("json"), ",")[1:]
	return slices.Contains(options, "omitempty") || slices.Contains(options, "omitzero")
}

func isEmpty(v reflect.Value) bool {
	if v.Kind() == reflect.Map || v.Kind() == reflect.Slice {
		return v.Len() == 0
	}
	return v.IsZero()
}

func withoutPointer(t reflect.Type) reflect.Type {
	if t.Kind() == reflect.Pointer {
		return t.Elem()
	}
	return t
}
