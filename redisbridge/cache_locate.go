package redisbridge

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/internal/rendezvous"
	"github.com/kith-nearby/kith/presence"
)

// Found is the entry of one of those asked for.
type Found struct {
	Index int // among those asked for
	model.Entry
}

// maxKeys is the most keys that one command reads: few enough not to keep others
// waiting, and all friends of most users.
const maxKeys = 400

func (c *cache) Locate(ctx context.Context, names []presence.PublicID) ([]Found, error) {
	if err := c.barrier(ctx); err != nil {
		found, more := c.read(ctx, names)
		return found, errors.Join(err, more)
	}
	return c.read(ctx, names)
}

// barrier waits until all writes accepted so far are answered, for half of the time
// that ctx leaves at most: one shard that hangs must not keep the others from being
// read.
func (c *cache) barrier(ctx context.Context) error {
	wait := c.options.Deadline
	if end, ok := ctx.Deadline(); ok {
		wait = min(wait, time.Until(end)/2)
	}
	ctx, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	c.Flush() // all lanes first, so that their round trips overlap
	var failed error
	for _, s := range c.shards {
		for _, l := range s.lanes {
			w := l.wait()
			if w == nil {
				continue
			}
			if s.out.Load() { // they are about to be dropped
				l.leave(w)
				failed = s.unreachable(errOut)
				continue
			}
			select {
			case <-w.done:
				if w.failed {
					failed = s.unreachable(errDropped)
				}
			case <-ctx.Done():
				l.leave(w)
				failed = s.unreachable(ctx.Err())
			}
		}
	}
	return failed
}

const errDropped = ours("writes were dropped")

func (s *cacheShard) unreachable(err error) error {
	return fmt.Errorf("location cache, shard %s: %s: %w", s.name, cause(err), registry.ErrUnreachable)
}

func (c *cache) read(ctx context.Context, names []presence.PublicID) ([]Found, error) {
	if len(names) == 0 {
		return nil, nil
	}
	shares := make([][]int, len(c.shards))
	for i, name := range names {
		at := c.places.Owner(rendezvous.Hash(name))
		if shares[at] == nil {
			shares[at] = make([]int, 0, len(names)/len(c.shards)+8)
		}
		shares[at] = append(shares[at], i)
	}
	found, errs := make([][]Found, len(shares)), make([]error, len(shares))
	var reading sync.WaitGroup
	last := len(shares) - 1
	for i, share := range shares[:last] {
		if len(share) > 0 {
			reading.Go(func() { found[i], errs[i] = c.shards[i].read(ctx, names, share) })
		}
	}
	if share := shares[last]; len(share) > 0 {
		found[last], errs[last] = c.shards[last].read(ctx, names, share)
	}
	reading.Wait()
	if len(shares) == 1 {
		return found[0], errs[0]
	}
	all := slices.Concat(found...)
	slices.SortFunc(all, func(a, b Found) int { return a.Index - b.Index })
	return all, errors.Join(errs...)
}

// read reads the entries of those names that share lists.
func (s *cacheShard) read(ctx context.Context, names []presence.PublicID, share []int) ([]Found, error) {
	if s.out.Load() {
		return nil, s.unreachable(errOut)
	}
	asked := s.ask(ctx)
	defer asked.cancel()
	values, answered, err := s.values(asked.ctx, asked.server.client.Load(), names, share)
	if err = asked.answered(min(len(share), maxKeys), answered, err); err != nil {
		err = s.unreachable(err)
	}
	online := 0
	for _, text := range values {
		if text != "" {
			online++
		}
	}
	found := make([]Found, 0, online)
	for i, text := range values {
		if text == "" {
			continue
		}
		f := Found{Index: share[i]}
		if !decodeEntry(text, &f.Entry) {
			s.counts.malformed.Add(1)
			continue
		}
		f.User = names[f.Index]
		found = append(found, f)
	}
	located := make([]*model.Entry, 0, len(found))
	for i := range found {
		if found[i].Located {
			located = append(located, &found[i].Entry)
		}
	}
	if failure := s.stripOutdated(ctx, asked.server, located); failure != nil {
		err = s.unreachable(failure)
	}
	return found, err
}

const errOut = ours("prolonged outage")

