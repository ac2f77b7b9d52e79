package actors

import (
	"bytes"
	"cmp"
	"encoding/json"
	"encoding/json/jsontext"
	jsonv2 "encoding/json/v2"
	"reflect"
	"slices"
	"strings"
)

// This file carries the JSON members that a release does not declare from one save to the next.

// versions are three encodings of a value. Each is nil if it omits the value.
type versions struct {
	stored []byte // in the row
	before []byte // what this release knows of stored
	after  []byte // what this release knows after its Steps
}

// findUnknownFields returns known, the encoding of a t, with the unknown fields of its stored form.
func findUnknownFields(t reflect.Type, stored, known []byte) []byte {
	return (&carrier{}).carry(t, versions{stored, known, known})
}

// carryUnknownFields returns v.after with the unknown fields of v.stored, which must be an earlier
// result of this function or of findUnknownFields.
func carryUnknownFields(t reflect.Type, v versions) []byte {
	return (&carrier{normalized: true}).carry(t, v)
}

type carrier struct {
	// normalized says that stored differs from before only by its unknown fields, and not by
	// spaces or spellings. An unchanged value is then copied without parsing it.
	normalized bool
	layouts    map[reflect.Type]*layout
}

func (c *carrier) carry(t reflect.Type, v versions) []byte {
	hasNoUnknown := v.stored == nil || bytes.Equal(v.stored, v.before)
	// Only the type's own methods know what its members mean. They may have converted one.
	if hasNoUnknown || hasOwnFormat(t) {
		return v.after
	}
	if c.normalized && bytes.Equal(v.before, v.after) {
		return v.stored
	}
	stored, after := jsontext.Value(v.stored).Kind(), jsontext.Value(v.after).Kind()
	switch kind := t.Kind(); {
	case stored != after:
		return v.after
	case kind == reflect.Pointer:
		return c.carry(t.Elem(), v)
	case kind == reflect.Struct && after == jsontext.KindBeginObject:
		return c.carryFields(t, v)
	case kind == reflect.Map && after == jsontext.KindBeginObject:
		return c.carryEntries(t.Elem(), v)
	case after == jsontext.KindBeginArray:
		return c.carryElements(t.Elem(), v)
	}
	return v.after
}

func (c *carrier) carryFields(t reflect.Type, v versions) []byte {
	l, before, after := c.layoutOf(t), membersOf(v.before), membersOf(v.after)
	var unknown members
	stored := make([][]byte, len(l.fields))
	for _, m := range membersOf(v.stored) {
		if i := l.index(m.name); i >= 0 {
			stored[i] = m.value
		} else if l.ignores(m) {
			unknown = append(unknown, m)
		}
	}
	pointerMayBeNil := slices.ContainsFunc(l.fields, func(f field) bool {
		return f.behindPointer && before.index(f.name) >= 0 && after.index(f.name) < 0
	})
	for i, f := range l.fields {
		// A load would allocate the pointer again for the field.
		if gone := f.behindPointer && pointerMayBeNil && after.index(f.name) < 0; gone {
			continue
		}
		value := versions{stored: stored[i]}
		if j := before.index(f.name); j >= 0 {
			value.before = before[j].value
		}
		if j := after.index(f.name); j >= 0 {
			value.after = after[j].value
			after[j].value = c.carry(f.typ, value)
		} else if kept := c.carryOmitted(f.typ, value); kept != nil {
			quoted, _ := jsontext.AppendQuote(nil, f.name)
			after = append(after, member{f.name, quoted, kept})
		}
	}
	return append(after, unknown...).encode()
}

// carryOmitted returns the unknown fields of a struct that omitzero has left out, or nil. Unlike
// the target of a nil pointer, it still exists.
func (c *carrier) carryOmitted(t reflect.Type, v versions) []byte {
	if v.after = blank(t); v.before == nil {
		v.before = v.after
	}
	if kept := c.carry(t, v); !bytes.Equal(kept, v.after) {
		return kept
	}
	return nil
}

// blank returns JSON that leaves a t as it is.
func blank(t reflect.Type) []byte {
	switch t.Kind() {
	case reflect.Struct:
		return []byte("{}")
	case reflect.Array:
		return encodeElements(slices.Repeat([][]byte{blank(t.Elem())}, t.Len()))
	}
	return []byte("null")
}

