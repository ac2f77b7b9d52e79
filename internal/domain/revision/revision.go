// Package revision keeps the store's 64-bit revisions in 32 bits.
//
// The low bits have a meaning only beside asOf, the latest complete revision that their holder
// knows. They are exact from Floor(asOf) to asOf, and one value stands for all older revisions.
// When asOf moves the floor, the holder must convert its values.
package revision

import "github.com/kith-nearby/kith/internal/model"

// Floor returns the oldest revision that can be kept beside asOf. It is between 2³⁰ and 1.5 × 2³⁰
// revisions old, so all kept values can be compared as serial numbers (RFC 1982).
func Floor(asOf uint64) uint64 { return (max(asOf>>29, 2) - 2) << 29 }

// Low returns the kept form of rev, which must not be later than asOf.
func Low(rev, asOf uint64) uint32 {
	if floor := Floor(asOf); rev < floor {
		return uint32(floor - 1)
	}
	return uint32(rev)
}

// Full reverses Low. It returns 0 for a revision before the floor.
func Full(low uint32, asOf uint64) uint64 {
	if rev := Latest(low, asOf); rev >= Floor(asOf) {
		return rev
	}
	return 0
}

// Latest returns the latest revision up to asOf that has these low bits, or 0 if there is none.
func Latest(low uint32, asOf uint64) uint64 {
	return asOf - min(uint64(uint32(asOf)-low), asOf)
}

// Shares returns the kept form of the revision at which a user was last seen on one side of a place.
// A revision before the floor has the same witnesses as the floor, unless a share was widened in
// between. Then it has none. widened is the latest such change up to the floor, or any later one.
func Shares(rev, widened, asOf uint64) model.ShareRev {
	if rev >= widened {
		rev = max(rev, Floor(asOf))
	}
	return model.ShareRev(Low(rev, asOf))
}
