package registrytest

import (
	"fmt"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/presence"
)

// Redis carries out every command of package registry that reaches Redis, as
// Redis would: whole, one after the other, by its own time. The zero Redis is of
// no use; see NewRedis.
type Redis struct {
	// Now is Redis TIME. The caller moves it, in either direction.
	Now presence.Millis
	// Server is the id of the server that answers.
	Server string
	// OnWrite, if set, is called at each change, right after it. It must not call
	// Do.
	OnWrite func(registry.Command, Write)

	shared
	ttl, lease presence.Millis // Config.TTL and Config.Lease

	command registry.Command // under way
	limit   int              // how many of its items are carried out; < 0 = all

	registry table[string, entry]
	beats    table[model.Instance, presence.Millis] // score of the heartbeat entry
	pulses   table[model.Instance, presence.Millis] // until when the heartbeat key stays
	tombs    table[model.Instance, presence.Millis] // since when
	seen     table[model.Instance, published]
	indexes  table[indexKey, *table[registry.Item, struct{}]]
	rooms    table[presence.RoomID, *room]

	epoch      uint64 // the greatest that was given, to an instance or a room
	leader     lease
	term       uint64
	marker     string
	departures []Departure
}

// entry is what the registry has of a name.
type entry struct {
	epoch     uint64
	boot      registry.Boot
	addresses registry.Addresses
	state     registry.State
	seq       uint64
}

// published is what one instance's gossip shows, and until when it stays.
type published struct {
	seen  []registry.Seen
	until presence.Millis
}

// lease is who leads; until 0 = it has no time to live.
type lease struct {
	token registry.Token
	until presence.Millis
}

// indexKey names the index of rooms, or of peers, of an instance.
type indexKey struct {
	model.Instance
	peers bool
}

// room is the keys of a room.
type room struct {
	row    roomRow
	peers  table[model.PeerID, peerRow]
	guests table[model.GuestID, model.PeerID]
}

// roomRow is a room without what is in it.
type roomRow struct {
	exists   bool
	owner    model.Instance
	epoch    uint64 // of the last tenure
	made     uint64 // of the first since there is this row
	released presence.Millis
	meta     []byte
}

type peerRow struct {
	guest   model.GuestID
	owner   model.Instance
	version uint64
	data    []byte
}

// NewRedis returns an empty Redis. Of cfg it uses TTL and Lease.
func NewRedis(cfg registry.Config) *Redis {
	return &Redis{
		Now: 1, Server: "server1", limit: -1,
		ttl: presence.Millis(cfg.TTL.Milliseconds()), lease: presence.Millis(cfg.Lease.Milliseconds()),
	}
}

// Do carries out c. Commands that do not reach Redis panic.
func (r *Redis) Do(c registry.Command) registry.Reply {
	r.command = c
	reply := r.do(c)
	r.end()
	return reply
}

// DoPart carries out c for its first n items only, as if whoever carries it out
// had died then. Commands without items are carried out whole.
func (r *Redis) DoPart(c registry.Command, n int) registry.Reply {
	r.limit = n
	reply := r.Do(c)
	r.limit = -1
	return reply
}

func (r *Redis) do(c registry.Command) registry.Reply {
	switch c := c.(type) {
	case registry.Register:
		return r.register(c)
	case registry.Beat:
		return r.beat(c)
	case registry.Reassert:
		return r.reassert(c)
	case registry.Leave:
		return r.leave(c)
	case registry.Deregister:
		return r.deregister(c)
	case registry.Publish:
		return r.publish(c)
	case registry.Acquire:
		return r.acquire(c)
	case registry.Renew:
		return r.renew(c)
	case registry.Resign:
		return r.resign(c)
	case registry.Claim:
		return r.claim(c)
	case registry.Reap:
		return r.items(c.Token, c.Items, func(i registry.Item) registry.Code { return r.reap(c, i) })
	case registry.Mend:
		return r.items(c.Token, c.Items, func(i registry.Item) registry.Code { return r.mend(c.Instance, i) })
	case registry.Finish:
		return r.finish(c)
	case registry.Bury:
		return r.bury(c)
	case registry.Pin:
		return r.pin(c)
	case registry.Release:
		return r.release(c)
	case registry.UpsertPeer:
		return r.upsertPeer(c)
	case registry.DeletePeer:
		return r.deletePeer(c)
	}
	return r.read(c)
}

func (r *Redis) read(c registry.Command) registry.Reply {
	switch c := c.(type) {
	case registry.List:
		return r.list()
	case registry.Votes:
		return r.votes(c)
	case registry.Sweep:
		return r.sweep(c)
	case registry.LookRooms:
		return r.lookRooms(c)
	case registry.ScanPeers:
		return r.scanPeers(c)
	case registry.ScanIndex:
		return r.scanIndex(c)
	case registry.Buried:
		return r.buried(c)
	case registry.ReadRoom:
		return r.readRoom(c)
	}
	panic(fmt.Sprintf("%T does not reach Redis", c))
}

// items carries out a reaper's command item by item, each in its own step.
func (r *Redis) items(token registry.Token, items []registry.Item, one func(registry.Item) registry.Code) registry.Reply {
	if r.limit >= 0 {
		items = items[:min(r.limit, len(items))]
	}
	codes := make([]registry.Code, len(items))
	for i := range items {
		if !r.leads(token) {
			codes[i] = registry.NotLeader
			continue
		}
		codes[i] = one(items[i])
		r.end()
	}
	return registry.Codes{Codes: codes}
}

// done is a reply without more.
func (r *Redis) done(code registry.Code) registry.Done {
	return registry.Done{Code: code, Now: r.Now}
}
