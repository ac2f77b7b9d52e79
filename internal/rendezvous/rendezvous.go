// Package rendezvous assigns keys to named shards by rendezvous hashing, for the location
// cache and the location feed. The function is public (docs/feed.md) and must not change.
package rendezvous

import "github.com/cespare/xxhash/v2"

// Table holds the hash of each shard's name. Shards get equal shares of the keys, and adding
// or removing one moves only its own share. The order of the names does not matter.
type Table []uint64

// New returns the table of the named shards.
func New(names []string) Table {
	t := make(Table, len(names))
	for i, name := range names {
		t[i] = Hash(name)
	}
	return t
}

// Hash is XXH64 with seed 0.
func Hash[S ~string](key S) uint64 { return xxhash.Sum64String(string(key)) }

// Owner returns the index of the shard that has the key with this hash.
func (t Table) Owner(key uint64) int {
	best, highest := 0, uint64(0)
	if len(t) == 1 {
		return 0
	}
	for i, name := range t {
		if n := finalise(key ^ name); n > highest {
			best, highest = i, n
		}
	}
	return best
}

// finalise makes each bit of its result depend on all bits of x (the finaliser
// of SplitMix64: Steele, Lea and Flood, 2014, in Stafford's variant 13). Without
// it, the xor of two hashes would be ordered much as the names' hashes are.
func finalise(x uint64) uint64 {
	x ^= x >> 30
	x *= 0xbf58476d1ce4e5b9
	x ^= x >> 27
	x *= 0x94d049bb133111eb
	return x ^ x>>31
}
