package redisbridge

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/presence"
)

// A large owner.
const (
	ownedRooms = 20
	ownedPeers = 3 * registry.MaxPage
)

func TestOwner_after_a_loss_has_what_it_knows_in_bounded_steps(t *testing.T) {
	b := open(t, realRedis(t), unhurried) // with so many commands miniredis takes minutes
	cleanUp(t, b)
	recovers(t, b)
}

// owner is what a node remembers of its rooms and peers.
type owner struct {
	t     *testing.T
	b     *bridge
	life  registry.Life
	rooms map[presence.RoomID]uint64
	peers map[registry.Item]uint64
	steps int
}

func (o *owner) do(c registry.Command) registry.Reply {
	o.t.Helper()
	o.steps++
	return must[registry.Reply](o.t, o.b, c)
}

func (o *owner) pin(room presence.RoomID, after uint64) uint64 {
	o.t.Helper()
	p := o.do(registry.Pin{Life: o.life, Room: room, After: after, Takeover: 35_000}).(registry.Pinned)
	require.Equal(o.t, registry.OK, p.Code)
	return p.Epoch
}

func (o *owner) upsert(i registry.Item, epoch, version uint64) {
	o.t.Helper()
	require.Equal(o.t, registry.OK, o.do(registry.UpsertPeer{
		Life: o.life, Room: i.Room, Epoch: epoch, Peer: i.Peer, Guest: model.GuestID(i.Peer), Version: version,
	}).(registry.Done).Code)
}

// index reads the index to its end, and calls each for what is in it.
func (o *owner) index(peers bool, each func(registry.Stamped)) {
	o.t.Helper()
	c := registry.ScanIndex{Instance: o.life.Instance, Peers: peers}
	for range 100 {
		page := o.do(c).(registry.Page)
		require.LessOrEqual(o.t, len(page.Items), 2*registry.MaxPage)
		for _, i := range page.Items {
			each(i)
		}
		if c.From = page.Next; c.From == "" {
			return
		}
	}
	o.t.Fatal("the index has no end")
}

// recovers has an owner whose Redis has forgotten that it deleted half of its
// rooms, and most peers.
func recovers(t *testing.T, b *bridge) {
	o := &owner{t: t, b: b, life: born(t, b, "a"), rooms: map[presence.RoomID]uint64{}, peers: map[registry.Item]uint64{}}
	all := map[presence.RoomID]uint64{}
	for n := range ownedRooms {
		room := presence.RoomID(fmt.Sprintf("r%d", n))
		all[room] = o.pin(room, 0)
		if n%2 == 0 {
			o.rooms[room] = all[room]
		}
	}
	for n := range ownedPeers {
		i := registry.Item{Room: presence.RoomID(fmt.Sprintf("r%d", n%ownedRooms)), Peer: model.PeerID(fmt.Sprintf("p%d", n))}
		o.upsert(i, all[i.Room], uint64(n+1))
		if o.rooms[i.Room] != 0 && n%3 > 0 {
			o.peers[i] = uint64(n + 1)
		}
	}
	o.steps = 0
	began := time.Now()
	for room, epoch := range o.rooms {
		o.rooms[room] = o.pin(room, epoch)
		require.Greater(t, o.rooms[room], epoch, "a tenure of which nothing is under way")
	}
	for i, version := range o.peers {
		o.upsert(i, o.rooms[i.Room], version)
	}
	o.index(true, func(i registry.Stamped) {
		if _, known := o.peers[i.Item]; !known {
			c := registry.DeletePeer{Life: o.life, Room: i.Room, Peer: i.Peer, Version: i.Mark}
			require.Equal(t, registry.OK, o.do(c).(registry.Done).Code)
		}
	})
	o.index(false, func(i registry.Stamped) {
		if _, known := o.rooms[i.Room]; !known {
			require.Equal(t, registry.OK, o.do(registry.Release{Life: o.life, Room: i.Room, Epoch: i.Mark}).(registry.Done).Code)
		}
	})
	t.Logf("%d of %d rooms and %d of %d peers are known: %d commands, one after the other, in %v",
		len(o.rooms), ownedRooms, len(o.peers), ownedPeers, o.steps, time.Since(began).Round(time.Millisecond))
	peers, rooms := map[registry.Item]uint64{}, map[presence.RoomID]uint64{}
	o.index(true, func(i registry.Stamped) { peers[i.Item] = i.Mark })
	o.index(false, func(i registry.Stamped) { rooms[i.Room] = i.Mark })
	require.Equal(t, o.peers, peers)
	require.Equal(t, o.rooms, rooms)
	for room := range all {
		row := must[registry.RoomRow](t, b, registry.ReadRoom{Room: room, Stale: 60_000})
		require.Equal(t, o.rooms[room] != 0, row.Owner == o.life.Instance, "%s", room)
	}
}
