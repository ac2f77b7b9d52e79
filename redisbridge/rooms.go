package redisbridge

import (
	"context"
	"strconv"
	"strings"

	"github.com/redis/go-redis/v9"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
)

// seesAnother is how a script says that the row has another owner than it was
// told to expect: it may only touch keys that it was given, and those of the
// owner go by its name.
const seesAnother = "again"

// registryOf is the registry's key of an owner, which may be none.
func (b *bridge) registryOf(owner model.Instance) string { return b.keys.registry(owner.Name) }

func epochOf(i model.Instance) string { return strconv.FormatUint(i.Epoch, 10) }

func (b *bridge) pin(ctx context.Context, s *server, c registry.Pin) (registry.Reply, error) {
	if err := possible(c.After); err != nil {
		return nil, err
	}
	k := b.keys
	var owner model.Instance
	var d decoder
	for range expectations {
		args := append(life(c.Life), stampOf(owner), epochOf(owner), int64(c.Takeover), string(c.Meta),
			2*millis(b.options.Liveness.Stale), string(c.Room), c.After)
		reply, err := s.run(ctx, "pin", []string{
			k.registry(c.Name), k.tombstones(), k.instances(), k.room(c.Room), k.pin(c.Room), k.roomsOf(c.Instance),
			b.registryOf(owner), k.roomsOf(owner), k.epoch(),
		}, args...)
		if err != nil {
			return nil, err
		}
		if len(reply) == 3 && reply[0] == seesAnother {
			owner = d.instance(reply[2])
			if d.err != nil {
				return nil, d.err
			}
			continue
		}
		r, err := head(reply, nil)
		if err != nil {
			return nil, err
		}
		p := registry.Pinned{Code: r.Code, Now: r.Now}
		if len(reply) == 7 {
			p.Owner, p.Epoch = d.instance(reply[2]), d.number(reply[6])
			p.Address = registry.Addresses{Public: reply[3], Link: reply[4], Gossip: reply[5]}
		}
		return p, d.err
	}
	return nil, errContended
}

func (b *bridge) release(ctx context.Context, s *server, c registry.Release) (registry.Reply, error) {
	k := b.keys
	return denied(s.run(ctx, "release",
		[]string{k.registry(c.Name), k.tombstones(), k.room(c.Room), k.pin(c.Room), k.roomsOf(c.Instance)},
		append(life(c.Life), string(c.Room), c.Epoch)...))
}

func (b *bridge) upsertPeer(ctx context.Context, s *server, c registry.UpsertPeer) (registry.Reply, error) {
	k := b.keys
	var owner, before model.Instance // of the peer's row, of the guest's peer
	var d decoder
	for range expectations {
		args := append(life(c.Life), string(c.Room), string(c.Peer), string(c.Guest), c.Version, string(c.Data),
			stampOf(owner), stampOf(before), c.Epoch)
		reply, err := s.run(ctx, "upsert_peer", []string{
			k.registry(c.Name), k.tombstones(), k.room(c.Room),
			k.peers(c.Room), k.guests(c.Room), k.guestState(c.Room), k.peersOf(c.Instance),
			k.peersOf(owner), k.peersOf(before),
		}, args...)
		if err != nil {
			return nil, err
		}
		if len(reply) == 4 && reply[0] == seesAnother {
			owner, before = d.instance(reply[2]), d.instance(reply[3])
			if d.err != nil {
				return nil, d.err
			}
			continue
		}
		return denied(reply, nil)
	}
	return nil, errContended
}

func (b *bridge) deletePeer(ctx context.Context, s *server, c registry.DeletePeer) (registry.Reply, error) {
	k := b.keys
	return denied(s.run(ctx, "delete_peer", []string{
		k.registry(c.Name), k.tombstones(),
		k.peers(c.Room), k.guests(c.Room), k.guestState(c.Room), k.peersOf(c.Instance),
	}, append(life(c.Life), entry(registry.Item{Room: c.Room, Peer: c.Peer}), string(c.Peer), c.Version)...))
}

func (b *bridge) readRoom(ctx context.Context, s *server, c registry.ReadRoom) (registry.Reply, error) {
	k := b.keys
	var owner model.Instance
	var d decoder
	for range expectations {
		reply, err := s.run(ctx, "read_room", []string{
			k.tombstones(), k.instances(), k.room(c.Room), k.peers(c.Room), b.registryOf(owner),
		}, stampOf(owner), epochOf(owner), int64(c.Stale))
		if err != nil {
			return nil, err
		}
		switch {
		case len(reply) == 1 && reply[0] == registry.Missing.String():
			return registry.RoomRow{}, nil
		case len(reply) == 2 && reply[0] == seesAnother:
			owner = d.instance(reply[1])
			if d.err != nil {
				return nil, d.err
			}
			continue
		case len(reply) != 9 || reply[0] != registry.OK.String():
			return nil, errReply("read_room", reply)
		}
		return registry.RoomRow{
			Exists: true, Owner: d.instance(reply[1]), Hidden: reply[2] == "1",
			Address: registry.Addresses{Public: reply[3], Link: reply[4], Gossip: reply[5]},
			Epoch:   d.number(reply[6]), Peers: int(d.number(reply[7])), Meta: bytesOf(reply[8]),
		}, d.err
	}
	return nil, errContended
}

func bytesOf(text string) []byte {
	if text == "" {
		return nil
	}
	return []byte(text)
}

// marks fills in what the rows of entries have under owner: epochs, or versions. A
// row that cannot be read has none, and must not keep the rest of the index from
// being read: what becomes of it is up to the scripts.
func (b *bridge) marks(ctx context.Context, s *server, owner model.Instance, entries []registry.Stamped) error {
	rooms, peers := make([]*redis.SliceCmd, len(entries)), make([]*redis.StringCmd, len(entries))
	foreign := func(_ redis.Cmder, e error) bool { return redis.HasErrorPrefix(e, "WRONGTYPE") }
	err := s.pipeBut(ctx, foreign, func(p redis.Pipeliner) {
		for i, e := range entries {
			if e.Peer == "" {
				rooms[i] = p.HMGet(ctx, b.keys.room(e.Room), "owner", "epoch")
			} else {
				peers[i] = p.HGet(ctx, b.keys.peers(e.Room), string(e.Peer))
			}
		}
	})
	if err != nil {
		return err
	}
	for i := range entries {
		if peers[i] != nil {
			entries[i].Mark = peerMark(peers[i].Val(), owner)
		} else {
			entries[i].Mark = roomMark(rooms[i].Val(), owner)
		}
	}
	return nil
}

func peerMark(row string, owner model.Instance) uint64 {
	var d decoder
	stamp, version := d.peer(row)
	if d.err != nil || stamp != owner {
		return 0
	}
	return version
}

func roomMark(cells []any, owner model.Instance) uint64 {
	var d decoder
	if len(cells) != 2 || text(cells[0]) != owner.String() {
		return 0
	}
	epoch := d.number(text(cells[1]))
	if d.err != nil {
		return 0
	}
	return epoch
}

// peer reads a peer's row, which has its version, guest and owner.
func (d *decoder) peer(row string) (owner model.Instance, version uint64) {
	parts := strings.SplitN(row, " ", 3)
	if len(parts) < 3 {
		d.fail("row of a peer", row)
		return owner, 0
	}
	return d.instance(parts[2]), d.number(parts[0])
}
