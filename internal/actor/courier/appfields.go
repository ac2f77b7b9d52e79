package courier

import (
	"cmp"
	"encoding"
	"fmt"
	"reflect"
	"slices"

	"github.com/fxamacker/cbor/v2"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/presence"
)

var addressType = reflect.TypeFor[actors.Address]()

// inspectType fails if part of a value of type t would not cross, and reports whether t may
// contain an actors.Address. within holds the types that enclose t.
func inspectType(t reflect.Type, within map[reflect.Type]bool) (addresses bool, err error) {
	if t == addressType || within[t] {
		return true, nil
	}
	if t == reflect.TypeFor[presence.Position]() { // its unexported part is a cache
		return false, nil
	}
	if p := reflect.PointerTo(t); p.Implements(reflect.TypeFor[cbor.Unmarshaler]()) || p.Implements(reflect.TypeFor[encoding.BinaryUnmarshaler]()) {
		return false, nil
	}
	within[t] = true
	defer delete(within, t)
	switch t.Kind() {
	case reflect.Chan, reflect.Func, reflect.Interface, reflect.UnsafePointer, reflect.Uintptr, reflect.Complex64, reflect.Complex128:
		return false, fmt.Errorf("type %v cannot cross nodes", t)
	case reflect.Pointer, reflect.Slice, reflect.Array:
		return inspectType(t.Elem(), within)
	case reflect.Map:
		if inKeys, err := inspectType(t.Key(), within); inKeys || err != nil {
			return false, fmt.Errorf("the keys of %v cannot cross nodes", t)
		}
		return inspectType(t.Elem(), within)
	case reflect.Struct:
		for f := range t.Fields() {
			if cmp.Or(f.Tag.Get("cbor"), f.Tag.Get("json")) == "-" || f.Type.Size() == 0 {
				continue
			}
			if !f.IsExported() && (!f.Anonymous || f.Type.Kind() != reflect.Struct) {
				return false, fmt.Errorf("field %s would not cross nodes: export it, or tag it `cbor:\"-\"`", f.Name)
			}
			inField, err := inspectType(f.Type, within)
			if err != nil {
				return false, fmt.Errorf("%s: %w", f.Name, err)
			}
			addresses = addresses || inField
		}
	}
	return addresses, nil
}

// renumbering converts the addresses in a received value. Each node numbers the others
// independently, so only the two ends of the link can be identified.
type renumbering struct {
	from   mesh.Node // this node's number for the sender
	here   mesh.Node // the sender's number for this node
	placed []actors.Kind
}

// apply reports whether every address in v could be converted.
func (r renumbering) apply(v reflect.Value) bool {
	ok := true
	switch v.Kind() {
	case reflect.Pointer:
		return v.IsNil() || r.apply(v.Elem())
	case reflect.Struct:
		if v.Type() == addressType && v.CanSet() {
			return r.address(v.Addr().Interface().(*actors.Address))
		}
		for f, field := range v.Fields() {
			ok = ok && (!f.IsExported() && !f.Anonymous || r.apply(field))
		}
	case reflect.Slice, reflect.Array:
		for i := range v.Len() {
			ok = ok && r.apply(v.Index(i))
		}
	case reflect.Map:
		for key, value := range v.Seq2() {
			changed := reflect.New(value.Type()).Elem()
			changed.Set(value)
			ok = ok && r.apply(changed)
			v.SetMapIndex(key, changed)
		}
	}
	return ok
}

func (r renumbering) address(a *actors.Address) bool {
	switch {
	case *a == actors.Address{}: // an unset field
	case a.Node == r.here || slices.Contains(r.placed, a.Kind):
		a.Node = 0
	case a.Node == 0:
		a.Node = r.from
	default:
		return false
	}
	return true
}
