package redisbridge

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// The scripts of the cache; a pipeline carries their text, since they are short
// and seldom run.
var (
	dropSource    = cacheSource("cache_drop")
	restoreSource = cacheSource("cache_restore")
)

// cacheSource reads one file of lua/.
func cacheSource(name string) string {
	text, err := luaFiles.ReadFile("lua/" + name + ".lua")
	if err != nil {
		panic("redisbridge: " + err.Error()) // it is compiled in
	}
	return string(text)
}

// cacheBatch turns writes into one pipeline and looks at what they replaced. Its
// commands and their arguments are used again and again: at hundreds of
// thousands of fixes a second nothing is allocated for one.
type cacheBatch struct {
	shard *cacheShard
	slots []*cacheSlot // grows to the size of a batch
	cmds  []redis.Cmder
	later []redis.Cmder // what follows from the answers

	newest map[presence.UserID]int // of merge
	merged int                     // writes left out, not counted yet
}

// cacheSlot is the place of one write in a batch.
type cacheSlot struct {
	key   cacheKey
	value cacheText
	tail  int      // where in value it says whose it is
	ttl   cacheKey // seconds
	put   *redis.ZeroCopyStringCmd
}

// cacheKey is a key, or a number, as an argument that needs no allocation.
type cacheKey struct{ b []byte }

// MarshalBinary gives go-redis the key.
func (k *cacheKey) MarshalBinary() ([]byte, error) { return k.b, nil }

func (k *cacheKey) String() string { return string(k.b) }

// cacheText is a value as an argument that needs no allocation. It is never
// printed: it has a position.
type cacheText struct{ b []byte }

// MarshalBinary gives go-redis the value.
func (t *cacheText) MarshalBinary() ([]byte, error) { return t.b, nil }

// Format hides the value, whatever the verb.
func (t *cacheText) Format(s fmt.State, _ rune) { _, _ = fmt.Fprint(s, "(hidden)") }

func newCacheBatch(s *cacheShard) *cacheBatch {
	return &cacheBatch{shard: s, newest: map[presence.UserID]int{}}
}

// merge leaves out of writes what a later one of the same session makes good: of two
// in one round trip the second would hide what the first has replaced, such as a later
// session's entry. It changes writes.
func (b *cacheBatch) merge(writes []cacheWrite) []cacheWrite {
	clear(b.newest)
	kept := len(writes)
	for i := len(writes) - 1; i >= 0; i-- {
		w := writes[i]
		at, found := b.newest[w.user]
		if found && writes[at].entry.Session == w.entry.Session && writes[at].entry.Node == w.entry.Node {
			if w.entry.First && !writes[at].entry.First {
				e := *writes[at].entry
				e.First = true
				writes[at].entry = &e
			}
			continue
		}
		kept--
		writes[kept], b.newest[w.user] = w, kept
	}
	b.merged = kept
	return writes[kept:]
}

func (b *cacheBatch) slot(i int) *cacheSlot {
	if i == len(b.slots) {
		s := &cacheSlot{}
		// With room for the line end behind a value, go-redis reads both at once.
		s.put = redis.NewZeroCopyStringCmd(context.Background(), make([]byte, maxEntry+2),
			"set", &s.key, &s.value, "ex", &s.ttl, "get")
		b.slots = append(b.slots, s)
	}
	return b.slots[i]
}

// send carries out writes in one round trip. It returns those that were not
// answered, or not carried out, in the place of writes, and why. again says that
// they have been sent before, perhaps carried out.
func (b *cacheBatch) send(server *cacheServer, writes []cacheWrite, again bool) (failed []cacheWrite, err error) {
	client := server.client.Load()
	b.cmds, b.later = b.cmds[:0], b.later[:0]
	for i := range writes {
		b.cmds = append(b.cmds, b.command(client, i, &writes[i]))
	}
	began := time.Now()
	pipe := client.redis.Pipeline()
	_ = pipe.BatchProcess(context.Background(), b.cmds...)
	_, _ = execute(b.shard.cache.life, pipe) // each command has its own error
	took := time.Since(began)
	failed = writes[:0]
	for i, w := range writes {
		if e := b.examine(i, &w, again); e != nil {
			failed, err = append(failed, w), e
		}
	}
	done := len(b.cmds) - len(failed)
	server.did(writing, len(b.cmds), done, err)
	if done > 0 {
		done, b.merged = done+b.merged, 0
		b.shard.answered()
		b.shard.counts.batches.Add(1)
		b.shard.counts.written.Add(uint64(done))
		if observe := b.shard.cache.options.RoundTrip; observe != nil {
			observe(b.shard.name, took, done)
		}
	}
	b.follow(client)
	return failed, err
}