// question is what is asked of a shard's server on behalf of somebody who waits.
type question struct {
	shard  *cacheShard
	server *cacheServer
	began  time.Time
	caller context.Context
	ctx    context.Context // of the caller, for a deadline at most
	cancel context.CancelFunc
}

func (s *cacheShard) ask(ctx context.Context) *question {
	q := &question{shard: s, server: s.server(), began: time.Now(), caller: ctx}
	q.ctx, q.cancel = context.WithTimeout(ctx, s.cache.options.Deadline)
	return q
}

// answered notes what became of it (cacheServer.did) and returns err. That somebody
// had no time left who came late says nothing about the server, if it had less than
// half a deadline.
func (q *question) answered(size, done int, err error) error {
	if err != nil && over(q.caller) && time.Since(q.began) < q.shard.cache.options.Deadline/2 {
		return err
	}
	q.server.did(reading, size, done, err)
	if err != nil {
		q.shard.counts.errors.Add(1)
	}
	return err
}

// over reports whether ctx has ended, also if its timer has not told it yet.
func over(ctx context.Context) bool {
	end, ok := ctx.Deadline()
	return ctx.Err() != nil || ok && !time.Now().Before(end)
}

// values returns what stands at the keys, "" for nothing, and how many were answered.
// After an error some of them may be missing.
func (s *cacheShard) values(ctx context.Context, client *cacheClient, names []presence.PublicID, share []int) (texts []string, answered int, err error) {
	if client.cluster {
		return s.valuesOneByOne(ctx, client, names, share)
	}
	var cmds []redis.Cmder
	for chunk := range slices.Chunk(share, maxKeys) {
		m := mgets.Get().(*mget)
		defer mgets.Put(m)
		cmds = append(cmds, redis.NewStringSliceCmd(ctx, m.of(s.cache.keys, names, chunk)...))
	}
	if len(cmds) == 1 {
		cmd := cmds[0].(*redis.StringSliceCmd)
		_ = client.redis.Process(ctx, cmd)
		texts, err = exactly(cmd, len(share))
		return texts, len(texts), err
	}
	pipe := client.redis.Pipeline()
	_ = pipe.BatchProcess(ctx, cmds...)
	_, _ = execute(ctx, pipe)
	texts = make([]string, 0, len(share))
	for _, cmd := range cmds {
		n := min(maxKeys, len(share)-len(texts))
		part, e := exactly(cmd.(*redis.StringSliceCmd), n)
		if answered += len(part); e != nil {
			err, part = e, make([]string, n)
		}
		texts = append(texts, part...)
	}
	return texts, answered, err
}

// mget holds the arguments of a command that reads entries. Allocating them for each login
// would cost more than sending them.
type mget struct {
	keys [maxKeys]cacheKey
	args [1 + maxKeys]any
}

var mgets = sync.Pool{New: func() any { return new(mget) }}

// of returns the command for those names that chunk lists. It is valid until m is used again.
func (m *mget) of(k keys, names []presence.PublicID, chunk []int) []any {
	m.args[0] = "mget"
	for n, i := range chunk {
		m.keys[n].b = k.appendUser(m.keys[n].b[:0], names[i])
		m.args[1+n] = &m.keys[n]
	}
	return m.args[:1+len(chunk)]
}

// exactly returns the n values that cmd has read.
func exactly(cmd *redis.StringSliceCmd, n int) ([]string, error) {
	values, err := cmd.Result()
	if err == nil && len(values) != n {
		err = errLookReply
	}
	if err != nil {
		return nil, err
	}
	return values, nil
}

// valuesOneByOne is for clusters, where keys of one command must share a slot.
func (s *cacheShard) valuesOneByOne(ctx context.Context, client *cacheClient, names []presence.PublicID, share []int) (texts []string, answered int, err error) {
	pipe := client.redis.Pipeline()
	cmds := make([]*redis.StringCmd, len(share))
	for i, at := range share {
		cmds[i] = pipe.Get(ctx, s.cache.keys.user(names[at]))
	}
	_, _ = execute(ctx, pipe)
	texts = make([]string, len(share))
	for i, cmd := range cmds {
		text, e := cmd.Result()
		switch {
		case e == nil:
			texts[i] = text
		case redis.HasErrorPrefix(e, "WRONGTYPE"):
			s.counts.malformed.Add(1)
		case !errors.Is(e, redis.Nil):
			err = e
			continue
		}
		answered++
	}
	return texts, answered, err
}
