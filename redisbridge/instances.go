package redisbridge

import (
	"context"
	"slices"
	"strconv"
	"strings"

	"github.com/redis/go-redis/v9"

	"github.com/kith-nearby/kith/internal/registry"
)

// life is what each script of an instance gets first.
func life(l registry.Life) []any {
	return []any{l.String(), strconv.FormatUint(l.Epoch, 10), string(l.Boot)}
}

func flag(on bool) string {
	if on {
		return "1"
	}
	return ""
}

// serverID is asked beside the commands whose reply names the server.
type serverID struct{ info *redis.StringCmd }

func (s *serverID) ask(ctx context.Context) func(p redis.Pipeliner) {
	return func(p redis.Pipeliner) { s.info = p.Info(ctx, "server") }
}

// id is the run id of the server, or its address if it does not say.
func (s *serverID) id(of *server) string {
	if id := infoField(s.info.Val(), "run_id"); id != "" {
		return id
	}
	return of.redis.Options().Addr
}

// infoField reads one line of INFO.
func infoField(info, name string) string {
	for line := range strings.Lines(info) {
		if value, ok := strings.CutPrefix(line, name+":"); ok {
			return strings.TrimSpace(value)
		}
	}
	return ""
}

// asked runs a script whose reply is {code, TIME, marker, …} and the server's id
// beside it. It returns the n numbers that follow marker.
func (b *bridge) asked(ctx context.Context, s *server, name string, n int, keys []string, args ...any) (registry.Done, []uint64, error) {
	var id serverID
	replies, err := s.runAll(ctx, []call{{name, keys, args}}, id.ask(ctx))
	if err != nil {
		return registry.Done{}, nil, err
	}
	if err := id.info.Err(); !answered(err) {
		return registry.Done{}, nil, err // to guess would make it another server
	}
	r, err := head(replies[0], nil)
	if err != nil {
		return r, nil, err
	}
	if len(replies[0]) < 3 {
		return r, nil, errReply(name, replies[0])
	}
	r.Marker, r.Server = replies[0][2], id.id(s)
	rest, numbers := replies[0][3:], make([]uint64, n)
	if len(rest) < n {
		return r, nil, errReply(name, rest)
	}
	var d decoder
	for i := range numbers {
		numbers[i] = d.number(rest[i])
	}
	return r, numbers, d.err
}

// possible refuses an epoch that none can have reached: it would count for the whole
// stage, for good.
func possible(epoch uint64) error {
	if epoch > registry.MaxEpoch {
		return oursf("After is %d, and no epoch is greater than %d; nothing was sent", epoch, uint64(registry.MaxEpoch))
	}
	return nil
}

func (b *bridge) register(ctx context.Context, s *server, c registry.Register) (registry.Reply, error) {
	if err := possible(c.After); err != nil {
		return nil, err
	}
	k := b.keys
	r, rest, err := b.asked(ctx, s, "register", 1,
		[]string{k.registry(c.Name), k.tombstones(), k.instances(), k.marker(), k.epoch()},
		c.Name, string(c.Boot), c.After, c.Addresses.Public, c.Addresses.Link, c.Addresses.Gossip)
	if err != nil {
		return nil, err
	}
	r.Epoch = rest[0]
	return r, nil
}

func (b *bridge) beat(ctx context.Context, s *server, c registry.Beat) (registry.Reply, error) {
	k := b.keys
	args := append(life(c.Life), flag(c.Draining), c.Marker, millis(b.options.Liveness.TTL))
	r, rest, err := b.asked(ctx, s, "beat", 2,
		[]string{k.registry(c.Name), k.tombstones(), k.instances(), k.heartbeat(c.Instance), k.marker()}, args...)
	if err != nil {
		return nil, err
	}
	r.Seq, r.Epoch = rest[0], rest[1]
	return r, nil
}

func (b *bridge) reassert(ctx context.Context, s *server, c registry.Reassert) (registry.Reply, error) {
	k := b.keys
	args := append(life(c.Life), flag(c.Draining), millis(b.options.Liveness.TTL), int64(c.LastAck), int64(c.Window),
		c.Addresses.Public, c.Addresses.Link, c.Addresses.Gossip)
	r, rest, err := b.asked(ctx, s, "reassert", 1,
		[]string{k.registry(c.Name), k.tombstones(), k.instances(), k.heartbeat(c.Instance), k.marker(), k.epoch()}, args...)
	if err != nil {
		return nil, err
	}
	r.Epoch = rest[0]
	return r, nil
}