func (b *cacheBatch) command(client *cacheClient, i int, w *cacheWrite) redis.Cmder {
	s := b.slot(i)
	s.key.b = b.shard.cache.keys.appendUser(s.key.b[:0], w.entry.User)
	s.value.b, s.tail = appendEntry(s.value.b[:0], w.entry)
	s.ttl.b = append(s.ttl.b[:0], b.shard.cache.stands(w.entry)...)
	switch {
	case w.drop:
		return redis.NewIntCmd(context.Background(), "eval", dropSource, 1, string(s.key.b), string(s.value.b[s.tail:]))
	case client.cluster:
		// The client for clusters tries again by itself and remembers a command's
		// slot, so that each needs a command of its own.
		return redis.NewStringCmd(context.Background(), "set", string(s.key.b), string(s.value.b), "ex", string(s.ttl.b), "get")
	}
	s.put.SetErr(nil)
	return s.put
}

// examine looks at the answer to one write. An error means that it was not, or
// perhaps not, carried out.
func (b *cacheBatch) examine(i int, w *cacheWrite, again bool) error {
	err := b.cmds[i].Err()
	if w.drop {
		return err
	}
	switch {
	case err == nil:
		b.replaced(i, w, again)
	case errors.Is(err, redis.Nil):
		b.missing(w)
	case redis.HasErrorPrefix(err, "WRONGTYPE"):
		// A list, or the like: SET … GET changes nothing then, and plain SET does.
		s := b.slots[i]
		b.shard.counts.malformed.Add(1)
		b.missing(w)
		b.later = append(b.later, redis.NewStatusCmd(context.Background(), "set", string(s.key.b), string(s.value.b), "ex", string(s.ttl.b)))
	default:
		return err
	}
	return nil
}

// replaced looks at the value that a write has replaced.
func (b *cacheBatch) replaced(i int, w *cacheWrite, again bool) {
	var old []byte
	switch cmd := b.cmds[i].(type) {
	case *redis.ZeroCopyStringCmd:
		old = cmd.Bytes()
	case *redis.StringCmd:
		old = []byte(cmd.Val())
	}
	s := b.slots[i]
	if bytes.HasSuffix(old, s.value.b[s.tail:]) {
		if again && bytes.Equal(old, s.value.b) {
			// The first attempt wrote this and its answer was lost: what stood there
			// before nobody knows.
			b.lost(w)
		}
		return
	}
	var e model.Entry
	text := string(old)
	switch {
	case !decodeEntry(text, &e), e.Session > w.entry.Session && !e.Session.Believable(b.shard.cache.options.Now()):
		b.shard.counts.malformed.Add(1)
		b.missing(w)
	case e.Session > w.entry.Session:
		b.shard.counts.superseded.Add(1)
		b.later = append(b.later, redis.NewIntCmd(context.Background(),
			"eval", restoreSource, 1, string(s.key.b), string(s.value.b), text, b.shard.cache.ttl))
		b.shard.cache.events.Superseded(w.user, e.Node, e.Session)
	}
}

func (b *cacheBatch) missing(w *cacheWrite) {
	if !w.entry.First {
		b.lost(w)
	}
}

func (b *cacheBatch) lost(w *cacheWrite) {
	b.shard.counts.lost.Add(1)
	b.shard.cache.events.Lost(w.user)
}

// follow carries out what followed from the answers: entries of later sessions
// come back, before this lane writes anything else. Should that fail, the later
// session's next fix does the same.
func (b *cacheBatch) follow(client *cacheClient) {
	if len(b.later) == 0 {
		return
	}
	pipe := client.redis.Pipeline()
	_ = pipe.BatchProcess(context.Background(), b.later...)
	_, _ = execute(b.shard.cache.life, pipe)
	for _, cmd := range b.later {
		restored, restore := cmd.(*redis.IntCmd)
		switch {
		case cmd.Err() != nil:
			b.shard.counts.errors.Add(1)
		case restore && restored.Val() == 1:
			b.shard.counts.restored.Add(1)
		}
	}
	clear(b.later)
}
