package redisbridge

//lint:file-ignore SA1019 The deprecated registry commands must keep working.

import (
	"context"
	"slices"
	"strconv"
	"strings"

	"github.com/redis/go-redis/v9"

	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/registry"
)

// seesAnother is how a script says that the row has another owner than it was
// told to expect: it may only touch keys that it was given, and those of the
// owner go by its name.
const seesAnother = "again"

// registryOf is the registry's key of an owner, which may be none.
func (b *bridge) registryOf(owner presence.Instance) string { return b.keys.registry(owner.Name) }

func epochOf(i presence.Instance) string { return strconv.FormatUint(i.Epoch, 10) }

func (b *bridge) pin(ctx context.Context, s *server, c registry.Pin) (registry.Reply, error) {
	if err := possible(c.After); err != nil {
		return nil, err
	}
	k := b.keys
	var owner presence.Instance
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

func (b *bridge) describe(ctx context.Context, s *server, c registry.Describe) (registry.Reply, error) {
	k := b.keys
	return denied(s.run(ctx, "describe", []string{k.registry(c.Name), k.tombstones(), k.room(c.Room)},
		append(life(c.Life), string(c.Meta), c.Epoch)...))
}

func (b *bridge) release(ctx context.Context, s *server, c registry.Release) (registry.Reply, error) {
	k := b.keys
	return denied(s.run(ctx, "release",
		[]string{k.registry(c.Name), k.tombstones(), k.room(c.Room), k.pin(c.Room), k.roomsOf(c.Instance)},
		append(life(c.Life), string(c.Room), c.Epoch)...))
}

func (b *bridge) closeRoom(ctx context.Context, s *server, c registry.CloseRoom) (registry.Reply, error) {
	k := b.keys
	return denied(s.run(ctx, "close",
		append([]string{k.registry(c.Name), k.tombstones(), k.roomsOf(c.Instance)}, k.all(c.Room)...),
		append(life(c.Life), string(c.Room), c.Epoch)...))
}

func (b *bridge) nextSeq(ctx context.Context, s *server, c registry.NextSeq) (registry.Reply, error) {
	k := b.keys
	reply, err := s.run(ctx, "next_seq", []string{k.registry(c.Name), k.tombstones(), k.room(c.Room), k.seq(c.Room)},
		append(life(c.Life), c.Epoch)...)
	r, err := head(reply, err)
	if err != nil {
		return nil, err
	}
	if r.Code != registry.OK {
		return denied(reply, nil)
	}
	if len(reply) < 3 {
		return nil, errReply("next_seq", reply)
	}
	var d decoder
	r.Seq = d.number(reply[2])
	return r, d.err
}

func (b *bridge) upsertPeer(ctx context.Context, s *server, c registry.UpsertPeer) (registry.Reply, error) {
	k := b.keys
	var owner, before presence.Instance // of the peer's row, of the guest's peer
	var d decoder
	for range expectations {
		args := append(life(c.Life), string(c.Room), string(c.Peer), string(c.Guest), c.Version, string(c.Data),
			stampOf(owner), stampOf(before), c.Epoch)
		reply, err := s.run(ctx, "upsert_peer", []string{
			k.registry(c.Name), k.tombstones(), k.room(c.Room),
			k.peers(c.Room), k.guests(c.Room), k.guestState(c.Room), k.positions(c.Room), k.peersOf(c.Instance),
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
		k.peers(c.Room), k.guests(c.Room), k.guestState(c.Room), k.positions(c.Room), k.peersOf(c.Instance),
	}, append(life(c.Life), entry(registry.Item{Room: c.Room, Peer: c.Peer}), string(c.Peer), c.Version)...))
}

func (b *bridge) putPosition(ctx context.Context, s *server, c registry.PutPosition) (registry.Reply, error) {
	k := b.keys
	return denied(s.run(ctx, "put_position",
		[]string{k.registry(c.Name), k.tombstones(), k.peers(c.Room), k.positions(c.Room)},
		append(life(c.Life), string(c.Peer), string(c.Position), c.Version)...))
}

func (b *bridge) readRoom(ctx context.Context, s *server, c registry.ReadRoom) (registry.Reply, error) {
	k := b.keys
	var owner presence.Instance
	var d decoder
	for range expectations {
		reply, err := s.run(ctx, "read_room", []string{
			k.tombstones(), k.instances(), k.room(c.Room), k.peers(c.Room), k.seq(c.Room), b.registryOf(owner),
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
		case len(reply) != 11 || reply[0] != registry.OK.String():
			return nil, errReply("read_room", reply)
		}
		return registry.RoomRow{
			Exists: true, Owner: d.instance(reply[1]), Hidden: reply[2] == "1",
			Address: registry.Addresses{Public: reply[3], Link: reply[4], Gossip: reply[5]},
			Epoch:   d.number(reply[6]), Closed: reply[7] == "1", Seq: d.number(reply[8]),
			Peers: int(d.number(reply[9])), Meta: bytesOf(reply[10]),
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

func (b *bridge) readPeers(ctx context.Context, s *server, c registry.ReadPeers) (registry.Reply, error) {
	rows, next, err := b.peerRows(ctx, s, c.Room, c.From)
	if err != nil {
		return nil, err
	}
	page := registry.PeerPage{Next: next}
	for part := range slices.Chunk(rows, registry.MaxPage) {
		peers, err := b.fillPeers(ctx, s, c, part)
		if err != nil {
			return nil, err
		}
		page.Peers = append(page.Peers, peers...)
	}
	return page, nil
}

// fillPeers reads what belongs to rows, and leaves out those whose owner hides
// them.
func (b *bridge) fillPeers(ctx context.Context, s *server, c registry.ReadPeers, rows []registry.Peer) ([]registry.Peer, error) {
	guests, peers := make([]string, len(rows)), make([]string, len(rows))
	for i, r := range rows {
		guests[i], peers[i] = string(r.Guest), string(r.Peer)
	}
	var data, positions *redis.SliceCmd
	owners := map[presence.Instance]*ownerView{}
	var now clock
	err := s.pipe(ctx, func(p redis.Pipeliner) {
		now.cmd = p.Time(ctx)
		data = p.HMGet(ctx, b.keys.guestState(c.Room), guests...)
		positions = p.HMGet(ctx, b.keys.positions(c.Room), peers...)
		for _, r := range rows {
			if owners[r.Owner] == nil {
				owners[r.Owner] = b.askOwner(ctx, p, r.Owner)
			}
		}
	})
	if err != nil {
		return nil, err
	}
	var d decoder
	var seen []registry.Peer
	for i, r := range rows {
		if owners[r.Owner].hidden(&d, now.millis(), c.Stale) {
			continue
		}
		r.Data = bytesOf(text(data.Val()[i]))
		if at, ok := positions.Val()[i].(string); ok {
			r.Position = []byte(at)
		}
		seen = append(seen, r)
	}
	return seen, d.err
}

// ownerView is what decides whether readers see rows of an owner.
type ownerView struct {
	of         presence.Instance
	registered *redis.StringCmd
	beat, tomb *redis.FloatCmd
}

func (b *bridge) askOwner(ctx context.Context, p redis.Pipeliner, i presence.Instance) *ownerView {
	return &ownerView{
		of: i, registered: p.HGet(ctx, b.keys.registry(i.Name), "epoch"),
		beat: p.ZScore(ctx, b.keys.instances(), i.String()), tomb: p.ZScore(ctx, b.keys.tombstones(), i.String()),
	}
}

func (o *ownerView) hidden(d *decoder, now, stale presence.Millis) bool {
	beat, beats := score(o.beat)
	_, buried := score(o.tomb)
	return !beats || now-beat >= stale || buried || d.number(o.registered.Val()) > o.of.Epoch
}

func (b *bridge) departures(ctx context.Context, s *server, c registry.Departures) (registry.Reply, error) {
	from := "-"
	if streamID(c.After) {
		from = "(" + c.After
	}
	var read *redis.XMessageSliceCmd
	err := s.pipe(ctx, func(p redis.Pipeliner) {
		read = p.XRangeN(ctx, b.keys.left(), from, "+", registry.MaxPage)
	})
	if err != nil {
		return nil, err
	}
	var (
		d        decoder
		departed registry.Departed
	)
	for _, m := range read.Val() {
		departed.Departures = append(departed.Departures, registry.Departure{
			ID: m.ID, Room: presence.RoomID(text(m.Values["room"])), Peer: presence.PeerID(text(m.Values["peer"])),
			Guest: presence.GuestID(text(m.Values["guest"])), Owner: d.instance(text(m.Values["owner"])),
		})
	}
	return departed, d.err
}

// streamID reports whether id is one that Redis gave: ms-count.
func streamID(id string) bool {
	ms, count, ok := strings.Cut(id, "-")
	_, err1 := strconv.ParseUint(ms, 10, 64)
	_, err2 := strconv.ParseUint(count, 10, 64)
	return ok && err1 == nil && err2 == nil
}

// marks fills in what the rows of entries have under owner: epochs, or versions. A
// row that cannot be read has none, and must not keep the rest of the index from
// being read: what becomes of it is up to the scripts.
func (b *bridge) marks(ctx context.Context, s *server, owner presence.Instance, entries []registry.Stamped) error {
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

func peerMark(row string, owner presence.Instance) uint64 {
	var d decoder
	p := d.peer("", row)
	if d.err != nil || p.Owner != owner {
		return 0
	}
	return p.Version
}

func roomMark(cells []any, owner presence.Instance) uint64 {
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

// peer reads a peer's row: version, guest and owner.
func (d *decoder) peer(id presence.PeerID, row string) registry.Peer {
	parts := strings.SplitN(row, " ", 3)
	if len(parts) < 3 {
		d.fail("row of a peer", row)
		return registry.Peer{}
	}
	return registry.Peer{Peer: id, Version: d.number(parts[0]), Guest: presence.GuestID(parts[1]), Owner: d.instance(parts[2])}
}
