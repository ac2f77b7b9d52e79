package redisbridge

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/redis/go-redis/v9"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/presence"
)

// sweepScans is how many pages of SCAN one Sweep reads at most, so that a Redis
// which also holds millions of other keys is swept in reasonable time. No page
// is longer for it.
const sweepScans = 20

// position is a cursor of Redis; "" is its start and its end.
func position(c registry.Cursor) uint64 {
	n, _ := strconv.ParseUint(string(c), 10, 64)
	return n
}

func cursor(n uint64) registry.Cursor {
	if n == 0 {
		return ""
	}
	return registry.Cursor(strconv.FormatUint(n, 10))
}

// clock is TIME, asked beside other commands.
type clock struct{ cmd *redis.TimeCmd }

func (c clock) millis() presence.Millis { return presence.Millis(c.cmd.Val().UnixMilli()) }

func (b *bridge) list(ctx context.Context, s *server) (registry.Reply, error) {
	var (
		l      registry.Listing
		id     serverID
		now    clock
		marker *redis.StringCmd
		holder *redis.StringCmd
		beats  *redis.ScanCmd
	)
	err := s.pipe(ctx, func(p redis.Pipeliner) {
		now.cmd, marker, holder = p.Time(ctx), p.Get(ctx, b.keys.marker()), p.Get(ctx, b.keys.leader())
		id.ask(ctx)(p)
		beats = p.ZScan(ctx, b.keys.instances(), 0, "", registry.MaxPage)
	})
	if err != nil {
		return nil, err
	}
	l.Now, l.Marker, l.Server, l.Holder = now.millis(), marker.Val(), id.id(s), registry.Token(holder.Val())
	seen := map[string]bool{}
	var d decoder
	for {
		page, at := beats.Val()
		rows := d.beats(page, seen)
		for part := range slices.Chunk(rows, registry.MaxPage) {
			if err := b.lookUp(ctx, s, &d, part); err != nil {
				return nil, err
			}
		}
		l.Rows = append(l.Rows, rows...)
		if at == 0 || len(l.Rows) > maxInstances { // more than that says that it is not whole
			break
		}
		if err := s.pipe(ctx, func(p redis.Pipeliner) {
			beats = p.ZScan(ctx, b.keys.instances(), at, "", registry.MaxPage)
		}); err != nil {
			return nil, err
		}
	}
	slices.SortFunc(l.Rows, func(a, b registry.Row) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Epoch, b.Epoch))
	})
	return l, d.err
}

// beats reads members and scores, without what was seen before.
func (d *decoder) beats(page []string, seen map[string]bool) []registry.Row {
	var rows []registry.Row
	for pair := range slices.Chunk(page, 2) {
		if len(pair) < 2 || seen[pair[0]] {
			continue
		}
		seen[pair[0]] = true
		beat, err := strconv.ParseFloat(pair[1], 64) // large scores come as 1.7e+12 at times
		if err != nil {
			d.fail("score", pair[1])
		}
		rows = append(rows, registry.Row{Instance: d.instance(pair[0]), Beat: presence.Millis(beat)})
	}
	return rows
}

// lookUp fills in what the registry and the tombstones have of rows.
func (b *bridge) lookUp(ctx context.Context, s *server, d *decoder, rows []registry.Row) error {
	cells, tombs := make([]registryRow, len(rows)), make([]*redis.FloatCmd, len(rows))
	err := s.pipe(ctx, func(p redis.Pipeliner) {
		for i := range rows {
			cells[i] = b.askRegistry(ctx, p, rows[i].Name)
			tombs[i] = p.ZScore(ctx, b.keys.tombstones(), rows[i].String())
		}
	})
	if err != nil {
		return err
	}
	for i := range rows {
		cells[i].fill(d, &rows[i])
		_, rows[i].Buried = score(tombs[i])
	}
	return nil
}

func (b *bridge) sweep(ctx context.Context, s *server, c registry.Sweep) (registry.Reply, error) {
	var (
		swept   registry.Swept
		rooms   = map[presence.RoomID]bool{}
		names   = map[string]bool{}
		indexes = map[model.Instance]bool{}
		at      = position(c.From)
	)
	for range sweepScans {
		var now clock
		var scan *redis.ScanCmd
		err := s.pipe(ctx, func(p redis.Pipeliner) {
			now.cmd = p.Time(ctx)
			scan = p.Scan(ctx, at, b.keys.everything(), registry.MaxPage)
		})
		if err != nil {
			return nil, err
		}
		var page []string
		page, at = scan.Val()
		swept.Now = now.millis()
		for _, key := range page {
			switch f := b.keys.parse(key); {
			case f.room != "":
				rooms[f.room] = true
			case f.name != "":
				names[f.name] = true
			case f.index.Name != "":
				indexes[f.index] = true
			}
		}
		if at == 0 || len(rooms)+len(names)+len(indexes) >= registry.MaxPage/2 {
			break
		}
	}
	swept.Next = cursor(at)
	swept.Rooms = slices.Sorted(maps.Keys(rooms))
	swept.Indexes = slices.SortedFunc(maps.Keys(indexes), func(a, b model.Instance) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Epoch, b.Epoch))
	})
	for part := range slices.Chunk(slices.Sorted(maps.Keys(names)), registry.MaxPage) {
		rows, err := b.registered(ctx, s, part)
		if err != nil {
			return nil, err
		}
		for _, r := range rows {
			if r.Epoch == 0 {
				continue // gone since its key was seen
			}
			swept.Names, swept.Rows = append(swept.Names, r.Name), append(swept.Rows, r)
		}
	}
	return swept, nil
}

