package trackfile

import (
	"bytes"

	"github.com/kith-nearby/kith/cmd/internal/table"
)

// An invalid byte matters only in what is read (TF8). Files declare other encodings for the sake
// of descriptions and notes, which are not.

// beginsWithNUL reports whether one of the first two bytes of a decoded text is NUL. No format
// allows that, and each would report a syntax error where the encoding is at fault.
func beginsWithNUL(text []byte) bool { return bytes.IndexByte(text[:min(len(text), 2)], 0) >= 0 }

// garbledName reports whether the person or the device of a point is garbled. Different people
// could seem to be one, and the name of a device is stored.
func (p *point) garbledName() bool { return table.Garbled(p[fUser]) || table.Garbled(p[fDevice]) }

// garbledValue reports whether a value of a point is garbled, or its title, which may have a unit.
func (l *layout) garbledValue(p *point) bool {
	for field, value := range p {
		if value == "" {
			continue
		}
		if table.Garbled(value) || table.Garbled(l.of[field].title) {
			return true
		}
	}
	return false
}
