package node

//lint:file-ignore SA1019 These tests also cover deprecated registry commands.

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/kith-nearby/kith/internal/node/liveness"
	"github.com/kith-nearby/kith/internal/task"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/registry"
)

// keepers is how many commands a keeper has under way.
const keepers = 4

// keeper does in a member what rooms do in a node: it holds rooms and peers, says
// so to Redis again if that may have lost it, and lets go of everything when its
// life is over.
type keeper struct {
	redis liveness.Redis
	cfg   registry.Config
	wake  chan struct{}

	mu       sync.Mutex
	standing registry.Standing
	rooms    map[presence.RoomID]uint64 // and the epoch of each
	peers    []order                    // upserts
	owed     bool                       // all rows are to be written again
	story    []string
}

func newKeeper(redis liveness.Redis, c registry.Config) *keeper {
	return &keeper{redis: redis, cfg: c, wake: make(chan struct{}, 1)}
}

// stands takes in how the instance stands. It does not block.
func (k *keeper) stands(before, now *registry.Standing) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.standing = *now
	said := now.Phase.String() + " " + now.Instance.String()
	if now.Lost {
		said += " lost"
	}
	if n := len(k.story); n == 0 || k.story[n-1] != said {
		k.story = append(k.story, said)
	}
	if now.Phase == registry.Fenced || now.Life != before.Life && before.Name != "" {
		if len(k.rooms)+len(k.peers) > 0 {
			k.story = append(k.story, fmt.Sprintf("dropped %d rooms and %d peers", len(k.rooms), len(k.peers)))
		}
		k.rooms, k.peers, k.owed = nil, nil, false
	}
	if now.Lost && now.Phase == registry.Serving {
		k.owed = true
		select {
		case k.wake <- struct{}{}:
		default:
		}
	}
}

func (k *keeper) look() (story []string, rooms, peers int) {
	k.mu.Lock()
	defer k.mu.Unlock()
	return slices.Clone(k.story), len(k.rooms), len(k.peers)
}

// outcome is what came of an order.
type outcome struct {
	Code string // "" = there was no answer
	Err  string
}

// carryOut carries out orders, a few at a time, all pins before the rest.
func (k *keeper) carryOut(ctx context.Context, orders []order) []outcome {
	k.mu.Lock()
	life := k.standing.Life
	k.mu.Unlock()
	outcomes := make([]outcome, len(orders))
	for _, pins := range []bool{true, false} {
		each(len(orders), func(n int) {
			if o := &orders[n]; (o.Verb == "pin") == pins {
				code, err := k.insist(ctx, life, o)
				if err != nil {
					outcomes[n].Err = err.Error()
					return
				}
				outcomes[n].Code = code.String()
				k.note(life, o, code)
			}
		})
	}
	return outcomes
}

// each calls f for 0 to n-1, keepers at a time.
func each(n int, f func(int)) {
	var wg sync.WaitGroup
	for first := range keepers {
		wg.Go(func() {
			for i := first; i < n; i += keepers {
				f(i)
			}
		})
	}
	wg.Wait()
}

// insist is do, tried again for as long as there is no answer, until ctx ends: a
// machine that does much else may need more than a command's deadline.
func (k *keeper) insist(ctx context.Context, life registry.Life, o *order) (code registry.Code, err error) {
	for {
		if code, err = k.do(ctx, life, o); !errors.Is(err, registry.ErrUnreachable) {
			return code, err
		}
		if !task.Pause(ctx, poll) {
			return code, err
		}
	}
}

func (k *keeper) do(ctx context.Context, life registry.Life, o *order) (registry.Code, error) {
	epoch := k.epoch(o.Room)
	var c registry.Command
	switch o.Verb {
	case "pin":
		c = registry.Pin{
			Life: life, Room: o.Room, After: max(epoch, 1) - 1, Meta: []byte("{}"), Takeover: presence.Millis(k.cfg.Takeover().Milliseconds()),
		}
	case "upsert":
		if epoch == 0 {
			row, err := k.redis.Do(ctx, registry.ReadRoom{Room: o.Room, Stale: presence.Millis(k.cfg.Stale.Milliseconds())})
			if err != nil {
				return 0, err
			}
			epoch = row.(registry.RoomRow).Epoch
		}
		c = registry.UpsertPeer{Life: life, Room: o.Room, Epoch: epoch, Peer: o.Peer, Guest: o.Guest, Version: o.Version, Data: []byte("{}")}
	case "delete":
		c = registry.DeletePeer{Life: life, Room: o.Room, Peer: o.Peer, Version: o.Version}
	case "close":
		c = registry.CloseRoom{Life: life, Room: o.Room, Epoch: epoch}
	default:
		return 0, fmt.Errorf("%q is no order", o.Verb)
	}
	reply, err := k.redis.Do(ctx, c)
	if err != nil {
		return 0, err
	}
	if p, ok := reply.(registry.Pinned); ok {
		k.owns(life, o.Room, p)
		return p.Code, nil
	}
	return reply.(registry.Done).Code, nil
}

