package user

import (
	"slices"

	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/presence"
)

// The friends who are online are in State.active or in State.dormant, both in order of id.
// Handlers work on active friends only. find and everyone activate dormant ones, and the
// end of the turn packs them again. A *friend is valid until the next find, everyone, add
// or remove; after everyone, find moves nobody.

// online is the number of friends who are online.
func (s *State) online() int { return len(s.active) + s.dormant.len() }

func (s *State) activePlace(id presence.UserID) (int, bool) {
	low, n := 0, len(s.active)
	for n > 8 {
		low, n = s.halve(id, low, n)
	}
	rest := s.active[low : low+n]
	for i := range rest { // counts the smaller ids without a branch
		low += int(uint64(rest[i].user-id) >> 63)
	}
	return low, low < len(s.active) && s.active[low].user == id
}

// halve narrows the search for id among n active friends from low on. It has no branch, which
// a processor could not predict.
func (s *State) halve(id presence.UserID, low, n int) (int, int) {
	half := n / 2
	return low + half&int(int64(s.active[low+half-1].user-id)>>63), n - half
}

func (s *State) dormantPlace(id presence.UserID) (int, bool) {
	all := s.dormant.all()
	low, high := 0, len(all)
	for low < high {
		if middle := int(uint(low+high) >> 1); all[middle].id() < id {
			low = middle + 1
		} else {
			high = middle
		}
	}
	return low, low < len(all) && all[low].id() == id
}

// find returns the friend, or nil.
func (t *turn) find(id presence.UserID) *friend {
	if i, ok := t.activePlace(id); ok {
		return &t.active[i]
	}
	if i, ok := t.dormantPlace(id); ok {
		return t.activate(i)
	}
	return nil
}

// activate makes dormant friend number i active.
func (t *turn) activate(i int) *friend {
	f := t.unpack(&t.dormant.all()[i])
	t.dormant.delete(i)
	t.repack = true
	return t.insert(f)
}

func (t *turn) insert(f friend) *friend {
	i, _ := t.activePlace(f.user)
	t.repack = t.repack || len(t.active) == len(t.firstFriends)
	t.active = slices.Insert(grown(t.active, 1), i, f)
	return &t.active[i]
}

// everyone makes all friends active, and returns them.
func (t *turn) everyone() []friend {
	if t.dormant.len() == 0 {
		return t.active
	}
	all, rest := make([]friend, 0, t.online()), t.active
	for _, d := range t.dormant.all() {
		f := t.unpack(&d)
		for len(rest) > 0 && rest[0].user < f.user {
			all, rest = append(all, rest[0]), rest[1:]
		}
		all = append(all, f)
	}
	t.dormant.clear()
	t.active, t.repack = append(all, rest...), true
	return t.active
}

// add returns the friend, new if there was none.
func (t *turn) add(id presence.UserID) (f *friend, added bool) {
	if f := t.find(id); f != nil {
		return f, false
	}
	return t.insert(newFriend(id)), true
}

// store adds a friend who is not in the table, dormant if possible.
func (t *turn) store(f *friend) {
	if t.packs() && t.mayPack(f) {
		t.insertDormant(f, 1)
	} else {
		t.insert(*f)
	}
}

// insertDormant packs f. If the table must grow, it gets room for so many.
func (t *turn) insertDormant(f *friend, room int) {
	i, _ := t.dormantPlace(f.user)
	t.dormant.insert(slabOf(t.out), i, t.packed(f), room)
}

// remove drops an active friend.
func (t *turn) remove(id presence.UserID) {
	if i, ok := t.activePlace(id); ok {
		t.active, t.repack = slices.Delete(t.active, i, i+1), true
	}
}

// pack makes every friend dormant who can be, and releases unused memory.
func (t *turn) pack() {
	if t.packs() {
		candidates, kept := 0, t.active[:0]
		for i := range t.active {
			if t.active[i].bits == dormantBits {
				candidates++
			}
		}
		for i := range t.active {
			if f := &t.active[i]; t.mayPack(f) {
				t.insertDormant(f, max(candidates, 1))
				candidates--
			} else {
				kept = append(kept, *f)
			}
		}
		clear(t.active[len(kept):])
		t.active = kept
	}
	t.dormant.trim(slabOf(t.out))
	if len(t.active) > len(t.firstFriends) {
		t.active, t.firstFriends = shrunk(t.active), [len(t.firstFriends)]friend{}
		return
	}
	n := copy(t.firstFriends[:], t.active)
	clear(t.firstFriends[n:])
	t.active = t.firstFriends[:n]
}

// grown returns s if it has room for one more, else a copy with room for n more. It grows
// by a sixteenth and not to double, since most of a user's memory is in these slices, and
// append makes use of all that the allocator gives.
func grown[T any](s []T, n int) []T {
	if len(s) < cap(s) {
		return s
	}
	bigger := append([]T(nil), make([]T, len(s)+max(n, 1+len(s)/16))...)
	return bigger[:copy(bigger, s)]
}

// shrunk gives memory back if a fifth of s is unused.
func shrunk[T any](s []T) []T {
	if 5*len(s) <= 4*cap(s) {
		return append([]T(nil), s...)
	}
	return s
}

// anyAt reports whether any friend and that friend's node match.
func (s *State) anyAt(match func(presence.UserID, mesh.Node) bool) bool {
	return slices.ContainsFunc(s.active, func(f friend) bool { return match(f.id(), f.node) }) ||
		slices.ContainsFunc(s.dormant.all(), func(d dormant) bool { return match(d.id(), d.node) })
}