func (c *carrier) carryEntries(t reflect.Type, v versions) []byte {
	stored, before, after := membersOf(v.stored).byName(), membersOf(v.before).byName(), membersOf(v.after)
	for i, m := range after {
		after[i].value = c.carry(t, versions{stored[m.name], before[m.name], m.value})
	}
	return after.encode()
}

// carryElements identifies an element by its known fields, because its index changes when another
// is inserted or removed. Equal elements can be told apart only in an unchanged list.
func (c *carrier) carryElements(t reflect.Type, v versions) []byte {
	stored, after := partsOf(v.stored), partsOf(v.after)
	unchanged := bytes.Equal(v.before, v.after)
	var oldIndex, newIndex map[string]int
	if !unchanged {
		oldIndex, newIndex = uniqueIndexes(partsOf(v.before)), uniqueIndexes(after)
	}
	for i, element := range after {
		origin, identified := i, true
		if !unchanged {
			_, isUnique := newIndex[string(element)]
			origin, identified = oldIndex[string(element)]
			identified = identified && isUnique
		}
		// A Go array may be longer than the stored one.
		if identified && origin < len(stored) {
			after[i] = c.carry(t, versions{stored[origin], element, element})
		}
	}
	return encodeElements(after)
}

// uniqueIndexes returns the index of each element that equals no other.
func uniqueIndexes(elements [][]byte) map[string]int {
	counts, indexes := map[string]int{}, map[string]int{}
	for _, e := range elements {
		counts[string(e)]++
	}
	for i, e := range elements {
		if counts[string(e)] == 1 {
			indexes[string(e)] = i
		}
	}
	return indexes
}

func hasOwnFormat(t reflect.Type) bool {
	encodes, decodes := ownEncoding(t)
	return encodes || decodes || implements[jsonv2.MarshalerTo](t) || implements[jsonv2.UnmarshalerFrom](t)
}

// layout describes the JSON object of a struct.
type layout struct {
	typ     reflect.Type
	fields  []field
	ignored map[string]bool // the answers of ignores
}

type field struct {
	name          string
	typ           reflect.Type
	behindPointer bool // it is promoted from an embedded pointer, which may be nil
}

func (c *carrier) layoutOf(t reflect.Type) *layout {
	if c.layouts == nil {
		c.layouts = map[reflect.Type]*layout{}
	}
	if c.layouts[t] == nil {
		c.layouts[t] = &layout{typ: t, ignored: map[string]bool{}}
		c.layouts[t].addFields(t, false, map[reflect.Type]bool{})
	}
	return c.layouts[t]
}

func (l *layout) addFields(t reflect.Type, behindPointer bool, seen map[reflect.Type]bool) {
	seen[t] = true // a struct may embed a pointer to itself
	for _, f := range savedFields(t) {
		tag, inner := strings.Split(f.Tag.Get("json"), ","), withoutPointer(f.Type)
		embedded := f.Anonymous && tag[0] == "" || slices.Contains(tag[1:], "embed")
		switch flattened := embedded && inner.Kind() == reflect.Struct; {
		case !flattened:
			l.fields = append(l.fields, field{cmp.Or(tag[0], f.Name), f.Type, behindPointer})
		case !seen[inner]:
			l.addFields(inner, behindPointer || inner != f.Type, seen)
		}
	}
}

// index returns the field into which a member is decoded, or -1.
func (l *layout) index(name string) int {
	if i := slices.IndexFunc(l.fields, func(f field) bool { return f.name == name }); i >= 0 {
		return i
	}
	return slices.IndexFunc(l.fields, func(f field) bool { return strings.EqualFold(f.name, name) })
}

// ignores asks the decoder whether a member is unknown, because tags can give it further names to
// accept. If such a member were carried, its old value would overwrite the field at the next load.
func (l *layout) ignores(m member) bool {
	ignored, asked := l.ignored[m.name]
	if !asked {
		probe := members{{quoted: m.quoted, value: []byte("null")}}.encode()
		ignored = jsonv2.Unmarshal(probe, reflect.New(l.typ).Interface(), json.DefaultOptionsV1(), jsonv2.RejectUnknownMembers(true)) != nil
		l.ignored[m.name] = ignored
	}
	return ignored
}
