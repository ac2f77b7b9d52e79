package redisbridge

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/kith-nearby/kith/internal/registry"
)

// maxItems is the most items of one command. A little more than a page is
// taken, since SCAN and its like answer with about as many as they are asked for.
const maxItems = 2 * registry.MaxPage

// expectations is how often a script is asked again after it saw another owner
// than it was told to expect. Each time that owner has changed in between.
const expectations = 4

// errContended is what is left when others change a row faster than it can be
// looked at: it was not changed, and asking again later is right.
const errContended = ours("too many concurrent changes to this row")

func (b *bridge) Do(ctx context.Context, c registry.Command) (registry.Reply, error) {
	began := b.options.now()
	sample := Sample{Command: nameOf(c)}
	ctx, cancel := context.WithTimeout(ctx, 2*b.options.Liveness.Deadline())
	defer cancel()
	reply, err := b.attempt(ctx, c, &sample)
	if err != nil && ctx.Err() == nil && again(c, err) {
		b.client.refresh(ctx, err)
		sample.Retried = true
		reply, err = b.attempt(ctx, c, &sample)
	}
	if err != nil {
		b.client.refresh(ctx, err)
		reply, err = nil, fmt.Errorf("%s: %w: %w", sample.Command, registry.ErrUnreachable, told(err))
	}
	if b.options.Observe != nil {
		sample.Took, sample.Err = b.options.now().Sub(began), err
		b.options.Observe(sample)
	}
	return reply, err
}

func nameOf(c registry.Command) string {
	return strings.TrimPrefix(fmt.Sprintf("%T", c), "registry.")
}

// again reports whether a second attempt is right: the server said that it did
// nothing and another may, or the connection failed and the command changes
// nothing more when it is carried out twice. What had no answer in time has none
// left for another attempt.
func again(c registry.Command, err error) bool {
	if redis.HasErrorPrefix(err, "MOVED") {
		return true
	}
	if errors.Is(err, errContended) || errors.Is(err, redis.ErrClosed) {
		return false
	}
	if answered(err) && !demoted(err) {
		return false
	}
	return !timedOut(err) && idempotent(c)
}

func idempotent(c registry.Command) bool {
	switch c.(type) {
	case registry.Deregister, registry.Resign, registry.Reap, registry.Mend, registry.Finish,
		registry.Release, registry.DeletePeer:
		return false // a second time they would answer otherwise
	}
	return true
}

func (b *bridge) attempt(ctx context.Context, c registry.Command, sample *Sample) (registry.Reply, error) {
	node, err := b.client.server(ctx)
	if err != nil {
		return nil, err
	}
	s := &server{redis: node, cluster: b.client.clusterClient(), scripts: b.scripts, deadline: b.options.Liveness.Deadline()}
	defer func() { sample.Trips += s.trips }()
	return b.carryOut(ctx, s, c)
}

// carryOut is the table of contents: one line a command. With an error, the reply is meaningless.
func (b *bridge) carryOut(ctx context.Context, s *server, c registry.Command) (registry.Reply, error) {
	switch c := c.(type) {
	case registry.Register:
		return b.register(ctx, s, c)
	case registry.Beat:
		return b.beat(ctx, s, c)
	case registry.Reassert:
		return b.reassert(ctx, s, c)
	case registry.Leave:
		return b.leave(ctx, s, c)
	case registry.Deregister:
		return b.deregister(ctx, s, c)
	case registry.Publish:
		return b.publish(ctx, s, c)
	case registry.Acquire:
		return b.acquire(ctx, s, c)
	case registry.Renew:
		return head(s.run(ctx, "renew", []string{b.keys.leader()}, string(c.Token), b.lease()))
	case registry.Resign:
		return head(s.run(ctx, "resign", []string{b.keys.leader()}, string(c.Token)))
	case registry.List:
		return b.list(ctx, s)
	case registry.Votes:
		return b.votes(ctx, s, c)
	case registry.Sweep:
		return b.sweep(ctx, s, c)
	case registry.LookRooms:
		return b.lookRooms(ctx, s, c)
	case registry.ScanPeers:
		return b.scanPeers(ctx, s, c)
	case registry.ScanIndex:
		return b.scanIndex(ctx, s, c)
	case registry.Buried:
		return b.buried(ctx, s, c)
	case registry.Claim:
		return b.claim(ctx, s, c)
	case registry.Reap:
		return b.reap(ctx, s, c)
	case registry.Mend:
		return b.mend(ctx, s, c)
	case registry.Finish:
		return b.finish(ctx, s, c)
	case registry.Bury:
		keys := []string{b.keys.leader(), b.keys.tombstones()}
		return head(s.run(ctx, "bury", keys, string(c.Token), int64(c.Age), registry.MaxPage))
	}
	return b.carryOutRoom(ctx, s, c)
}

func (b *bridge) carryOutRoom(ctx context.Context, s *server, c registry.Command) (registry.Reply, error) {
	switch c := c.(type) {
	case registry.Pin:
		return b.pin(ctx, s, c)
	case registry.Release:
		return b.release(ctx, s, c)
	case registry.UpsertPeer:
		return b.upsertPeer(ctx, s, c)
	case registry.DeletePeer:
		return b.deletePeer(ctx, s, c)
	case registry.ReadRoom:
		return b.readRoom(ctx, s, c)
	}
	return nil, oursf("%T is not a Redis command", c)
}

func (b *bridge) lease() int64     { return millis(b.options.Liveness.Lease) }
func millis(d time.Duration) int64 { return d.Milliseconds() }

func tooMany(n int) error {
	if n > maxItems {
		return oursf("%d items exceed the limit for one command (%d)", n, maxItems)
	}
	return nil
}
