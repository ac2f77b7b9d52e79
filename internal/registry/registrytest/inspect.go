package registrytest

import (
	"iter"
	"slices"
	"strings"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/presence"
)

// What follows looks into the model without a command, for checks. Nothing may
// be changed while a sequence is read.

// Holder returns whose the lease is; "" = nobody's.
func (r *Redis) Holder() registry.Token { return r.holder() }

// Term returns the count of terms.
func (r *Redis) Term() uint64 { return r.term }

// Marker returns the marker; "" = none.
func (r *Redis) Marker() string { return r.marker }

// Registered returns each registry entry.
func (r *Redis) Registered() iter.Seq2[registry.Life, registry.State] {
	return func(yield func(registry.Life, registry.State) bool) {
		for name, e := range r.registry.all {
			life := registry.Life{Instance: model.Instance{Name: name, Epoch: e.epoch}, Boot: e.boot}
			if !yield(life, e.state) {
				return
			}
		}
	}
}

// Beats returns each heartbeat entry with its time.
func (r *Redis) Beats() iter.Seq2[model.Instance, presence.Millis] { return r.beats.all }

// Tombstones returns each with the time since when it stands.
func (r *Redis) Tombstones() iter.Seq2[model.Instance, presence.Millis] { return r.tombs.all }

// Entombed says whether x has a tombstone.
func (r *Redis) Entombed(x model.Instance) bool { return r.tombs.has(x) }

// RoomState is a room's row.
type RoomState struct {
	registry.Stamp
	Epoch uint64
}

// Rooms returns each room that has a row.
func (r *Redis) Rooms() iter.Seq[RoomState] {
	return func(yield func(RoomState) bool) {
		for id, rm := range r.rooms.all {
			if rm.row.exists && !yield(RoomState{rm.stamp(id), rm.row.epoch}) {
				return
			}
		}
	}
}

// Room returns one room's row; Exists says whether it has one.
func (r *Redis) Room(id presence.RoomID) RoomState {
	rm, ok := r.rooms.get(id)
	if !ok {
		return RoomState{Stamp: registry.Stamp{Room: id}}
	}
	return RoomState{rm.stamp(id), rm.row.epoch}
}

// Peer is one participant as Redis has it.
type Peer struct {
	Peer    model.PeerID
	Guest   model.GuestID
	Owner   model.Instance
	Version uint64
	Data    []byte
}

// PeersIn returns the peers of one room.
func (r *Redis) PeersIn(id presence.RoomID) (all []Peer) {
	for i, p := range r.Peers() {
		if i.Room == id {
			all = append(all, p)
		}
	}
	return all
}

// Peers returns each row of a peer, also in rooms without a row.
func (r *Redis) Peers() iter.Seq2[registry.Item, Peer] {
	return func(yield func(registry.Item, Peer) bool) {
		for id, rm := range r.rooms.all {
			for peer, row := range rm.peers.all {
				p := Peer{Peer: peer, Guest: row.guest, Owner: row.owner, Version: row.version, Data: row.data}
				if !yield(registry.Item{Room: id, Peer: peer}, p) {
					return
				}
			}
		}
	}
}

// Peer returns the row of one peer, and whether there is one.
func (r *Redis) Peer(i registry.Item) (Peer, bool) {
	rm, ok := r.rooms.get(i.Room)
	if !ok {
		return Peer{}, false
	}
	row, ok := rm.peers.get(i.Peer)
	return Peer{Peer: i.Peer, Guest: row.guest, Owner: row.owner, Version: row.version, Data: row.data}, ok
}

// PeerOf returns the row of the peer that a guest points to, and whether there is
// one.
func (r *Redis) PeerOf(g GuestOf) (Peer, bool) {
	rm, ok := r.rooms.get(g.Room)
	if !ok {
		return Peer{}, false
	}
	id, ok := rm.guests.get(g.Guest)
	if !ok {
		return Peer{}, false
	}
	return r.Peer(registry.Item{Room: g.Room, Peer: id})
}

// GuestOf is a guest of a room.
type GuestOf struct {
	Room  presence.RoomID
	Guest model.GuestID
}

// Guests returns each pointer from a guest to a peer.
func (r *Redis) Guests() iter.Seq2[GuestOf, model.PeerID] {
	return func(yield func(GuestOf, model.PeerID) bool) {
		for id, rm := range r.rooms.all {
			for guest, peer := range rm.guests.all {
				if !yield(GuestOf{id, guest}, peer) {
					return
				}
			}
		}
	}
}

// Indexed returns each entry of an index, with whose index it is.
func (r *Redis) Indexed() iter.Seq2[model.Instance, registry.Item] {
	return func(yield func(model.Instance, registry.Item) bool) {
		for k, set := range r.indexes.all {
			for i := range set.all {
				if !yield(k.Instance, i) {
					return
				}
			}
		}
	}
}

// Departure says that the reaper has removed a peer of a dead instance.
type Departure struct {
	Room  presence.RoomID
	Peer  model.PeerID
	Guest model.GuestID
	Owner model.Instance
}

// Departures returns the stream of departures, oldest first.
func (r *Redis) Departures() []Departure { return slices.Clone(r.departures) }

// Named returns each place where an instance is named, but for tombstones and
// departures, which outlive it: the keys whose Instance it is, and PeersKey for
// each row of a peer.
func (r *Redis) Named() iter.Seq2[model.Instance, Key] {
	return func(yield func(model.Instance, Key) bool) {
		for _, k := range r.Keys() {
			if k.Instance != (model.Instance{}) && k.Kind != TombEntry && !yield(k.Instance, k) {
				return
			}
		}
		for i, p := range r.Peers() {
			if !yield(p.Owner, Key{Kind: PeersKey, Instance: p.Owner, Room: i.Room}) {
				return
			}
		}
	}
}

// holderOf returns the instance that a token names, or none.
func holderOf(t registry.Token) model.Instance {
	name, _, _ := strings.Cut(string(t), ":")
	x, err := model.ParseInstance(name)
	if err != nil {
		return model.Instance{}
	}
	return x
}
