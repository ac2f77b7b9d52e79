package registrytest

import (
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/presence"
)

func (r *Redis) claim(c registry.Claim) registry.Done {
	if !r.leads(c.Token) {
		return r.done(registry.NotLeader)
	}
	e, ok := r.registry.get(c.Instance.Name)
	named := ok && e.epoch == c.Instance.Epoch
	claimed := r.tombs.has(c.Instance) || named && e.state == registry.Reaping
	if !claimed && !r.expected(c, e, named) {
		return r.done(registry.Changed)
	}
	r.entomb(c.Instance)
	if named && e.state != registry.Reaping {
		e.state = registry.Reaping
		r.registry.set(&r.shared, c.Instance.Name, e)
	}
	return r.done(registry.OK)
}

// expected says whether things are as the claim has seen them. named: e is of the
// claimed epoch.
func (r *Redis) expected(c registry.Claim, e entry, named bool) bool {
	switch {
	case c.Superseded:
		return e.epoch > c.Instance.Epoch
	case c.Expect == registry.Absent:
		beat, _ := r.beats.get(c.Instance)
		return !named && beat == c.Beat
	}
	return named && e.state == c.Expect && e.seq == c.Seq
}

func (r *Redis) reap(c registry.Reap, i registry.Item) registry.Code {
	if c.Instance == (model.Instance{}) {
		return r.reapUnowned(i, c.Age)
	}
	if !r.tombs.has(c.Instance) {
		return registry.Changed
	}
	code := registry.Missing
	rm, _ := r.rooms.get(i.Room)
	if i.Peer == "" {
		code = r.reapRoom(rm, i.Room, c.Instance)
	} else if rm != nil {
		code = r.reapPeer(rm, i, c.Instance)
	}
	r.unindex(c.Instance, i)
	return code
}

// reapUnowned deletes a room that has been without owner and peers for age.
func (r *Redis) reapUnowned(i registry.Item, age presence.Millis) registry.Code {
	rm, ok := r.rooms.get(i.Room)
	switch {
	case !ok || !rm.row.exists:
		return registry.Missing
	case i.Peer != "" || rm.row.owner != model.Instance{}:
		return registry.Changed
	case rm.peers.len() > 0 || r.Now-rm.row.released < age:
		return registry.Busy
	}
	r.deleteRoom(i.Room)
	return registry.OK
}

func (r *Redis) reapRoom(rm *room, id presence.RoomID, dead model.Instance) registry.Code {
	switch {
	case rm == nil || !rm.row.exists:
		return registry.Missing
	case rm.row.owner != dead:
		return registry.Changed
	case rm.peers.len() > 0:
		r.disown(id, rm)
		return registry.Busy
	}
	r.deleteRoom(id)
	return registry.OK
}

func (r *Redis) reapPeer(rm *room, i registry.Item, dead model.Instance) registry.Code {
	p, ok := rm.peers.get(i.Peer)
	switch {
	case !ok:
		return registry.Missing
	case p.owner != dead:
		return registry.Changed
	}
	swap(&r.shared, &r.departures, append(r.departures, Departure{Room: i.Room, Peer: i.Peer, Guest: p.guest, Owner: dead}))
	r.wrote(Write{Change: PeerDeparted, Room: i.Room, Peer: i.Peer, Guest: p.guest, Before: dead})
	r.dropPeer(rm, i, p)
	return registry.OK
}

func (r *Redis) mend(x model.Instance, i registry.Item) registry.Code {
	if x == (model.Instance{}) {
		return registry.OK
	}
	owner, _ := r.owner(i)
	if owner == x {
		if r.index(x, i) {
			return registry.Changed
		}
	} else if r.unindex(x, i) {
		return registry.Changed
	}
	return registry.OK
}

func (r *Redis) finish(c registry.Finish) registry.Done {
	switch {
	case !r.leads(c.Token):
		return r.done(registry.NotLeader)
	case !r.tombs.has(c.Instance):
		return r.done(registry.Changed)
	case r.owns(c.Instance):
		return r.done(registry.Busy)
	}
	r.forget(c.Instance)
	return r.done(registry.OK)
}

func (r *Redis) bury(c registry.Bury) registry.Done {
	if !r.leads(c.Token) {
		return r.done(registry.NotLeader)
	}
	var old []model.Instance
	for x, since := range r.tombs.all {
		if since < r.Now-c.Age && len(old) < registry.MaxPage {
			old = append(old, x)
		}
	}
	for _, x := range old {
		r.tombs.del(&r.shared, x)
		r.wrote(Write{Change: Exhumed, Before: x})
	}
	return r.done(registry.OK)
}

// indexOf says which index of x an item belongs to.
func indexOf(x model.Instance, i registry.Item) indexKey { return indexKey{x, i.Peer != ""} }

// index adds an entry, and says whether it was not there.
func (r *Redis) index(x model.Instance, i registry.Item) bool {
	k := indexOf(x, i)
	set, ok := r.indexes.get(k)
	if !ok {
		set = &table[registry.Item, struct{}]{}
		r.indexes.set(&r.shared, k, set)
	}
	if set.has(i) {
		return false
	}
	set.set(&r.shared, i, struct{}{})
	r.wrote(Write{Change: Indexed, Room: i.Room, Peer: i.Peer, After: x})
	return true
}

// unindex removes an entry, and says whether it was there.
func (r *Redis) unindex(x model.Instance, i registry.Item) bool {
	k := indexOf(x, i)
	set, ok := r.indexes.get(k)
	if !ok || !set.del(&r.shared, i) {
		return false
	}
	if set.len() == 0 {
		r.indexes.del(&r.shared, k)
	}
	r.wrote(Write{Change: Unindexed, Room: i.Room, Peer: i.Peer, Before: x})
	return true
}

// owner returns the stamp in the row of an item, and its epoch or version. Both are zero without a row.
func (r *Redis) owner(i registry.Item) (model.Instance, uint64) {
	if i.Peer == "" {
		rm := r.Room(i.Room)
		return rm.Owner, rm.Epoch
	}
	p, _ := r.Peer(i)
	return p.Owner, p.Version
}
