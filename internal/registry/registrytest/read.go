package registrytest

import (
	"cmp"
	"slices"
	"strconv"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/presence"
)

func (r *Redis) list() registry.Listing {
	l := registry.Listing{Now: r.Now, Marker: r.marker, Server: r.Server, Holder: r.holder()}
	l.Rows = make([]registry.Row, 0, r.beats.len())
	for x := range r.beats.all {
		l.Rows = append(l.Rows, r.row(x))
	}
	slices.SortFunc(l.Rows, func(a, b registry.Row) int { return compare(a.Instance, b.Instance) })
	return l
}

// row is what heartbeats and registry say of x.
func (r *Redis) row(x model.Instance) registry.Row {
	e, _ := r.registry.get(x.Name)
	beat, _ := r.beats.get(x)
	row := registry.Row{Instance: x, Beat: beat, Latest: e.epoch, Buried: r.tombs.has(x)}
	if e.epoch == x.Epoch {
		row.Boot, row.State, row.Seq, row.Addresses = e.boot, e.state, e.seq, e.addresses
	}
	return row
}

func compare(a, b model.Instance) int {
	return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Epoch, b.Epoch))
}

func (r *Redis) votes(c registry.Votes) registry.Voted {
	var v registry.Voted
	for _, x := range c.Of {
		if p, ok := r.seen.get(x); ok && r.Now < p.until {
			v.Votes = append(v.Votes, registry.Vote{By: x, Seen: p.seen})
		}
	}
	return v
}

// The parts of a sweep, in their order.
const (
	sweepNames   = "n"
	sweepIndexes = "i"
	sweepRooms   = "r"
)

func (r *Redis) sweep(c registry.Sweep) registry.Swept {
	s := registry.Swept{Now: r.Now}
	part, from := sweepNames, uint64(0)
	if c.From != "" {
		part, from = string(c.From[:1]), number(c.From[1:])
	}
	left, next := registry.MaxPage, uint64(0)
	if part == sweepNames {
		next = r.registry.page(from, left, func(name string, e entry) {
			s.Names = append(s.Names, name)
			s.Rows = append(s.Rows, r.row(model.Instance{Name: name, Epoch: e.epoch}))
		})
		if next != 0 {
			s.Next = cursor(sweepNames, next)
			return s
		}
		part, from = sweepIndexes, 0
		left -= len(s.Names)
	}
	if part == sweepIndexes && left > 0 {
		next = r.indexes.page(from, left, func(k indexKey, _ *table[registry.Item, struct{}]) {
			s.Indexes = append(s.Indexes, k.Instance)
		})
		if next != 0 {
			s.Next = cursor(sweepIndexes, next)
			return s
		}
		part, from = sweepRooms, 0
		left -= len(s.Indexes)
	}
	if left <= 0 {
		s.Next = cursor(part, from)
		return s
	}
	if next = r.rooms.page(from, left, func(id presence.RoomID, _ *room) { s.Rooms = append(s.Rooms, id) }); next != 0 {
		s.Next = cursor(sweepRooms, next)
	}
	return s
}

func cursor(part string, n uint64) registry.Cursor {
	return registry.Cursor(part + strconv.FormatUint(n, 10))
}

// number reads a cursor of this model. What is none is the start.
func number(c registry.Cursor) uint64 {
	n, err := strconv.ParseUint(string(c), 10, 64)
	if err != nil {
		return 0
	}
	return n
}

func (r *Redis) lookRooms(c registry.LookRooms) registry.Stamps {
	stamps := make([]registry.Stamp, len(c.Rooms))
	for i, id := range c.Rooms {
		stamps[i] = registry.Stamp{Room: id}
		if rm, ok := r.rooms.get(id); ok && rm.row.exists {
			stamps[i] = rm.stamp(id)
		}
	}
	return registry.Stamps{Rooms: stamps}
}

func (rm *room) stamp(id presence.RoomID) registry.Stamp {
	return registry.Stamp{
		Room: id, Exists: rm.row.exists, Owner: rm.row.owner, Peers: rm.peers.len(), Released: rm.row.released,
	}
}

func (r *Redis) scanPeers(c registry.ScanPeers) registry.Page {
	var p registry.Page
	rm, ok := r.rooms.get(c.Room)
	if !ok {
		return p
	}
	p.Next = next(rm.peers.page(number(c.From), registry.MaxPage, func(id model.PeerID, row peerRow) {
		p.Items = append(p.Items, registry.Stamped{Item: registry.Item{Room: c.Room, Peer: id}, Owner: row.owner, Mark: row.version})
	}))
	return p
}

func (r *Redis) scanIndex(c registry.ScanIndex) registry.Page {
	var p registry.Page
	set, ok := r.indexes.get(indexKey{c.Instance, c.Peers})
	if !ok {
		return p
	}
	p.Next = next(set.page(number(c.From), registry.MaxPage, func(i registry.Item, _ struct{}) {
		p.Items = append(p.Items, registry.Stamped{Item: i, Owner: c.Instance, Mark: r.mark(i, c.Instance)})
	}))
	return p
}

// mark is the epoch of a room, or the version of a peer, that is owner's; else 0.
func (r *Redis) mark(i registry.Item, owner model.Instance) uint64 {
	if x, mark := r.owner(i); x == owner {
		return mark
	}
	return 0
}

func next(n uint64) registry.Cursor {
	if n == 0 {
		return ""
	}
	return cursor("", n)
}

func (r *Redis) buried(c registry.Buried) registry.Tombstones {
	b := make([]bool, len(c.Instances))
	for i, x := range c.Instances {
		b[i] = r.tombs.has(x)
	}
	return registry.Tombstones{Buried: b}
}

// hidden says whether rows of owner are kept from readers.
func (r *Redis) hidden(owner model.Instance, stale presence.Millis) bool {
	if owner == (model.Instance{}) {
		return false
	}
	beat, ok := r.beats.get(owner)
	e, _ := r.registry.get(owner.Name)
	return !ok || r.Now-beat >= stale || e.epoch > owner.Epoch || r.tombs.has(owner)
}

func (r *Redis) readRoom(c registry.ReadRoom) registry.RoomRow {
	rm, ok := r.rooms.get(c.Room)
	if !ok || !rm.row.exists {
		return registry.RoomRow{}
	}
	return registry.RoomRow{
		Exists: true, Hidden: r.hidden(rm.row.owner, c.Stale), Owner: rm.row.owner,
		Address: r.address(rm.row.owner), Epoch: rm.row.epoch, Peers: rm.peers.len(), Meta: rm.row.meta,
	}
}
