package courier

import (
	"encoding/binary"
	"math/rand/v2"
	"slices"
)

// The recipients of an item are a count and the differences between consecutive ids, all
// as varints. A room sends to the same users again and again, so both ends of a link
// remember long lists, and later items only name them:
//
//	8 bytes  generation: random, new whenever the sender forgets its lists
//	4        number of the list in that generation
//	…        with defineFlag, the recipients
//
// A name is never reused, so a loss cannot send a message to the wrong list.
const (
	listNameSize = 12
	shortestList = 8
	// maxListed bounds the ids in the lists of one generation: 2 MiB at the receiver.
	maxListed = 1 << 18
)

func appendIDs(b []byte, ids []uint64) []byte {
	b = binary.AppendUvarint(b, uint64(len(ids)))
	var last uint64
	for _, id := range ids {
		b, last = binary.AppendVarint(b, int64(id-last)), id
	}
	return b
}

// readIDs appends to ids what appendIDs wrote, and returns the rest of b.
func readIDs(ids []uint64, b []byte) (_ []uint64, rest []byte, ok bool) {
	count, size := binary.Uvarint(b)
	if size <= 0 || count > MaxUsers {
		return ids, nil, false
	}
	b = b[size:]
	var last uint64
	for range count {
		step, size := binary.Varint(b)
		if size <= 0 {
			return ids, nil, false
		}
		last += uint64(step)
		ids, b = append(ids, last), b[size:]
	}
	return ids, b, true
}

// sentLists holds the lists that one other node was sent. The zero value has none.
type sentLists struct {
	generation uint64
	numbers    map[string]uint32 // by the encoded list
	listed     int
}

// append sorts ids and appends the name of their list, with the list itself if it is new.
func (l *sentLists) append(b []byte, ids []uint64) (_ []byte, flag byte) {
	slices.Sort(ids)
	start := len(b)
	b = appendIDs(append(b, make([]byte, listNameSize)...), ids)
	encoded := b[start+listNameSize:]
	number, known := l.numbers[string(encoded)]
	if known {
		b, flag = b[:start+listNameSize], reuseFlag
	} else {
		if l.numbers == nil || l.listed+len(ids) > maxListed {
			*l = sentLists{generation: rand.Uint64(), numbers: map[string]uint32{}}
		}
		number, flag = uint32(len(l.numbers)), defineFlag
		l.numbers[string(encoded)] = number
		l.listed += len(ids)
	}
	binary.LittleEndian.PutUint64(b[start:], l.generation)
	binary.LittleEndian.PutUint32(b[start+8:], number)
	return b, flag
}

// receivedLists holds the lists of one other node's latest generation.
type receivedLists struct {
	generation uint64
	lists      map[uint32][]uint64
	listed     int
}

func (l *receivedLists) define(generation uint64, number uint32, ids []uint64) {
	if l.lists == nil || generation != l.generation || l.listed+len(ids) > maxListed {
		*l = receivedLists{generation: generation, lists: map[uint32][]uint64{}}
	}
	l.lists[number] = slices.Clone(ids)
	l.listed += max(len(ids), shortestList)
}

// recipients reads the recipients of an item, and returns the rest of b.
func (r *reader) recipients(b []byte, flags byte) (ids []uint64, rest []byte, _ outcome) {
	var generation uint64
	var number uint32
	if flags&(defineFlag|reuseFlag) != 0 {
		if len(b) < listNameSize {
			return nil, nil, badItem
		}
		generation, number, b = binary.LittleEndian.Uint64(b), binary.LittleEndian.Uint32(b[8:]), b[listNameSize:]
	}
	var ok bool
	if flags&reuseFlag != 0 {
		if ids, ok = r.lists.lists[number]; !ok || generation != r.lists.generation {
			return nil, nil, orphaned
		}
		return ids, b, delivered
	}
	if r.ids, b, ok = readIDs(r.ids[:0], b); !ok {
		return nil, nil, badItem
	}
	if flags&defineFlag != 0 {
		r.lists.define(generation, number, r.ids)
	}
	return r.ids, b, delivered
}
