package registrytest

import (
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/presence"
)

func (r *Redis) upsertPeer(c registry.UpsertPeer) registry.Done {
	_, d := r.allowed(c.Life)
	if d.Code != registry.OK {
		return d
	}
	rm, ok := r.rooms.get(c.Room)
	if !ok || !rm.row.exists || rm.row.made > c.Epoch {
		d.Code = registry.Missing
		return d
	}
	old, ok := rm.peers.get(c.Peer)
	if ok && (old.version > c.Version || old.version == c.Version && old.guest != c.Guest) {
		d.Code = registry.Changed
		return d
	}
	// What the guest had goes first; then what stood under this peer.
	if before, ok := rm.guests.get(c.Guest); ok {
		old, ok := rm.peers.get(before)
		if ok && (old.version > c.Version || old.version == c.Version && before != c.Peer) {
			d.Code = registry.Changed
			return d
		}
		if ok && before != c.Peer {
			r.dropPeer(rm, registry.Item{Room: c.Room, Peer: before}, old)
			r.unindex(old.owner, registry.Item{Room: c.Room, Peer: before})
		}
	}
	item := registry.Item{Room: c.Room, Peer: c.Peer}
	if at, _ := rm.guests.get(old.guest); ok && old.guest != c.Guest && at == c.Peer {
		rm.guests.del(&r.shared, old.guest)
	}
	if ok && old.owner != c.Instance {
		r.unindex(old.owner, item)
	}
	rm.peers.set(&r.shared, c.Peer, peerRow{guest: c.Guest, owner: c.Instance, version: c.Version, data: c.Data})
	rm.guests.set(&r.shared, c.Guest, c.Peer)
	r.wrote(Write{Change: PeerPut, Room: c.Room, Peer: c.Peer, Guest: c.Guest, Before: old.owner, After: c.Instance})
	r.index(c.Instance, item)
	return d
}

// dropPeer deletes a peer's row and what hangs on it. The index entry is the
// caller's, since it goes last.
func (r *Redis) dropPeer(rm *room, i registry.Item, p peerRow) {
	rm.peers.del(&r.shared, i.Peer)
	if at, ok := rm.guests.get(p.guest); ok && at == i.Peer {
		rm.guests.del(&r.shared, p.guest)
	}
	r.wrote(Write{Change: PeerDeleted, Room: i.Room, Peer: i.Peer, Guest: p.guest, Before: p.owner})
	r.tidy(i.Room, rm)
}

// tidy drops a room of which no key is left.
func (r *Redis) tidy(id presence.RoomID, rm *room) {
	if !rm.row.exists && rm.peers.len() == 0 && rm.guests.len() == 0 {
		r.rooms.del(&r.shared, id)
	}
}

// ownPeer returns the room and the row of a peer of life, or says why it may not
// touch it.
func (r *Redis) ownPeer(life registry.Life, i registry.Item) (*room, peerRow, registry.Done) {
	_, d := r.allowed(life)
	if d.Code != registry.OK {
		return nil, peerRow{}, d
	}
	rm, ok := r.rooms.get(i.Room)
	var p peerRow
	if ok {
		p, ok = rm.peers.get(i.Peer)
	}
	switch {
	case !ok:
		d.Code = registry.Missing
	case p.owner != life.Instance:
		d.Code = registry.Changed
	}
	return rm, p, d
}

func (r *Redis) deletePeer(c registry.DeletePeer) registry.Done {
	i := registry.Item{Room: c.Room, Peer: c.Peer}
	rm, p, d := r.ownPeer(c.Life, i)
	if d.Code == registry.OK && p.version > c.Version {
		d.Code = registry.Changed
	}
	if d.Code == registry.OK {
		r.dropPeer(rm, i, p)
		r.unindex(c.Instance, i)
	}
	return d
}
