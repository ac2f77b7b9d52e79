package sqlite

import (
	"encoding/binary"
	"math"
	"slices"

	"github.com/kith-nearby/kith/presence"
)

// marks says of most rows, without any look-up, that they are new. A slot holds
// an upper bound of the stamps of all rows of the devices that hash to it; a row
// above it cannot be in the store, since its stamp is part of what names it. Sharing a slot, an erase and a prune leave
// bounds that are too high, which costs a look-up and is never wrong.
type marks struct {
	parts [][]presence.Millis // nil = no slot of the part has been raised
	dirty []bool              // by part
}

// partSlots is how many slots make one row of the table mark: 64 KiB.
const partSlots = 8192

// markParts is how many parts there are: 1 048 576 slots, 8 MiB. A power of
// two. Stored parts depend on it, so a change of it needs a migration.
const markParts = 128

func newMarks(parts int) *marks {
	return &marks{parts: make([][]presence.Millis, parts), dirty: make([]bool, parts)}
}

// raise makes the bound of a device at least stamp. It says whether stamp was
// above it, so that a row with that stamp is provably new.
func (m *marks) raise(device uint64, stamp presence.Millis) bool {
	i := device & uint64(len(m.parts)*partSlots-1)
	slot := &m.part(int(i / partSlots))[i%partSlots]
	if stamp <= *slot {
		return false
	}
	*slot = stamp
	m.dirty[i/partSlots] = true
	return true
}

// part returns the slots of a part, which it allocates at their first use.
func (m *marks) part(n int) []presence.Millis {
	if m.parts[n] == nil {
		m.parts[n] = slices.Repeat([]presence.Millis{math.MinInt64}, partSlots)
	}
	return m.parts[n]
}

func (m *marks) encode(part int) []byte {
	b := make([]byte, 0, partSlots*8)
	for _, stamp := range m.part(part) {
		b = binary.LittleEndian.AppendUint64(b, uint64(stamp))
	}
	return b
}

// decode takes a stored part. A damaged one gets the highest bounds, which is always safe.
func (m *marks) decode(part int64, body []byte) error {
	if part < 0 || part >= int64(len(m.dirty)) {
		return errPack
	}
	at := uint64(part) * partSlots
	if len(body) != partSlots*8 {
		for i := range uint64(partSlots) {
			m.raise(at+i, math.MaxInt64)
		}
		return errPack
	}
	for i := range uint64(partSlots) {
		m.raise(at+i, presence.Millis(binary.LittleEndian.Uint64(body[8*i:])))
	}
	return nil
}
