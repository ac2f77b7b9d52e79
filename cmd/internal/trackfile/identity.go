package trackfile

import (
	"encoding/binary"
	"fmt"
	"strings"

	"github.com/cespare/xxhash/v2"
	"golang.org/x/text/unicode/norm"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/wire"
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

// The seq of a point that has none is a hash of its position, below its rank among the points of
// the same device and time. Google's files have such points, because they round times to minutes.
const (
	// The hash is short, because a seq appears in cursors and must not reveal a position.
	hashBits = 16
	hashMask = 1<<hashBits - 1
	maxRank  = wire.MaxSeq >> hashBits
)

// seqFor returns the seq of rank 0. Up to release 0.12, all points had that rank.
func seqFor(at geo.Point) uint64 {
	var b [8]byte
	binary.BigEndian.PutUint32(b[:], uint32(at.Lat))
	binary.BigEndian.PutUint32(b[4:], uint32(at.Lng))
	return xxhash.Sum64(b[:]) & hashMask
}

// Rank returns the place of a fix among the imported ones of its device and time. ok is false if its
// seq is a device's own.
func Rank(f *model.Fix) (rank uint64, ok bool) {
	return f.Seq >> hashBits, f.Seq&hashMask == seqFor(f.At)
}

// SetRank changes the seq of a fix that has a Rank. History is sorted by seq within one time.
func SetRank(f *model.Fix, rank uint64) { f.Seq = min(rank, maxRank)<<hashBits | f.Seq&hashMask }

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
	_, ranked := Rank(&r.Fix)
	if samePlace && ranked { // the point has a device but no seq of its own
		return r.Device == imported || device != imported || device == Device
	}
	return sameSeq && (r.Device == imported || samePlace && device != imported)
}
