package registrytest

import (
	"fmt"
	"maps"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/presence"
)

// history draws commands for a model and calls after behind each step.
func history(t *rapid.T, r *Redis, losing bool, after func()) {
	r.Now = modelStart
	m := &inMemory{Redis: r}
	p := &pair{t: t, sides: [2]*side{newSide(t, m), newSide(t, Model(registry.Default()))}, whole: !losing}
	for range rapid.IntRange(1, 120).Draw(t, "steps") {
		p.step()
		after()
	}
}

// dump is all that is in a model, in no order.
func dump(r *Redis) map[string]bool {
	all := map[string]bool{}
	add := func(format string, args ...any) { all[fmt.Sprintf(format, args...)] = true }
	for _, k := range r.Keys() {
		add("key %v", k)
	}
	for life, state := range r.Registered() {
		e, _ := r.registry.get(life.Name)
		add("registered %v %v %v", life, state, e)
	}
	for x, at := range r.Beats() {
		add("beat %v %v", x, at)
	}
	for x, at := range r.Tombstones() {
		add("tombstone %v %v", x, at)
	}
	for room := range r.Rooms() {
		rm, _ := r.rooms.get(room.Room)
		add("room %v %v", room, rm.row)
	}
	for i, p := range r.Peers() {
		add("peer %v %v", i, p)
	}
	for g, p := range r.Guests() {
		add("guest %v %v", g, p)
	}
	for x, i := range r.Indexed() {
		add("index %v %v", x, i)
	}
	for _, d := range r.Departures() {
		add("departed %v", d)
	}
	add("%v %v %v %v", r.Holder(), r.Term(), r.Marker(), r.epoch)
	return all
}

func TestRedis_failover_loses_the_last_steps(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		r := NewRedis(registry.Default())
		r.Remember(10_000)
		was := map[int]map[string]bool{0: dump(r)}
		history(t, r, true, func() {
			if len(r.past) == 0 {
				clear(was) // nothing before a flush comes back
			}
			was[len(r.past)] = dump(r)
			require.Empty(t, r.step, "every step is closed")
		})
		at := rapid.SampledFrom(slices.Sorted(maps.Keys(was))).Draw(t, "lost until")
		k := len(r.past) - at
		require.Equal(t, k, r.Failover(k, "server2"))
		require.Equal(t, was[at], dump(r))
		require.Equal(t, "server2", r.Server)
	})
}

func TestRedis_failover_loses_at_most_what_is_remembered(t *testing.T) {
	r := NewRedis(registry.Default())
	register := func(name string) { r.Do(registry.Register{Name: name, Boot: "b"}) }
	register("n1")
	require.Zero(t, r.Failover(5, "server2"), "nothing is remembered unless asked for")
	r.Remember(2)
	for _, name := range []string{"n2", "n3", "n4"} {
		register(name)
		r.Do(registry.List{})
	}
	require.Equal(t, 2, r.Failover(5, "server3"))
	require.Zero(t, r.Failover(5, "server4"))
	require.Len(t, r.Do(registry.List{}).(registry.Listing).Rows, 2)
}

func TestRedis_every_key_can_be_lost(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		r := NewRedis(registry.Default())
		history(t, r, true, func() {})
		keys := r.Keys()
		require.Len(t, keys, len(unique(slices.Clone(keys), func(a, b Key) int { return compareKeys(a, b) })), "each once")
		for len(keys) > 0 {
			k := rapid.SampledFrom(keys).Draw(t, "key")
			require.True(t, r.Evict(k), k)
			require.False(t, r.Evict(k), k)
			left := r.Keys()
			require.Len(t, left, len(keys)-1)
			require.NotContains(t, left, k)
			keys = left
		}
		for x, k := range r.Named() {
			require.Fail(t, "named", "%v by %v", x, k)
		}
	})
}

func compareKeys(a, b Key) int {
	if a.Kind != b.Kind {
		return int(a.Kind) - int(b.Kind)
	}
	if c := compare(a.Instance, b.Instance); c != 0 {
		return c
	}
	return slices.Compare([]byte(a.Room), []byte(b.Room))
}

func TestRedis_flush(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		r := NewRedis(registry.Default())
		history(t, r, false, func() {})
		r.Flush()
		require.Equal(t, dump(NewRedis(registry.Default())), dump(r))
	})
}

// shadow is what can be known from writes alone.
type shadow struct {
	owners map[presence.RoomID]model.Instance
	peers  map[registry.Item]model.Instance
	index  map[registry.Stamped]bool
	tombs  map[model.Instance]bool
	beats  map[model.Instance]bool
	names  map[string]model.Instance
}

func newShadow() *shadow {
	return &shadow{
		map[presence.RoomID]model.Instance{},
		map[registry.Item]model.Instance{},
		map[registry.Stamped]bool{},
		map[model.Instance]bool{},
		map[model.Instance]bool{},
		map[string]model.Instance{},
	}
}

