package redisbridge

import (
	"context"
	"crypto/rand"
	"fmt"
	"strconv"
	"time"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/internal/sys/resolve"
	"github.com/kith-nearby/kith/presence"
)

// scratch returns a suffix for the stage, under which keys are covered by the stage's ACL
// and invisible to its nodes.
func scratch() string { return ":doctor:" + rand.Text() }

func (b *bridge) Exercise(ctx context.Context) (err error) {
	trial := *b
	trial.keys = newKeys(b.options.Stage + scratch())
	do := func(c registry.Command) (done registry.Done) {
		if err != nil {
			return done
		}
		reply, failure := trial.Do(ctx, c)
		done, coded := reply.(registry.Done)
		if failure != nil {
			err = oursf("%s: %s", nameOf(c), cause(failure))
		} else if coded && done.Code != registry.OK {
			err = oursf("%s: unexpected result %v", nameOf(c), done.Code)
		}
		return done
	}
	life := registry.Life{Instance: model.Instance{Name: "doctor"}, Boot: "doctor"}
	life.Epoch = do(registry.Register{Name: life.Name, Boot: life.Boot}).Epoch
	do(registry.Beat{Life: life})
	do(registry.List{})
	do(registry.Pin{Life: life, Room: "doctor"})
	do(registry.Sweep{})
	if server, unreachable := b.client.server(ctx); unreachable == nil {
		k := trial.keys
		failure := server.Unlink(ctx, k.registry(life.Name), k.instances(), k.epoch(), k.heartbeat(life.Instance),
			k.roomsOf(life.Instance), k.room("doctor"), k.pin("doctor")).Err()
		if err == nil && failure != nil {
			err = oursf("UNLINK: %s", cause(failure))
		}
	}
	return err
}

// exerciseUsers is enough to reach every primary of a small Redis Cluster.
const exerciseUsers = 32

// ExerciseCache claims, writes, reads and deletes entries without positions through a real
// Cache on one server, under scratch keys.
func ExerciseCache(ctx context.Context, url, stage string) error {
	resolve.Await(ctx, Hosts(url)...)
	o := DefaultCacheOptions()
	o.Shards, o.Stage, o.scratch = []string{url}, stage, scratch()
	o.Node, o.TTL, o.Deadline = model.Instance{Name: "doctor", Epoch: 1}, time.Minute, o.Outage
	opened, err := OpenCache(o, noEvents{})
	if err != nil {
		return err
	}
	c := opened.impl.(*cache)
	defer func() {
		for _, key := range []string{c.keys.cacheShard(), c.keys.cacheTrial()} {
			c.shards[0].server().client.Load().redis.Unlink(context.WithoutCancel(ctx), key)
		}
		c.giveUp()
		_ = c.Close(ctx)
	}()
	names := make([]presence.PublicID, exerciseUsers)
	for i := range names {
		names[i] = presence.PublicID(strconv.Itoa(i))
	}
	if _, _, err := c.Claim(ctx, model.Entry{User: names[0], Session: 1}, func(model.Instance) bool { return true }); err != nil {
		return fmt.Errorf("claim: %w", err)
	}
	if err := c.writeAndRead(ctx, names, c.Put, len(names)); err != nil {
		return fmt.Errorf("write and read: %w", err)
	}
	if err := c.writeAndRead(ctx, names, c.Drop, 0); err != nil {
		return fmt.Errorf("delete: %w", err)
	}
	return nil
}

// writeAndRead queues a write for each name, and waits until want of them have an entry.
func (c *cache) writeAndRead(ctx context.Context, names []presence.PublicID, write func(presence.UserID, *model.Entry), want int) error {
	for i, name := range names {
		write(presence.UserID(i+1), &model.Entry{User: name, Node: c.Node(), Session: 1, First: true})
	}
	giveUp := time.After(c.options.Outage)
	for {
		found, err := c.Locate(ctx, names)
		if err != nil || len(found) == want {
			return err
		}
		if _, err := c.shards[0].server().work.failing(); err != nil {
			return err
		}
		select {
		case <-time.After(retry):
		case <-giveUp:
			return oursf("found %d entries instead of %d", len(found), want)
		}
	}
}

type noEvents struct{}

func (noEvents) Lost(presence.UserID)                                      {}
func (noEvents) Superseded(presence.UserID, model.Instance, model.Session) {}
func (noEvents) Discontinuity(string, DiscontinuityKind)                   {}