// epoch is that of a room that is held; 0 = it is another's.
func (k *keeper) epoch(room presence.RoomID) uint64 {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.rooms[room]
}

// owns keeps the tenure that a life has from now on.
func (k *keeper) owns(life registry.Life, room presence.RoomID, p registry.Pinned) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if p.Code != registry.OK || k.standing.Life != life {
		return
	}
	if k.rooms == nil {
		k.rooms = map[presence.RoomID]uint64{}
	}
	k.rooms[room] = p.Epoch
}

// note keeps which peers a life has from now on.
func (k *keeper) note(life registry.Life, o *order, code registry.Code) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if code != registry.OK || k.standing.Life != life {
		return
	}
	switch o.Verb {
	case "upsert":
		k.peers = append(k.peers, *o)
	case "delete":
		k.peers = slices.DeleteFunc(k.peers, func(p order) bool { return p.Room == o.Room && p.Peer == o.Peer })
	}
}

// run writes rows again when Redis may have lost them, until ctx ends.
func (k *keeper) run(ctx context.Context) {
	for {
		select {
		case <-k.wake:
		case <-ctx.Done():
			return
		}
		for k.again(ctx) != nil && ctx.Err() == nil {
			task.Pause(ctx, k.cfg.Heartbeat/5)
		}
	}
}

// again says once more what is held, if that is owed. What is somebody else's by
// now is let go.
func (k *keeper) again(ctx context.Context) error {
	k.mu.Lock()
	life, rooms, peers := k.standing.Life, slices.Collect(maps.Keys(k.rooms)), slices.Clone(k.peers)
	if !k.owed || k.standing.Phase != registry.Serving {
		k.mu.Unlock()
		return nil
	}
	k.owed = false
	k.mu.Unlock()
	var orders []order
	for _, r := range rooms {
		orders = append(orders, order{Verb: "pin", Room: r})
	}
	orders = append(orders, peers...)
	kept, errs := make([]bool, len(orders)), make([]error, len(orders))
	for _, part := range [][2]int{{0, len(rooms)}, {len(rooms), len(orders)}} {
		each(part[1]-part[0], func(n int) {
			n += part[0]
			code, err := k.do(ctx, life, &orders[n])
			kept[n], errs[n] = err != nil || code == registry.OK, err
		})
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.standing.Life != life {
		return nil
	}
	lost := map[order]bool{}
	for n, o := range orders {
		lost[o] = !kept[n]
	}
	maps.DeleteFunc(k.rooms, func(r presence.RoomID, _ uint64) bool { return lost[order{Verb: "pin", Room: r}] })
	k.peers = slices.DeleteFunc(k.peers, func(o order) bool { return lost[o] })
	if err := errors.Join(errs...); err != nil {
		k.owed = true
		return err
	}
	k.story = append(k.story, fmt.Sprintf("wrote %d rooms and %d peers again", len(k.rooms), len(k.peers)))
	return nil
}

// leave deletes what is held, peers first.
func (k *keeper) leave(ctx context.Context) error {
	k.mu.Lock()
	life, rooms, peers := k.standing.Life, slices.Collect(maps.Keys(k.rooms)), k.peers
	k.mu.Unlock()
	var errs []error
	remove := func(o order) {
		if _, err := k.insist(ctx, life, &o); err != nil {
			errs = append(errs, err)
		}
	}
	for _, p := range peers {
		remove(order{Verb: "delete", Room: p.Room, Peer: p.Peer, Version: p.Version})
	}
	for _, r := range rooms {
		remove(order{Verb: "close", Room: r})
	}
	return errors.Join(errs...)
}