func (b *bridge) leave(ctx context.Context, s *server, c registry.Leave) (registry.Reply, error) {
	return denied(s.run(ctx, "leave", []string{b.keys.registry(c.Name), b.keys.tombstones()}, life(c.Life)...))
}

func (b *bridge) deregister(ctx context.Context, s *server, c registry.Deregister) (registry.Reply, error) {
	k := b.keys
	return denied(s.run(ctx, "deregister", []string{
		k.registry(c.Name), k.tombstones(), k.instances(), k.heartbeat(c.Instance),
		k.roomsOf(c.Instance), k.peersOf(c.Instance), k.observed(c.Instance),
	}, life(c.Life)...))
}

// publish keeps one line for each of Seen: witness, boot, and the instance.
func (b *bridge) publish(ctx context.Context, s *server, c registry.Publish) (registry.Reply, error) {
	c.Seen = c.Seen[:min(len(c.Seen), 2*maxInstances)]
	var lines strings.Builder
	for _, seen := range c.Seen {
		lines.WriteString(strconv.Itoa(int(seen.Witness)) + " " + string(seen.Boot) + " " + seen.Instance.String() + "\n")
	}
	return denied(s.run(ctx, "publish",
		[]string{b.keys.registry(c.Name), b.keys.tombstones(), b.keys.observed(c.Instance)},
		append(life(c.Life), lines.String(), int64(c.TTL))...))
}

// seen reads what publish wrote.
func (d *decoder) seen(lines string) []registry.Seen {
	var all []registry.Seen
	for line := range strings.Lines(lines) {
		parts := strings.SplitN(strings.TrimSuffix(line, "\n"), " ", 3)
		if len(parts) < 3 {
			d.fail("line of what gossip shows", line)
			return nil
		}
		witness := registry.Witness(d.number(parts[0]))
		if witness > registry.Goodbye {
			witness = registry.Unseen // of a later version
		}
		all = append(all, registry.Seen{
			Life: registry.Life{Instance: d.instance(parts[2]), Boot: registry.Boot(parts[1])}, Witness: witness,
		})
	}
	return all
}

func (b *bridge) votes(ctx context.Context, s *server, c registry.Votes) (registry.Reply, error) {
	of := c.Of[:min(len(c.Of), maxInstances)]
	var results []*redis.StringCmd
	for part := range slices.Chunk(of, registry.MaxPage) {
		err := s.pipe(ctx, func(p redis.Pipeliner) {
			for _, voter := range part {
				results = append(results, p.Get(ctx, b.keys.observed(voter)))
			}
		})
		if err != nil {
			return nil, err
		}
	}
	var (
		d     decoder
		voted registry.Voted
	)
	for i, r := range results {
		switch text, err := r.Result(); err {
		case redis.Nil:
		case nil:
			voted.Votes = append(voted.Votes, registry.Vote{By: of[i], Seen: d.seen(text)})
		default:
			return nil, err
		}
	}
	return voted, d.err
}

const maxInstances = registry.MaxInstances

// registryRow asks for what the registry has of a name.
type registryRow struct{ cells *redis.SliceCmd }

func (b *bridge) askRegistry(ctx context.Context, p redis.Pipeliner, name string) registryRow {
	return registryRow{p.HMGet(ctx, b.keys.registry(name), "epoch", "boot", "state", "seq", "public", "link", "gossip")}
}

// fill fills in what the registry has of row's instance.
func (r registryRow) fill(d *decoder, row *registry.Row) {
	row.Latest = d.number(r.cell(0))
	if row.Latest == 0 || row.Latest != row.Epoch {
		return
	}
	row.Boot, row.State, row.Seq = registry.Boot(r.cell(1)), d.state(r.cell(2)), d.number(r.cell(3))
	row.Addresses = registry.Addresses{Public: r.cell(4), Link: r.cell(5), Gossip: r.cell(6)}
}

// cell returns field i of askRegistry, or "".
func (r registryRow) cell(i int) string {
	if cells := r.cells.Val(); i < len(cells) {
		return text(cells[i])
	}
	return ""
}
