package model

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"time"

	"github.com/kith-nearby/kith/presence"
)

// StrangerID is the id by which one viewer knows a stranger in one pool and epoch. Without
// the key, nobody can tell whose it is, or whether two ids belong to the same person.
//
// It is the encryption of the user (40 bits), the pool's tag (24) and the epoch (32) by a
// Feistel network that is keyed for the viewer. A forged id, or another viewer's, decrypts
// to random bits, which are not a recent epoch and an existing user.
type StrangerID [12]byte

// StrangerIDLife is how long a StrangerID stays valid after it was last shown.
const StrangerIDLife = 48 * time.Hour

func (id StrangerID) String() string {
	return presence.StrangerPrefix + base64.RawURLEncoding.EncodeToString(id[:])
}

// ParseStrangerID returns the StrangerID that String gives s for.
func ParseStrangerID(s string) (id StrangerID, ok bool) {
	if len(s) != len(presence.StrangerPrefix)+16 || s[:len(presence.StrangerPrefix)] != presence.StrangerPrefix {
		return id, false
	}
	n, err := base64.RawURLEncoding.Strict().Decode(id[:], []byte(s[len(presence.StrangerPrefix):]))
	return id, err == nil && n == len(id)
}

// ID is PoolID outside any pool.
func (s *Strangers) ID(viewer, other presence.UserID, tick int64) StrangerID {
	return s.PoolID(viewer, other, "", tick)
}

// PoolID returns the id by which viewer knows other in a pool at a tick.
func (s *Strangers) PoolID(viewer, other presence.UserID, pool string, tick int64) (id StrangerID) {
	binary.BigEndian.PutUint64(id[:], uint64(other)<<24|uint64(s.poolTag(pool)))
	binary.BigEndian.PutUint32(id[8:], uint32(s.Epoch(tick)))
	return s.permute(viewer, id, 0, 1)
}

// FeedID is the id of user on the location feed at a tick. It is a one-way hash, so it is
// not valid as any viewer's id.
func (s *Strangers) FeedID(user presence.UserID, tick int64) StrangerID {
	return s.HashedID(presence.MaxUserID, user, tick)
}

// HashedID returns the id that release 0.5 shows. Resolve cannot reverse it.
func (s *Strangers) HashedID(viewer, other presence.UserID, tick int64) StrangerID {
	h := s.hash(viewer, other, tick)
	return StrangerID(h[:len(StrangerID{})])
}

// Resolve returns the user that viewer knows by id, unless the id has expired. The caller
// must check that the user exists.
func (s *Strangers) Resolve(viewer presence.UserID, id StrangerID, now presence.Millis) (other presence.UserID, ok bool) {
	id = s.permute(viewer, id, idRounds-1, -1)
	epoch := int64(binary.BigEndian.Uint32(id[8:]))
	// Lists lag by up to a tick, and another node's clock may be ahead.
	oldest, newest := s.TickAt(now-presence.Millis(StrangerIDLife.Milliseconds()))-1, s.TickAt(now)+1
	if epoch < s.Epoch(oldest) || epoch > s.Epoch(newest) {
		return 0, false
	}
	return presence.UserID(binary.BigEndian.Uint64(id[:]) >> 24), true
}

// ShownIn reports whether viewer was given id in pool.
func (s *Strangers) ShownIn(viewer presence.UserID, id StrangerID, pool string) bool {
	id = s.permute(viewer, id, idRounds-1, -1)
	return binary.BigEndian.Uint32(id[4:])&(1<<24-1) == s.poolTag(pool)
}

// idRounds is the number of Feistel rounds, as in NIST's FF1.
const idRounds = 10

// idCipher derives the cipher of PoolID, which must be independent of Strangers.hash.
func idCipher(key []byte) cipher.Block {
	derived := sha256.Sum256(append([]byte("stranger ids "), key...))
	block, _ := aes.NewCipher(derived[:aes.BlockSize]) // the size is valid
	return block
}

// permute runs the rounds upwards to encrypt, or downwards to decrypt. Each round XORs one
// half of id with a keyed hash of the other half, the viewer and the round's number.
func (s *Strangers) permute(viewer presence.UserID, id StrangerID, round, step int) StrangerID {
	const half = len(id) / 2
	var b [aes.BlockSize]byte
	for ; round >= 0 && round < idRounds; round += step {
		from, to := round%2*half, (round+1)%2*half
		b[0], b[1] = 0, byte(round)
		binary.BigEndian.PutUint64(b[2:], uint64(viewer))
		copy(b[10:], id[from:from+half])
		s.idKey.Encrypt(b[:], b[:])
		for i := range half {
			id[to+i] ^= b[i]
		}
	}
	return id
}

// poolTag is a keyed 24-bit hash of a pool's name. It is 0 only for no pool.
func (s *Strangers) poolTag(pool string) uint32 {
	if pool == "" {
		return 0
	}
	h := sha256.Sum256([]byte(pool))
	h[0] = 1 // differs from every input of permute
	s.idKey.Encrypt(h[:], h[:])
	return max(binary.BigEndian.Uint32(h[:])>>8, 1)
}
