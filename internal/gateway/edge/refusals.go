package edge

import (
	"hash/maphash"
	"sync/atomic"
	"time"

	"github.com/kith-nearby/kith/presence"
)

// Refusal is a login that failed although the user's identity was certain.
type Refusal struct {
	At   time.Time
	Why  string
	user uint64 // a hash
}

// Refusals remembers each user's last Refusal, until that of another user takes its slot.
type Refusals [4096]atomic.Pointer[Refusal]

var refusalSeed = maphash.MakeSeed()

// RefusalsOf returns the refusals of an Auth.
func RefusalsOf(a *Auth) *Refusals { return a.refusals }

// Note records why a user's login has failed, and returns that error.
func (all *Refusals) Note(user presence.PublicID, now time.Time, why error) error {
	hash := maphash.Comparable(refusalSeed, user)
	all[hash%uint64(len(all))].Store(&Refusal{now, why.Error(), hash})
	return why
}

// Last returns the zero Refusal if none is remembered.
func (all *Refusals) Last(user presence.PublicID) Refusal {
	hash := maphash.Comparable(refusalSeed, user)
	if r := all[hash%uint64(len(all))].Load(); r != nil && r.user == hash {
		return *r
	}
	return Refusal{}
}