// registered reads what the registry has under a page of names, in their order.
func (b *bridge) registered(ctx context.Context, s *server, names []string) ([]registry.Row, error) {
	cells, rows := make([]registryRow, len(names)), make([]registry.Row, len(names))
	if err := s.pipe(ctx, func(p redis.Pipeliner) {
		for i, name := range names {
			cells[i] = b.askRegistry(ctx, p, name)
		}
	}); err != nil {
		return nil, err
	}
	var d decoder
	for i, name := range names {
		rows[i].Name, rows[i].Epoch = name, d.number(cells[i].cell(0))
		cells[i].fill(&d, &rows[i])
	}
	beats, tombs := make([]*redis.FloatCmd, len(rows)), make([]*redis.FloatCmd, len(rows))
	if err := s.pipe(ctx, func(p redis.Pipeliner) {
		for i := range rows {
			beats[i] = p.ZScore(ctx, b.keys.instances(), rows[i].String())
			tombs[i] = p.ZScore(ctx, b.keys.tombstones(), rows[i].String())
		}
	}); err != nil {
		return nil, err
	}
	for i := range rows {
		rows[i].Beat, _ = score(beats[i])
		_, rows[i].Buried = score(tombs[i])
	}
	return rows, d.err
}

// score reads a score in ms, and whether there is one.
func score(c *redis.FloatCmd) (presence.Millis, bool) {
	return presence.Millis(c.Val()), c.Err() == nil
}

func (b *bridge) lookRooms(ctx context.Context, s *server, c registry.LookRooms) (registry.Reply, error) {
	if err := tooMany(len(c.Rooms)); err != nil {
		return nil, err
	}
	stamps := make([]registry.Stamp, len(c.Rooms))
	rows, peers := make([]*redis.SliceCmd, len(c.Rooms)), make([]*redis.IntCmd, len(c.Rooms))
	err := s.pipe(ctx, func(p redis.Pipeliner) {
		for i, id := range c.Rooms {
			rows[i] = p.HMGet(ctx, b.keys.room(id), "epoch", "owner", "released")
			peers[i] = p.HLen(ctx, b.keys.peers(id))
		}
	})
	if err != nil {
		return nil, err
	}
	var d decoder
	for i, id := range c.Rooms {
		stamps[i].Room = id
		cells := rows[i].Val()
		if len(cells) < 3 || cells[0] == nil {
			continue
		}
		stamps[i] = registry.Stamp{
			Room: id, Exists: true, Owner: d.instance(text(cells[1])), Peers: int(peers[i].Val()),
			Released: d.millis(text(cells[2])),
		}
	}
	return registry.Stamps{Rooms: stamps}, d.err
}

func (b *bridge) scanPeers(ctx context.Context, s *server, c registry.ScanPeers) (registry.Reply, error) {
	var scan *redis.ScanCmd
	err := s.pipe(ctx, func(p redis.Pipeliner) {
		scan = p.HScan(ctx, b.keys.peers(c.Room), position(c.From), "", registry.MaxPage)
	})
	if err != nil {
		return nil, err
	}
	var d decoder
	fields, at := scan.Val()
	page := registry.Page{Next: cursor(at)}
	for pair := range slices.Chunk(fields, 2) {
		owner, version := d.peer(pair[len(pair)-1])
		page.Items = append(page.Items, registry.Stamped{
			Item: registry.Item{Room: c.Room, Peer: model.PeerID(pair[0])}, Owner: owner, Mark: version,
		})
	}
	return page, d.err
}

func (b *bridge) scanIndex(ctx context.Context, s *server, c registry.ScanIndex) (registry.Reply, error) {
	key := b.keys.roomsOf(c.Instance)
	if c.Peers {
		key = b.keys.peersOf(c.Instance)
	}
	var scan *redis.ScanCmd
	err := s.pipe(ctx, func(p redis.Pipeliner) {
		scan = p.SScan(ctx, key, position(c.From), "", registry.MaxPage)
	})
	if err != nil {
		return nil, err
	}
	entries, at := scan.Val()
	page := registry.Page{Next: cursor(at)}
	for _, e := range entries {
		room, peer, _ := strings.Cut(e, "/")
		page.Items = append(page.Items, registry.Stamped{
			Item: registry.Item{Room: presence.RoomID(room), Peer: model.PeerID(peer)}, Owner: c.Instance,
		})
	}
	for some := range slices.Chunk(page.Items, registry.MaxPage) {
		if err := b.marks(ctx, s, c.Instance, some); err != nil {
			return nil, err
		}
	}
	return page, nil
}

func (b *bridge) buried(ctx context.Context, s *server, c registry.Buried) (registry.Reply, error) {
	if err := tooMany(len(c.Instances)); err != nil {
		return nil, err
	}
	tombs := make([]*redis.FloatCmd, len(c.Instances))
	err := s.pipe(ctx, func(p redis.Pipeliner) {
		for i, x := range c.Instances {
			tombs[i] = p.ZScore(ctx, b.keys.tombstones(), x.String())
		}
	})
	if err != nil {
		return nil, err
	}
	reply := registry.Tombstones{Buried: make([]bool, len(tombs))}
	for i, t := range tombs {
		_, reply.Buried[i] = score(t)
	}
	return reply, nil
}
