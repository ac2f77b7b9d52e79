package courier

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"maps"
	"math"
	"reflect"
	"slices"

	"github.com/fxamacker/cbor/v2"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/transit"
	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/presence"
)

// The item types for an application's values. A version without them skips such items.
//
//	namedType     1 byte: the sender's number for the receiving node; 1: length of the name;
//	              the name; the value as CBOR
//	questionType  8 bytes: the Ask; 1: length of the key; the key; 1: item type of the message,
//	              0 for none; the message.
//	responseType  8 bytes: the Ask; 1: the failure; 1: item type of the value, 0 for none; the value
//	trackedType   8 bytes: the Ref; 1: the hops; 1: the sender's kind; 8: its id; 4: its incarnation;
//	              1: item type of the message; the message
const (
	namedType = 62 + iota
	questionType
	responseType
	trackedType

	askHeader     = 10
	trackedHeader = askHeader + 13
)

// packed is a message that has been encoded already.
type packed struct {
	actors.Msg
	number byte
	body   []byte
}

// appTypes is Config.Types, checked.
type appTypes struct {
	byName map[string]*appType
	byType map[reflect.Type]*appType
	placed []actors.Kind
}

type appType struct {
	reflect.Type
	name      string
	addresses bool // it may contain an actors.Address
}

var appEncoder = func() cbor.EncMode {
	mode, err := cbor.EncOptions{Time: cbor.TimeRFC3339Nano}.EncMode() // the default drops fractions of a second
	if err != nil {
		panic(err) // the options are constant
	}
	return mode
}()

func newAppTypes(listed map[string]any, placed []actors.Kind) (*appTypes, error) {
	all := map[string]any{}
	for _, v := range []any{false, "", []byte{}, 0, int64(0), uint64(0), 0.0, actors.Address{}} {
		all[fmt.Sprintf("go:%T", v)] = v
	}
	maps.Copy(all, listed)
	a := &appTypes{byName: map[string]*appType{}, byType: map[reflect.Type]*appType{}, placed: slices.Clone(placed)}
	for _, name := range slices.Sorted(maps.Keys(all)) {
		t := &appType{Type: reflect.TypeOf(all[name]), name: name}
		switch {
		case name == "" || len(name) > math.MaxUint8 || t.Type == nil:
			return nil, fmt.Errorf("message type %q: it needs a name of 1 to 255 bytes, and a value other than nil", name)
		case a.byType[t.Type] != nil:
			return nil, fmt.Errorf("message type %q: %v is already registered as %q", name, t.Type, a.byType[t.Type].name)
		}
		var err error
		if t.addresses, err = inspectType(t.Type, map[reflect.Type]bool{}); err != nil {
			return nil, fmt.Errorf("message type %q: %w", name, err)
		}
		a.byName[name], a.byType[t.Type] = t, t
	}
	return a, nil
}

// content returns what a Question, a Response or a Tracked carries, and any other message itself.
func content(m actors.Message) any {
	switch m := m.(type) {
	case *transit.Question:
		return m.Message
	case *transit.Response:
		return m.Value
	case *transit.Tracked:
		return m.Message
	}
	return m
}

// pack encodes m for a node, or returns nil if m cannot cross.
func (a *appTypes) pack(m actors.Message, to mesh.Node, now presence.Micros) *packed {
	p, ok := &packed{body: make([]byte, 0, 64)}, false
	switch m := m.(type) {
	case *transit.Question:
		p.number, p.body = questionType, append(binary.LittleEndian.AppendUint64(p.body, uint64(m.Ask)), byte(len(m.Key)))
		p.body, ok = a.appendContent(append(p.body, m.Key...), m.Message, to, now)
		ok = ok && len(m.Key) <= math.MaxUint8
	case *transit.Response:
		value, failure := a.answer(m)
		p.number, p.body = responseType, append(binary.LittleEndian.AppendUint64(p.body, uint64(m.Ask)), failure)
		p.body, ok = a.appendContent(p.body, value, to, now)
	case *transit.Tracked:
		p.number, p.body = trackedType, append(binary.LittleEndian.AppendUint64(p.body, m.Ref), m.Hops, byte(m.From.Kind))
		p.body = binary.LittleEndian.AppendUint32(binary.LittleEndian.AppendUint64(p.body, m.From.ID), m.Incarnation)
		p.body, ok = a.appendContent(p.body, m.Message, to, now)
	default:
		if p.number = typeOf(m); p.number != 0 {
			p.body, ok = appendMessage(p.body, now, m)
			break
		}
		p.number = namedType
		p.body, ok = a.appendNamed(p.body, m, to)
	}
	if !ok {
		return nil
	}
	return p
}

