package changes

import (
	"slices"
	"sync"

	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// spareLogins is how many logins are remembered beyond twice the users of the last sweep.
const spareLogins = 1024

// login is what a user's sockets have read from the database.
type login struct {
	user           presence.UserID
	public         presence.PublicID
	self           ports.Self
	asked, inRooms bool // see ports.SocketAccounts.Arrive

	// Guarded by remembered.mu.
	session model.Session // 0 until a socket has attached
	cards   string        // "\n" id "\t" color "\t" name for each friend shown, which is smaller than a slice
}

// remembered holds a login until a change concerns its user. The login is forgotten before the
// actor is told, so a socket that finds it after attaching gets every later change from the actor.
type remembered struct {
	mu      sync.Mutex
	byID    map[presence.UserID]*login
	byName  map[presence.PublicID]*login
	sweepAt int

	// A read in progress does not know its user's id yet, so add checks afterwards for a change.
	changes, cleared uint64
	changed          [4096]uint64 // the number of the last change, by id modulo the length
}

func (r *remembered) locked(do func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	do()
}

// find returns a user's login and a copy of it, or nil.
func (r *remembered) find(user presence.UserID) (l *login, was login) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if l = r.byID[user]; l != nil {
		was = *l
	}
	return l, was
}

func (r *remembered) forget(user presence.UserID) {
	r.locked(func() {
		r.changes++
		r.changed[user%presence.UserID(len(r.changed))] = r.changes
		r.remove(r.byID[user])
	})
}

func (r *remembered) forgetAll() {
	r.locked(func() { r.changes, r.cleared, r.byID, r.byName = r.changes+1, r.changes+1, nil, nil })
}

// remove accepts nil. The caller holds r.mu.
func (r *remembered) remove(l *login) {
	if l != nil {
		delete(r.byID, l.user)
		delete(r.byName, l.public)
	}
}

// add remembers a read that began when r.changes was asOf, and reports whether a sweep is due.
func (r *remembered) add(l *login, asOf uint64) (sweep bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if max(r.cleared, r.changed[l.user%presence.UserID(len(r.changed))]) > asOf {
		return false
	}
	if r.byID == nil {
		r.byID, r.byName = map[presence.UserID]*login{}, map[presence.PublicID]*login{}
	}
	r.byID[l.user], r.byName[l.public] = l, l
	if sweep = len(r.byID) >= r.sweepAt+spareLogins; sweep {
		r.sweepAt = len(r.byID) // other logins need not sweep too
	}
	return sweep
}

// sweep keeps only the logins of these users.
func (r *remembered) sweep(online []presence.UserID) {
	slices.Sort(online)
	r.locked(func() {
		for user, l := range r.byID {
			if _, found := slices.BinarySearch(online, user); !found {
				r.remove(l)
			}
		}
		r.sweepAt = 2 * len(r.byID)
	})
}
