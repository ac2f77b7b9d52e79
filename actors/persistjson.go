package actors

import (
	"bytes"
	"encoding/json"
	"encoding/json/jsontext"
	jsonv2 "encoding/json/v2"
	"fmt"
	"slices"
)

// stateOptions write the bytes of json.Marshal, but refuse the strings that it would change.
var stateOptions = jsonv2.JoinOptions(json.DefaultOptionsV1(), jsontext.AllowInvalidUTF8(false))

func encodeState(p Persistent) []byte {
	// This error is left out, because it may quote a string or a map's key.
	if state, err := jsonv2.Marshal(p, stateOptions); err == nil {
		return state
	}
	// The options also refuse raw JSON that is not Unicode, which json.Marshal leaves as it is.
	state := encodeLoosely(p)
	skipRaw := jsonv2.MarshalToFunc(func(out *jsontext.Encoder, _ json.Marshaler) error { return out.WriteToken(jsontext.String("")) })
	if _, err := jsonv2.Marshal(p, stateOptions, jsonv2.WithMarshalers(skipRaw)); err != nil {
		panic(invalidUTF8InState(fmt.Sprintf("actors.Persist: a string in %T is not valid UTF-8; use []byte, or strings.ToValidUTF8", p)))
	}
	return state
}

// encodeLoosely replaces the bytes of a string that are not UTF-8.
func encodeLoosely(p Persistent) []byte {
	state, err := json.Marshal(p)
	if err != nil {
		panic(unwritableState(fmt.Sprintf("actors.Persist: cannot encode %T: %v", p, err)))
	}
	return state
}

// partsOf returns the elements of a JSON array, or the names and values of an object in turn. They
// share the memory of text, which must be valid JSON or empty.
func partsOf(text []byte) (parts [][]byte) {
	in := jsontext.NewDecoder(bytes.NewBuffer(text), json.DefaultOptionsV1())
	if _, err := in.ReadToken(); err != nil {
		return nil
	}
	for {
		if kind := in.PeekKind(); kind == jsontext.KindEndObject || kind == jsontext.KindEndArray {
			return parts
		}
		part, err := in.ReadValue()
		if err != nil { // text is not an object or an array
			return parts
		}
		end := int(in.InputOffset())
		parts = append(parts, text[end-len(part):end])
	}
}

func encodeElements(elements [][]byte) []byte {
	return slices.Concat([]byte("["), bytes.Join(elements, []byte(",")), []byte("]"))
}

type member struct {
	name          string
	quoted, value []byte // as they were written
}

// members are those of a JSON object, in their order.
type members []member

func membersOf(object []byte) (all members) {
	for pair := range slices.Chunk(partsOf(object), 2) {
		name, _ := jsontext.AppendUnquote(nil, pair[0]) // it replaces invalid UTF-8, as the decoder does
		all = append(all, member{string(name), pair[0], pair[1]})
	}
	return all
}

func (all members) index(name string) int {
	return slices.IndexFunc(all, func(m member) bool { return m.name == name })
}

func (all members) byName() map[string][]byte {
	values := make(map[string][]byte, len(all))
	for _, m := range all {
		values[m.name] = m.value
	}
	return values
}

func (all members) encode() []byte {
	object := []byte{'{'}
	for i, m := range all {
		if i > 0 {
			object = append(object, ',')
		}
		object = append(object, m.quoted...)
		object = append(object, ':')
		object = append(object, m.value...)
	}
	return append(object, '}')
}
