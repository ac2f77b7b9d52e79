package courier

import (
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/presence"
)

// A batch is a sequence of items. An item is one message with its recipients:
//
//	4 bytes  length of the rest
//	1        message type, see types.go
//	1        kind of the receiving actors
//	1        flags
//	…        recipients, see recipients.go
//	…        the message
//
// Fixed-size numbers are little-endian. An item that exceeds a batch is split, see
// fragments.go.
const (
	lengthSize = 4
	headerSize = 3
)

// The flags of an item.
const (
	startFlag  = 1 << iota // start the actors that do not run
	defineFlag             // remember the recipients as a list
	reuseFlag              // the recipients are a remembered list
	allFlags   = 1<<iota - 1
)

// MaxUsers is the largest number of recipients of one item.
const MaxUsers = 4000

// maxItem is the size of the largest item, in bytes.
const maxItem = 16 << 20

// usualMessage is more than the fields of most messages take, in bytes.
const usualMessage = 512

// envelope is a message and how to deliver it, without the ids of the recipients.
type envelope struct {
	message actors.Message
	kind    actors.Kind
	start   bool
}

// appendItem appends a message for at most MaxUsers actors to a batch. now is this node's clock. Nothing is
// appended if the message cannot leave its node or exceeds 16 MiB. With lists, it may reorder ids.
func appendItem(b []byte, now presence.Micros, e envelope, ids []uint64, lists *sentLists) []byte {
	number := typeOf(e.message)
	if number == 0 {
		return b
	}
	start := len(b)
	b = append(slices.Grow(b, usualMessage), 0, 0, 0, 0, number, byte(e.kind), 0)
	var flags byte
	// Every user has different friends, so the recipients of a Told are not worth a list.
	if lists != nil && len(ids) >= shortestList && number != toldType {
		b, flags = lists.append(b, ids)
	} else {
		b = appendIDs(b, ids)
	}
	if e.start {
		flags |= startFlag
	}
	b, ok := appendMessage(b, now, e.message)
	if !ok || len(b)-start > maxItem {
		return b[:start]
	}
	b[start+lengthSize+2] = flags
	binary.LittleEndian.PutUint32(b[start:], uint32(len(b)-start-lengthSize))
	return b
}

// Found counts the items of a batch.
type Found struct {
	Items   int // understood
	Unknown int // of a kind that this version does not know
	Bad     int // with something that cannot be true, or a value that this version does not know
}

// handler takes a decoded item. ids is valid until it returns.
type handler func(e envelope, ids []uint64)

// reader decodes the batches of one node, in order.
type reader struct {
	from    mesh.Node
	take    handler
	types   *appTypes                         // nil = only the types of the table are known
	reject  func(why dropReason, name string) // told of each item that is left out; may be nil
	refuse  handler                           // gets the header of such an item, see readHeader; may be nil
	lists   receivedLists
	partial assembly
	ids     []uint64 // reused for each item
}

// outcome is what became of an item.
type outcome uint8

const (
	delivered outcome = iota
	incomplete
	unknownItem
	badItem
	orphaned // it depends on an earlier item that was lost
)

// read decodes a batch. orphans counts the items that depend on a lost one.
func (r *reader) read(b []byte, now presence.Micros) (n Found, orphans int) {
	for len(b) > 0 {
		if len(b) < lengthSize || uint64(binary.LittleEndian.Uint32(b)) > uint64(len(b)-lengthSize) {
			n.Bad++ // what follows cannot be found
			break
		}
		end := lengthSize + int(binary.LittleEndian.Uint32(b))
		switch r.item(b[lengthSize:end], now) {
		case delivered:
			n.Items++
		case unknownItem:
			n.Unknown++
		case badItem:
			n.Bad++
		case orphaned:
			orphans++
		case incomplete:
		}
		b = b[end:]
	}
	return n, orphans
}

// item decodes and delivers one item, given without its length.
func (r *reader) item(b []byte, now presence.Micros) (result outcome) {
	if len(b) > 0 && b[0] == fragmentType {
		if b, result = r.partial.add(b); result != delivered {
			return result
		}
	}
	if len(b) < headerSize {
		return badItem
	}
	number, kind, flags := b[0], actors.Kind(b[1]), b[2]
	if flags&^allFlags != 0 {
		return unknownItem
	}
	// The recipients come first: a message of an unknown type can define a list too.
	ids, b, result := r.recipients(b[headerSize:], flags)
	if result != delivered {
		return result
	}
	m, result := r.message(b, number, now)
	if result != delivered {
		if header, _ := readHeader(b, number, r.from); header != nil && r.refuse != nil {
			r.refuse(envelope{message: header, kind: kind}, ids)
		}
		return result
	}
	r.take(envelope{message: m, kind: kind, start: flags&startFlag != 0}, ids)
	return delivered
}

// message decodes the message of an item. A failure is no loss on the link: the built-in actors
// answer a loss by sending their state again, which would repeat the item.
func (r *reader) message(b []byte, number byte, now presence.Micros) (m actors.Message, result outcome) {
	var name string
	switch {
	case r.types != nil && number >= namedType && number <= trackedType:
		m, name, result = r.types.unpack(b, number, r.from, now)
	case messageTypes[number] == nil:
		name, result = fmt.Sprint("number ", number), unknownItem
	default:
		var ok bool
		if m, ok = readMessage(b, number, r.from, now); !ok {
			name, result = fmt.Sprintf("%T", m), badItem
		}
	}
	if result == unknownItem && r.reject != nil {
		r.reject(unknown, name)
	} else if result == badItem && r.reject != nil {
		r.reject(bad, name)
	}
	return m, result
}
