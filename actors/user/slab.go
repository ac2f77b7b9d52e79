package user

import (
	"slices"

	"github.com/kith-nearby/kith/actors"
)

// Marking an object costs the collector several cache misses, even if the object has no
// pointers. The users of a shard therefore keep their dormant friends in the pages of one
// slab, and refer to them by number.

const (
	pageFriends = 2048 // 32 KiB
	// blockStep is the difference between the sizes of blocks, in friends.
	blockStep = 2
	// largestBlock bounds the number of sizes, each of which may have a partly used page.
	largestBlock = 128
	// sparePages avoids allocating a page whenever a growing table passes an unused size.
	sparePages = 4
)

// slab stores tables in blocks, which handles identify. A block can move whenever another
// is freed.
type slab struct {
	classes [largestBlock / blockStep]sizeClass
	places  []uint32 // by handle: the index of its block, or if unused the next value of unused
	unused  uint32   // the first unused handle, plus one
	spare   [][]dormant
}

// sizeClass holds the blocks of one size. It has no gaps, so its memory is returned as
// tables grow out of it or users leave.
type sizeClass struct {
	slab          *slab
	size, perPage uint32
	pages         [][]dormant
	handles       []uint32 // by block

	// own is the storage of one table that is too large for a slab, or has none. Its class has no other field.
	own []dormant
}

// slabOf returns the slab of the shard that runs this Step, or nil if there is no shard.
func slabOf(out *actors.Outbox) *slab {
	if out.Shared == nil {
		return nil
	}
	if out.Shared.Value == nil {
		s := new(slab)
		for i := range s.classes {
			size := uint32(i+1) * blockStep
			s.classes[i] = sizeClass{slab: s, size: size, perPage: pageFriends / size}
		}
		out.Shared.Value = s
	}
	s, _ := out.Shared.Value.(*slab)
	return s
}

func (c *sizeClass) block(i uint32) []dormant {
	return c.pages[i/c.perPage][i%c.perPage*c.size:][:c.size:c.size]
}

// allocate returns the handle of a new block, whose contents are undefined.
func (c *sizeClass) allocate() (handle uint32) {
	s, i := c.slab, uint32(len(c.handles))
	if i%c.perPage == 0 {
		c.pages = append(c.pages, s.page())
	}
	if s.unused == 0 {
		handle, s.places = uint32(len(s.places)), append(grown(s.places, 1), i)
	} else {
		handle = s.unused - 1
		s.unused, s.places[handle] = s.places[handle], i
	}
	c.handles = append(grown(c.handles, 1), handle)
	return handle
}

// free fills the gap with the last block.
func (c *sizeClass) free(handle uint32) {
	s, last := c.slab, uint32(len(c.handles)-1)
	gap, moved := s.places[handle], c.handles[last]
	copy(c.block(gap), c.block(last))
	c.handles[gap], s.places[moved] = moved, gap
	s.places[handle], s.unused = s.unused, handle+1
	c.handles = c.handles[:last]
	if last%c.perPage != 0 {
		return
	}
	n := len(c.pages) - 1
	if len(s.spare) < sparePages {
		s.spare = append(s.spare, c.pages[n])
	}
	c.pages[n] = nil
	c.pages = c.pages[:n]
	if len(c.handles) >= pageFriends { // a small class often empties and fills again
		c.handles, c.pages = shrunk(c.handles), shrunk(c.pages)
	}
}

func (s *slab) page() []dormant {
	n := len(s.spare) - 1
	if n < 0 {
		return make([]dormant, pageFriends)
	}
	page := s.spare[n]
	s.spare[n], s.spare = nil, s.spare[:n]
	return page
}

// dormantTable is a user's list of dormant friends. The zero value is empty.
type dormantTable struct {
	class     *sizeClass // nil = no storage
	handle, n uint32
}

func (d *dormantTable) inSlab() bool { return d.class != nil && d.class.slab != nil }

func (d *dormantTable) ownsStorage() bool { return d.class != nil && d.class.slab == nil }

func (d *dormantTable) len() int { return int(d.n) }

// all returns the friends. The slice is valid until insert, trim or the end of the Step.
func (d *dormantTable) all() []dormant { return d.storage()[:d.n] }

func (d *dormantTable) storage() []dormant {
	switch {
	case d.class == nil:
		return nil
	case d.class.slab == nil:
		return d.class.own
	}
	return d.class.block(d.class.slab.places[d.handle])
}

// insert puts f at index i. If the table must grow, it gets room for so many more.
func (d *dormantTable) insert(s *slab, i int, f dormant, room int) {
	if n := d.len(); n == len(d.storage()) {
		if d.ownsStorage() {
			room = max(room, 1+n/16) // as in grown
		}
		d.move(s, n+room)
	}
	d.n++
	all := d.all()
	copy(all[i+1:], all[i:])
	all[i] = f
}

func (d *dormantTable) delete(i int) {
	all := d.all()
	copy(all[i:], all[i+1:])
	d.n--
}

// clear empties the table and keeps its storage.
func (d *dormantTable) clear() { d.n = 0 }

// trim gives unused memory back. Own storage is kept until a fifth is unused, since replacing
// it makes garbage.
func (d *dormantTable) trim(s *slab) {
	if d.inSlab() && d.n+blockStep <= d.class.size || d.ownsStorage() && 5*d.len() <= 4*len(d.class.own) {
		d.move(s, d.len())
	}
}

// move gives the table new storage for at least size friends, in s if possible. s may be nil.
func (d *dormantTable) move(s *slab, size int) {
	to := dormantTable{n: d.n}
	switch {
	case size == 0:
	case s == nil || size > largestBlock:
		own := slices.Grow([]dormant(nil), size)
		to.class = &sizeClass{own: own[:cap(own)]}
	default:
		to.class = &s.classes[(size-1)/blockStep]
		to.handle = to.class.allocate()
	}
	copy(to.storage(), d.all())
	if d.inSlab() {
		d.class.free(d.handle)
	}
	*d = to
}

// Release implements scratch.Releaser. The State keeps a copy of its friends for AfterCrash.
func (s *State) Release() {
	if s.dormant.inSlab() {
		s.dormant.move(nil, s.dormant.len())
	}
}