func (s *shadow) wrote(t *rapid.T, c registry.Command, w Write) {
	item := registry.Item{Room: w.Room, Peer: w.Peer}
	switch w.Change {
	case Registered:
		s.names[w.After.Name], s.beats[w.After] = w.After, true
	case Beaten:
		require.Equal(t, w.After, s.names[w.After.Name])
		s.beats[w.After] = true
	case Unregistered:
		require.Equal(t, w.Before, s.names[w.Before.Name])
		delete(s.names, w.Before.Name)
	case Silenced:
		delete(s.beats, w.Before)
	case Entombed:
		s.tombs[w.After] = true
	case Exhumed:
		delete(s.tombs, w.Before)
	case RoomOwned:
		require.Equal(t, s.owners[w.Room], w.Before)
		require.Equal(t, w.After == model.Instance{}, w.Why == None)
		s.owners[w.Room] = w.After
	case RoomDeleted:
		require.Equal(t, s.owners[w.Room], w.Before)
		delete(s.owners, w.Room)
	case PeerPut:
		require.Equal(t, s.peers[item], w.Before)
		s.peers[item] = w.After
	case PeerDeleted:
		require.Equal(t, s.peers[item], w.Before)
		delete(s.peers, item)
	case Indexed:
		s.index[registry.Stamped{Item: item, Owner: w.After}] = true
	case Unindexed:
		delete(s.index, registry.Stamped{Item: item, Owner: w.Before})
	}
	if reap, ok := c.(registry.Reap); ok {
		require.Equal(t, reap.Token, w.Lease)
	}
}

func TestRedis_tells_every_change(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		r := NewRedis(registry.Default())
		s := newShadow()
		r.OnWrite = func(c registry.Command, w Write) { s.wrote(t, c, w) }
		history(t, r, false, func() {
			got := newShadow()
			for x := range r.Tombstones() {
				got.tombs[x] = true
			}
			for x := range r.Beats() {
				got.beats[x] = true
			}
			for life := range r.Registered() {
				got.names[life.Name] = life.Instance
			}
			for room := range r.Rooms() {
				got.owners[room.Room] = room.Owner
			}
			for i, p := range r.Peers() {
				got.peers[i] = p.Owner
			}
			for x, i := range r.Indexed() {
				got.index[registry.Stamped{Item: i, Owner: x}] = true
			}
			require.Equal(t, got, s)
		})
	})
}

// Without losses, every row has its entry and every entry its row; a guest has one
// peer, which has that guest; a position has a peer.
func TestRedis_indexes_agree_with_rows(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		r := NewRedis(registry.Default())
		history(t, r, false, func() {
			want, got := map[registry.Stamped]bool{}, map[registry.Stamped]bool{}
			for room := range r.Rooms() {
				if room.Owner != (model.Instance{}) {
					want[registry.Stamped{Item: registry.Item{Room: room.Room}, Owner: room.Owner}] = true
				}
				require.Equal(t, room.Owner == model.Instance{}, room.Released != 0)
			}
			guests, pointers := map[GuestOf]model.PeerID{}, maps.Collect(r.Guests())
			peers := maps.Collect(r.Peers())
			for i, p := range peers {
				want[registry.Stamped{Item: i, Owner: p.Owner}] = true
				g := GuestOf{i.Room, p.Guest}
				require.NotContains(t, guests, g)
				guests[g] = i.Peer
			}
			for x, i := range r.Indexed() {
				got[registry.Stamped{Item: i, Owner: x}] = true
			}
			require.Equal(t, want, got)
			require.Equal(t, guests, pointers)
		})
	})
}

func TestRedis_a_part_of_the_items(t *testing.T) {
	r := NewRedis(registry.Default())
	a := registry.Life{Instance: model.Instance{Name: "n1"}, Boot: "b"}
	a.Epoch = r.Do(registry.Register{Name: "n1", Boot: "b"}).(registry.Done).Epoch
	r.Do(registry.Pin{Life: a, Room: "r1"})
	r.Do(registry.Pin{Life: a, Room: "r2"})
	r.Do(registry.Acquire{Life: a, Token: "t"})
	r.Do(registry.Claim{Token: "t", Instance: a.Instance, Expect: registry.Live})
	reap := registry.Reap{Token: "t", Instance: a.Instance, Items: []registry.Item{{Room: "r1"}, {Room: "r2"}}}
	require.Equal(t, []registry.Code{registry.OK}, r.DoPart(reap, 1).(registry.Codes).Codes)
	require.False(t, r.Room("r1").Exists)
	require.True(t, r.Room("r2").Exists)
	require.Empty(t, r.DoPart(reap, 0).(registry.Codes).Codes)
	require.Equal(t, []registry.Code{registry.Missing, registry.OK}, r.Do(reap).(registry.Codes).Codes)
}

// Sidelong changes of TIME change nothing but what they must.
func TestRedis_time_goes_back(t *testing.T) {
	r := NewRedis(registry.Default())
	r.Now = modelStart
	boot := func(i int) registry.Boot { return registry.Boot(fmt.Sprint(i)) }
	last := uint64(0)
	for i := range 10 {
		epoch := r.Do(registry.Register{Name: "n1", Boot: boot(i)}).(registry.Done).Epoch
		require.Greater(t, epoch, last)
		last = epoch
		r.Now -= 1000
	}
	life := registry.Life{Instance: model.Instance{Name: "n1", Epoch: last}, Boot: boot(9)}
	term := r.Do(registry.Acquire{Life: life, Token: "t"}).(registry.Done).Epoch
	r.Now += 90_000
	require.Empty(t, r.Holder())
	r.Now -= 100_000
	require.Empty(t, r.Holder(), "what has lapsed is gone")
	require.Greater(t, r.Do(registry.Acquire{Life: life, Token: "u"}).(registry.Done).Epoch, term)
}
