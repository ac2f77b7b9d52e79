package registrytest

import (
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/presence"
)

// KeyKind is a family of keys, or of entries of a sorted set.
type KeyKind uint8

// The kinds, with the fields of Key that count.
const (
	MarkerKey     KeyKind = iota
	LeaseKey              // Instance: the holder
	TermKey               // the count of terms
	RegistryKey           // Instance; only its name is in the key
	BeatEntry             // Instance: its entry of the heartbeats
	PulseKey              // Instance: its own heartbeat key
	TombEntry             // Instance: its tombstone
	VotesKey              // Instance: what it published
	RoomIndexKey          // Instance: the set of its rooms
	PeerIndexKey          // Instance: the set of its peers
	RoomKey               // Room: the row; Instance: its owner
	PeersKey              // Room: all rows of its peers
	GuestsKey             // Room: all pointers of guests
	DeparturesKey         // all departures
	EpochKey              // the greatest epoch that was given
)

// Key names something that Redis keeps and may lose by itself.
type Key struct {
	Kind     KeyKind
	Instance model.Instance
	Room     presence.RoomID
}

// Remember makes the last n steps those that Failover can lose. 0, as at the
// start, costs nothing.
func (r *Redis) Remember(n int) {
	r.keep, r.past = n, nil
}

// Failover loses the last k steps that wrote, or as many as are remembered, and
// goes on as another server. It returns how many were lost.
func (r *Redis) Failover(k int, server string) int {
	r.Server = server
	return r.back(k)
}

// Flush loses everything.
func (r *Redis) Flush() {
	r.shared = shared{last: r.last, keep: r.keep}
	r.registry, r.beats, r.pulses = table[string, entry]{}, table[model.Instance, presence.Millis]{}, table[model.Instance, presence.Millis]{}
	r.tombs, r.seen = table[model.Instance, presence.Millis]{}, table[model.Instance, published]{}
	r.indexes, r.rooms = table[indexKey, *table[registry.Item, struct{}]]{}, table[presence.RoomID, *room]{}
	r.epoch, r.leader, r.term, r.marker, r.departures = 0, lease{}, 0, "", nil
}

// PersistLease takes the time to live from the lease, as an operator's SET does.
func (r *Redis) PersistLease() {
	if r.holder() != "" {
		swap(&r.shared, &r.leader, lease{token: r.leader.token})
		r.end()
	}
}

// Keys returns all that Evict can remove, in an order that depends only on what
// was done.
func (r *Redis) Keys() []Key {
	var keys []Key
	add := func(there bool, k Key) {
		if there {
			keys = append(keys, k)
		}
	}
	add(r.marker != "", Key{Kind: MarkerKey})
	add(r.holder() != "", Key{Kind: LeaseKey, Instance: holderOf(r.leader.token)})
	add(r.term != 0, Key{Kind: TermKey})
	add(r.epoch != 0, Key{Kind: EpochKey})
	add(len(r.departures) > 0, Key{Kind: DeparturesKey})
	for name, e := range r.registry.all {
		add(true, Key{Kind: RegistryKey, Instance: model.Instance{Name: name, Epoch: e.epoch}})
	}
	for x := range r.beats.all {
		add(true, Key{Kind: BeatEntry, Instance: x})
	}
	for x, until := range r.pulses.all {
		add(r.Now < until, Key{Kind: PulseKey, Instance: x})
	}
	for x := range r.tombs.all {
		add(true, Key{Kind: TombEntry, Instance: x})
	}
	for x, p := range r.seen.all {
		add(r.Now < p.until, Key{Kind: VotesKey, Instance: x})
	}
	for k := range r.indexes.all {
		add(!k.peers, Key{Kind: RoomIndexKey, Instance: k.Instance})
		add(k.peers, Key{Kind: PeerIndexKey, Instance: k.Instance})
	}
	for id, rm := range r.rooms.all {
		add(rm.row.exists, Key{Kind: RoomKey, Room: id, Instance: rm.row.owner})
		add(rm.peers.len() > 0, Key{Kind: PeersKey, Room: id})
		add(rm.guests.len() > 0, Key{Kind: GuestsKey, Room: id})
	}
	return keys
}

// Evict removes one key, as a server short of memory or an operator may, and says
// whether it was there. OnWrite does not hear of it.
func (r *Redis) Evict(k Key) bool {
	defer r.end()
	s := &r.shared
	switch k.Kind {
	case MarkerKey:
		return swap(s, &r.marker, "") != ""
	case LeaseKey:
		had := r.holder() != ""
		swap(&r.shared, &r.leader, lease{})
		return had
	case TermKey:
		return swap(s, &r.term, 0) != 0
	case EpochKey:
		return swap(s, &r.epoch, 0) != 0
	case RegistryKey:
		return r.registry.del(s, k.Instance.Name)
	case BeatEntry:
		return r.beats.del(s, k.Instance)
	case PulseKey:
		return r.pulses.del(s, k.Instance)
	case TombEntry:
		return r.tombs.del(s, k.Instance)
	case VotesKey:
		return r.seen.del(s, k.Instance)
	case RoomIndexKey, PeerIndexKey:
		return r.indexes.del(s, indexKey{k.Instance, k.Kind == PeerIndexKey})
	case DeparturesKey:
		return len(swap(s, &r.departures, nil)) > 0
	}
	return r.evictOfRoom(k)
}

func (r *Redis) evictOfRoom(k Key) bool {
	rm, ok := r.rooms.get(k.Room)
	if !ok {
		return false
	}
	had := false
	switch k.Kind {
	case RoomKey:
		had = swap(&r.shared, &rm.row, roomRow{}).exists
	case PeersKey:
		had = clearTable(&r.shared, &rm.peers)
	case GuestsKey:
		had = clearTable(&r.shared, &rm.guests)
	}
	r.tidy(k.Room, rm)
	return had
}

func clearTable[K comparable, V any](s *shared, t *table[K, V]) bool {
	old := swap(s, t, table[K, V]{})
	return old.len() > 0
}
