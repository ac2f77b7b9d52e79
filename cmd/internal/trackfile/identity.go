package trackfile

import (
	"encoding/binary"
	"fmt"
	"strings"

	"github.com/cespare/xxhash/v2"
	"golang.org/x/text/unicode/norm"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/model"
)

// Device is the device of points that name none.
const Device model.DeviceID = "import"

// The results of deviceFor and seqFor are stored. If they changed, repeating an import would
// add its rows again.

// deviceFor returns the name under which fixes of a device are imported.
func deviceFor(name model.DeviceID) model.DeviceID {
	if name != Device && !strings.HasPrefix(string(name), string(Device)+":") {
		name = Device + ":" + name
	}
	if model.DeviceCalled(string(name)) != name {
		return model.DeviceID(fmt.Sprintf("%s:%016x", Device, xxhash.Sum64String(string(name))))
	}
	// Programs that save a file again may decompose accents, change spaces, or write 7 as 7.0.
	plain := norm.NFC.String(strings.ReplaceAll(string(name), "\u00a0", " "))
	if number, ok := strings.CutSuffix(plain, ".0"); ok && strings.TrimRight(number, "-0123456789") == string(Device)+":" {
		plain = number
	}
	if len(plain) > len(name) { // it might exceed the limit
		return name
	}
	return model.DeviceID(plain)
}

// seqFor tells apart points of the same time, which Google's files have because they round
// times to minutes. It has only 16 bits, because a seq appears in cursors and must not
// reveal a position.
func seqFor(at geo.Point) uint64 {
	var b [8]byte
	binary.BigEndian.PutUint32(b[:], uint32(at.Lat))
	binary.BigEndian.PutUint32(b[4:], uint32(at.Lng))
	return xxhash.Sum64(b[:]) & 0xffff
}

// Repeats reports whether r is a copy of a stored fix: it was imported before, or the file is
// an export of that fix. GPX exports have no seq, and spreadsheets alter device names.
func (r *Row) Repeats(device model.DeviceID, stored *model.Fix) bool {
	sameSeq, samePlace := r.Fix.Seq == stored.Seq, r.Fix.At == stored.At
	switch {
	case r.Fix.TS != stored.TS:
		return false
	case r.Device == Device && samePlace:
		return true
	}
	imported := deviceFor(device)
	if samePlace && r.Fix.Seq == seqFor(r.Fix.At) { // the point has a device but no seq
		return r.Device == imported || device != imported || device == Device
	}
	return sameSeq && (r.Device == imported || samePlace && device != imported)
}
