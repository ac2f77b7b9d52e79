package registrytest

import (
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/presence"
)

func (r *Redis) pin(c registry.Pin) registry.Pinned {
	e, d := r.allowed(c.Life)
	if d.Code != registry.OK {
		return registry.Pinned{Code: d.Code, Now: r.Now}
	}
	rm, ok := r.rooms.get(c.Room)
	why := Unowned
	if ok && rm.row.exists {
		if rm.row.owner == c.Instance {
			if rm.row.epoch <= c.After {
				r.tenure(rm, c)
			}
			r.index(c.Instance, registry.Item{Room: c.Room})
			return r.pinned(rm, registry.OK)
		}
		if why = r.mayTake(rm.row.owner, c.Takeover); why == None {
			return r.pinned(rm, registry.Held)
		}
	}
	if e.state != registry.Live {
		return registry.Pinned{Code: registry.Busy, Now: r.Now}
	}
	if !ok {
		rm = &room{}
		r.rooms.set(&r.shared, c.Room, rm)
	}
	before := rm.row.owner
	r.tenure(rm, c)
	r.wrote(Write{Change: RoomOwned, Why: why, Room: c.Room, Before: before, After: c.Instance})
	if before != (model.Instance{}) {
		r.unindex(before, registry.Item{Room: c.Room})
	}
	r.index(c.Instance, registry.Item{Room: c.Room})
	return r.pinned(rm, registry.OK)
}

// tenure begins a new tenure of a room, which gets its row if it has none.
func (r *Redis) tenure(rm *room, c registry.Pin) {
	row := rm.row
	row.epoch = max(r.epoch+1, row.epoch+1, c.After+1, uint64(max(r.Now, 0)))
	swap(&r.shared, &r.epoch, row.epoch)
	if !row.exists {
		row.exists, row.meta, row.made = true, c.Meta, row.epoch
	}
	row.owner, row.released = c.Instance, 0
	swap(&r.shared, &rm.row, row)
}

func (r *Redis) pinned(rm *room, code registry.Code) registry.Pinned {
	return registry.Pinned{Code: code, Now: r.Now, Owner: rm.row.owner, Address: r.address(rm.row.owner), Epoch: rm.row.epoch}
}

// mayTake says why the rooms of an owner may be taken over, or None.
func (r *Redis) mayTake(owner model.Instance, takeover presence.Millis) Why {
	if owner == (model.Instance{}) {
		return Unowned
	}
	if r.tombs.has(owner) {
		return Buried
	}
	e, _ := r.registry.get(owner.Name)
	switch {
	case e.epoch > owner.Epoch:
		return Superseded
	case e.epoch == owner.Epoch && e.state == registry.Gone:
		return Departed
	}
	if beat, ok := r.beats.get(owner); ok && r.Now-beat >= takeover {
		return Silent
	}
	return None
}

// address returns where x is reached, if the registry has it.
func (r *Redis) address(x model.Instance) registry.Addresses {
	if e, ok := r.registry.get(x.Name); ok && e.epoch == x.Epoch {
		return e.addresses
	}
	return registry.Addresses{}
}

// owned returns the room if c's life may write and owns it in that tenure; else
// the reply says why not.
func (r *Redis) owned(life registry.Life, id presence.RoomID, epoch uint64) (*room, registry.Done) {
	_, d := r.allowed(life)
	if d.Code != registry.OK {
		return nil, d
	}
	rm, ok := r.rooms.get(id)
	if !ok || !rm.row.exists || rm.row.owner != life.Instance || rm.row.epoch != epoch {
		d.Code = registry.Changed
		return nil, d
	}
	return rm, d
}

func (r *Redis) release(c registry.Release) registry.Done {
	rm, d := r.owned(c.Life, c.Room, c.Epoch)
	if rm != nil {
		r.disown(c.Room, rm)
		r.unindex(c.Instance, registry.Item{Room: c.Room})
	}
	return d
}

// disown takes the owner from a room. The index entry is the caller's.
func (r *Redis) disown(id presence.RoomID, rm *room) {
	row := rm.row
	before := row.owner
	row.owner, row.released = model.Instance{}, r.Now
	swap(&r.shared, &rm.row, row)
	r.wrote(Write{Change: RoomOwned, Room: id, Before: before})
}

// deleteRoom deletes all keys of a room that nobody is in.
func (r *Redis) deleteRoom(id presence.RoomID) {
	rm, _ := r.rooms.get(id)
	r.rooms.del(&r.shared, id)
	r.wrote(Write{Change: RoomDeleted, Room: id, Before: rm.row.owner})
}
