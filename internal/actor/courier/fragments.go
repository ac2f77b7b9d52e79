package courier

import (
	"encoding/binary"
	"iter"
	"math/rand/v2"
	"slices"
)

// An item that exceeds a batch crosses as fragments, each an item in a batch of its own:
//
//	4 bytes  length of the rest
//	1        fragmentType
//	8        random id, so that fragments of two items are never joined after a loss
//	4        size of the whole item, without its length
//	4        offset of this fragment
//	…        the fragment
const fragmentHeader = 17

// fragments yields the batches that carry an item. Each is valid until the next.
func fragments(item []byte) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		whole, id, offset := item[lengthSize:], rand.Uint64(), 0
		b := make([]byte, 0, batchSize)
		for part := range slices.Chunk(whole, batchSize-lengthSize-fragmentHeader) {
			b = binary.LittleEndian.AppendUint32(b[:0], uint32(fragmentHeader+len(part)))
			b = binary.LittleEndian.AppendUint64(append(b, fragmentType), id)
			b = binary.LittleEndian.AppendUint32(b, uint32(len(whole)))
			b = binary.LittleEndian.AppendUint32(b, uint32(offset))
			if !yield(append(b, part...)) {
				return
			}
			offset += len(part)
		}
	}
}

// assembly collects the fragments of one item, at most maxItem bytes.
type assembly struct {
	id    uint64
	bytes []byte
}

// add takes a fragment without its length, and returns the item once it is complete.
func (a *assembly) add(b []byte) (item []byte, _ outcome) {
	if len(b) < fragmentHeader {
		return nil, badItem
	}
	id, part := binary.LittleEndian.Uint64(b[1:]), b[fragmentHeader:]
	size, offset := int64(binary.LittleEndian.Uint32(b[9:])), int64(binary.LittleEndian.Uint32(b[13:]))
	switch {
	case size > maxItem || offset+int64(len(part)) > size:
		return nil, badItem
	case offset == 0:
		*a = assembly{id: id}
	case id != a.id || offset != int64(len(a.bytes)):
		*a = assembly{}
		return nil, orphaned
	}
	if a.bytes = append(a.bytes, part...); int64(len(a.bytes)) < size {
		return nil, incomplete
	}
	item, *a = a.bytes, assembly{}
	return item, delivered
}
