package redisbridge

import (
	"context"
	"strconv"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
)

func (b *bridge) acquire(ctx context.Context, s *server, c registry.Acquire) (registry.Reply, error) {
	reply, err := s.run(ctx, "acquire", []string{b.keys.leader(), b.keys.term(), b.keys.tombstones()},
		string(c.Token), c.Name, strconv.FormatUint(c.Epoch, 10), b.lease())
	r, err := head(reply, err)
	if err != nil {
		return nil, err
	}
	if len(reply) < 5 {
		return nil, errReply("acquire", reply)
	}
	var d decoder
	r.Epoch, r.Holder, r.Repaired = d.number(reply[2]), registry.Token(reply[3]), reply[4] == "1"
	return r, d.err
}

func (b *bridge) claim(ctx context.Context, s *server, c registry.Claim) (registry.Reply, error) {
	k := b.keys
	return head(s.run(ctx, "claim",
		[]string{k.leader(), k.registry(c.Instance.Name), k.instances(), k.tombstones()},
		string(c.Token), c.Instance.String(), strconv.FormatUint(c.Instance.Epoch, 10), c.Expect.String(),
		strconv.FormatUint(c.Seq, 10), flag(c.Superseded), int64(c.Beat)))
}

func (b *bridge) finish(ctx context.Context, s *server, c registry.Finish) (registry.Reply, error) {
	k, i := b.keys, c.Instance
	return head(s.run(ctx, "finish", []string{
		k.leader(), k.registry(i.Name), k.tombstones(), k.instances(), k.heartbeat(i),
		k.roomsOf(i), k.peersOf(i), k.observed(i),
	}, string(c.Token), i.String(), strconv.FormatUint(i.Epoch, 10)))
}

// stampOf is how an instance stands in a row: "" is none.
func stampOf(i model.Instance) string {
	if i == (model.Instance{}) {
		return ""
	}
	return i.String()
}

// entry is how an item stands in an index.
func entry(i registry.Item) string {
	if i.Peer == "" {
		return string(i.Room)
	}
	return string(i.Room) + "/" + string(i.Peer)
}

func (b *bridge) reap(ctx context.Context, s *server, c registry.Reap) (registry.Reply, error) {
	k, stamp := b.keys, stampOf(c.Instance)
	return b.codes(ctx, s, c.Items, func(i registry.Item) call {
		if i.Peer != "" && stamp != "" {
			return call{"reap_peer", []string{
				k.leader(), k.tombstones(), k.peersOf(c.Instance),
				k.peers(i.Room), k.guests(i.Room), k.guestState(i.Room), k.left(),
			}, []any{string(c.Token), stamp, entry(i), string(i.Peer), string(i.Room), registry.MaxDepartures}}
		}
		return call{
			"reap_room", append([]string{k.leader(), k.tombstones(), k.roomsOf(c.Instance)}, k.all(i.Room)...),
			[]any{string(c.Token), stamp, string(i.Room), int64(c.Age), string(i.Peer)},
		}
	})
}

func (b *bridge) mend(ctx context.Context, s *server, c registry.Mend) (registry.Reply, error) {
	k := b.keys
	return b.codes(ctx, s, c.Items, func(i registry.Item) call {
		index, row := k.roomsOf(c.Instance), k.room(i.Room)
		if i.Peer != "" {
			index, row = k.peersOf(c.Instance), k.peers(i.Room)
		}
		return call{
			"mend",
			[]string{k.leader(), index, row},
			[]any{string(c.Token), stampOf(c.Instance), entry(i), string(i.Peer)},
		}
	})
}

// codes carries out one script an item, in one round trip. If that breaks off,
// the codes so far are the reply.
func (b *bridge) codes(ctx context.Context, s *server, items []registry.Item, of func(registry.Item) call) (registry.Reply, error) {
	if err := tooMany(len(items)); err != nil {
		return nil, err
	}
	if len(items) == 0 {
		return registry.Codes{}, nil
	}
	calls := make([]call, len(items))
	for i := range items {
		calls[i] = of(items[i])
	}
	replies, err := s.runAll(ctx, calls, nil)
	if err != nil {
		return nil, err
	}
	var d decoder
	codes := make([]registry.Code, len(replies))
	for i, r := range replies {
		if len(r) != 1 {
			return nil, errReply(calls[i].script, r)
		}
		codes[i] = d.code(r[0])
	}
	return registry.Codes{Codes: codes}, d.err
}