// answer returns the value and the failure with which a Response crosses. An error whose type is
// not listed crosses as its text, with FailedType.
func (a *appTypes) answer(m *transit.Response) (value any, failure uint8) {
	err, failed := m.Value.(error)
	if !failed || a.byType[reflect.TypeOf(err)] != nil {
		return m.Value, m.Failure
	}
	return cmp.Or(fmt.Sprint(err), fmt.Sprintf("%T", err)), transit.FailedType // Sprint survives a nil pointer
}

func (a *appTypes) appendContent(b []byte, v any, to mesh.Node, now presence.Micros) (_ []byte, ok bool) {
	if v == nil {
		return append(b, 0), true
	}
	if m, ok := v.(actors.Message); ok && typeOf(m) != 0 {
		return appendMessage(append(b, typeOf(m)), now, m)
	}
	return a.appendNamed(append(b, namedType), v, to)
}

func (a *appTypes) appendNamed(b []byte, v any, to mesh.Node) (_ []byte, ok bool) {
	t := a.byType[reflect.TypeOf(v)]
	if t == nil {
		return b, false
	}
	defer func() { _ = recover() }() // in the application's marshaler; ok stays false
	body, err := appEncoder.Marshal(v)
	return append(append(append(b, byte(to), byte(len(t.name))), t.name...), body...), err == nil
}

// readHeader decodes a Question, a Response or a Tracked without its content. b continues with
// the content's item type. The result is nil for other items, and for one that is too short.
func readHeader(b []byte, number byte, from mesh.Node) (_ actors.Message, rest []byte) {
	le := binary.LittleEndian
	switch {
	case number == questionType && len(b) >= askHeader && len(b) >= askHeader+int(b[8]):
		end := askHeader - 1 + int(b[8])
		return &transit.Question{Ask: actors.Ask(le.Uint64(b)), Node: from, Key: string(b[askHeader-1 : end])}, b[end:]
	case number == responseType && len(b) >= askHeader:
		return &transit.Response{Ask: actors.Ask(le.Uint64(b)), Failure: b[8]}, b[askHeader-1:]
	case number == trackedType && len(b) >= trackedHeader:
		sender := actors.Address{Kind: actors.Kind(b[9]), Node: from, ID: le.Uint64(b[10:])}
		return &transit.Tracked{Ref: le.Uint64(b), Hops: b[8], From: sender, Incarnation: le.Uint32(b[18:])}, b[trackedHeader-1:]
	}
	return nil, b
}

// unpack decodes what pack made. The name is for the log.
func (a *appTypes) unpack(b []byte, number byte, from mesh.Node, now presence.Micros) (_ actors.Message, name string, _ outcome) {
	header, b := readHeader(b, number, from)
	if header != nil {
		number, b = b[0], b[1:]
	} else if number != namedType {
		return nil, "", badItem
	}
	v, name, result := a.readContent(b, number, from, now)
	if result != delivered {
		return nil, name, result
	}
	m, valid := v.(actors.Message)
	switch header := header.(type) {
	case *transit.Response:
		header.Value, m, valid = v, header, true
	case *transit.Question:
		header.Message, m, valid = m, header, valid || v == nil
	case *transit.Tracked:
		header.Message, m = m, header
	}
	if !valid {
		return nil, name, badItem
	}
	return m, name, delivered
}

func (a *appTypes) readContent(b []byte, number byte, from mesh.Node, now presence.Micros) (_ any, name string, _ outcome) {
	switch {
	case number == 0:
		return nil, "", delivered
	case number == namedType:
		return a.readNamed(b, from)
	case messageTypes[number] == nil:
		return nil, fmt.Sprint("number ", number), unknownItem
	}
	m, ok := readMessage(b, number, from, now)
	if !ok {
		return nil, fmt.Sprintf("%T", m), badItem
	}
	return m, "", delivered
}

func (a *appTypes) readNamed(b []byte, from mesh.Node) (_ any, name string, result outcome) {
	if len(b) < 2 || len(b) < 2+int(b[1]) {
		return nil, "", badItem
	}
	here, end := mesh.Node(b[0]), 2+int(b[1])
	t := a.byName[string(b[2:end])]
	if t == nil {
		return nil, string(b[2:end]), unknownItem
	}
	name, result = t.name, badItem
	defer func() { _ = recover() }() // in the application's unmarshaler; the result stays badItem
	v := reflect.New(t.Type)
	if cborDecoder.Unmarshal(b[end:], v.Interface()) != nil || t.Kind() == reflect.Pointer && v.Elem().IsNil() ||
		t.addresses && !(renumbering{from, here, a.placed}).apply(v.Elem()) {
		return nil, name, badItem
	}
	return v.Elem().Interface(), name, delivered
}
