package courier

import (
	"encoding/binary"
	"math"
	"reflect"
	"strings"

	"github.com/fxamacker/cbor/v2"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

var cborDecoder = func() cbor.DecMode {
	mode, err := cbor.DecOptions{
		MaxArrayElements:  1 << 20,
		IndefLength:       cbor.IndefLengthForbidden,
		TagsMd:            cbor.TagsForbidden,
		FieldNameMatching: cbor.FieldNameMatchingCaseSensitive,
		// Text is checked at the gateway. One odd name must not cost a whole room state.
		UTF8: cbor.UTF8DecodeInvalid,
	}.DecMode()
	if err != nil {
		panic(err) // the options are constant
	}
	return mode
}()

// appendCBOR appends the sender's clock and the exported fields of m.
func appendCBOR(b []byte, now presence.Micros, m actors.Message) (_ []byte, ok bool) {
	body, err := cbor.Marshal(m)
	return append(binary.LittleEndian.AppendUint64(b, uint64(now)), body...), err == nil
}

// readCBOR fills m from what appendCBOR wrote, and reports whether the result is valid.
func readCBOR(b []byte, from mesh.Node, now presence.Micros, m actors.Message) bool {
	if len(b) < 8 || cborDecoder.Unmarshal(b[8:], m) != nil {
		return false
	}
	a := arrival{from: from, sent: presence.Micros(binary.LittleEndian.Uint64(b)), now: now}
	return a.accept(reflect.ValueOf(m).Elem())
}

// arrival says where a message came from, and what time it is at both nodes.
type arrival struct {
	from      mesh.Node
	sent, now presence.Micros
}

// accept validates v and everything in it, and converts the values whose meaning
// depends on the node.
func (a *arrival) accept(v reflect.Value) bool {
	if !v.CanSet() {
		return true // unexported, so it was not decoded
	}
	if !a.acceptValue(v.Addr().Interface()) {
		return false
	}
	switch v.Kind() {
	case reflect.Pointer:
		return v.IsNil() || a.accept(v.Elem())
	case reflect.Struct:
		for i := range v.NumField() {
			if !a.accept(v.Field(i)) {
				return false
			}
		}
	case reflect.Slice:
		if v.Type() == reflect.TypeFor[[]byte]() {
			return true
		}
		for i := range v.Len() {
			if e := v.Index(i); e.Kind() == reflect.Pointer && e.IsNil() || !a.accept(e) {
				return false
			}
		}
	case reflect.Uint8:
		last, listed := enumerations[v.Type()]
		return !listed || v.Uint() <= last
	case reflect.Float32, reflect.Float64:
		return !math.IsInf(v.Float(), 0)
	}
	return true
}

// acceptValue applies the rules of single types to the value that p points to.
func (a *arrival) acceptValue(p any) bool {
	switch p := p.(type) {
	case *mesh.Node:
		*p = a.from
	case *presence.Micros:
		if *p != 0 {
			*p = timeOfAge(a.now, int64(a.sent-*p))
		}
	case *protocol.Erased:
		p.Ask = 0 // the reply would answer an unrelated question of this node
	case *protocol.Quit:
		p.Ask = 0
	case *geo.Point:
		return p.Valid()
	case *presence.PublicID:
		_, err := presence.ParseExistingID(strings.TrimPrefix(string(*p), "#")) // marks a room's actor
		return *p == "" || err == nil
	case *presence.Position:
		return p.Lasts >= 0 && p.Lasts <= model.LongestLasts
	case *protocol.RoomChanged:
		return p.Room != nil
	case *protocol.News:
		return p.News != nil
	case *model.RoomNews:
		return (p.Event != model.RoomState && p.Event != model.RoomEdited || p.State != nil) &&
			(p.Event != model.PeerCame && p.Event != model.AbsentChanged || p.Peer != nil) &&
			(p.Event != model.RoomSaid || p.Message != nil)
	}
	return true
}
