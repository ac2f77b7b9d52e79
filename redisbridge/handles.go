package redisbridge

import (
	"context"
	"time"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/presence"
)

// The exported types hold their implementations in interfaces, so that no type of go-redis is
// reachable from them. go-redis instantiates weak.Pointer with its client, and the compiler
// generates wrappers for all the client's commands in every package that can reach that type,
// even through unexported fields and methods.

// Bridge carries out the commands of package registry on Redis. It is safe for
// concurrent use.
type Bridge struct {
	impl interface {
		Close() error
		Do(ctx context.Context, c registry.Command) (registry.Reply, error)
		Exercise(ctx context.Context) (err error)
		Facts(ctx context.Context) (Facts, error)
		MayList(ctx context.Context) error
	}
}

// Close closes the connections. Commands under way fail. The error is always nil.
func (b *Bridge) Close() error { return b.impl.Close() }

// Do carries out a command that goes to Redis. An error wraps
// registry.ErrUnreachable, says that it is not known whether the command was
// carried out, and comes within 2 × Config.Deadline. What may be said twice is
// tried a second time if the connection failed.
func (b *Bridge) Do(ctx context.Context, c registry.Command) (registry.Reply, error) {
	return b.impl.Do(ctx, c)
}

// Exercise takes an instance and a room through their lives with the real scripts, on
// scratch keys that it deletes afterwards.
func (b *Bridge) Exercise(ctx context.Context) (err error) { return b.impl.Exercise(ctx) }

// Facts asks the server about itself. An error wraps ErrRefused or
// registry.ErrUnreachable.
func (b *Bridge) Facts(ctx context.Context) (Facts, error) { return b.impl.Facts(ctx) }

// MayList returns an ErrRefused if this user may not read the registry; a server
// that does not answer has not refused.
func (b *Bridge) MayList(ctx context.Context) error { return b.impl.MayList(ctx) }

// Cache is the location cache and directory of users who are online, spread over
// one or more Redis servers. All its methods may be called concurrently.
type Cache struct {
	impl interface {
		SetNode(i model.Instance)
		Node() model.Instance
		Put(user presence.UserID, e *model.Entry)
		Drop(user presence.UserID, e *model.Entry)
		Flush()
		Close(ctx context.Context) error
		Claim(ctx context.Context, e model.Entry, dead func(model.Instance) bool) (held model.Entry, ours bool, err error)
		Replace(ctx context.Context, old, e model.Entry, dead func(model.Instance) bool) (held model.Entry, ours bool, err error)
		Lookup(ctx context.Context, user presence.PublicID) (model.Entry, error)
		Locate(ctx context.Context, names []presence.PublicID) ([]Found, error)
		Stats() []CacheStats
	}
}

// SetNode changes which instance this process is.
func (c *Cache) SetNode(i model.Instance) { c.impl.SetNode(i) }

// Node is which instance this process is.
func (c *Cache) Node() model.Instance { return c.impl.Node() }

// Put writes a user's entry, soon; e is immutable. It never waits: what finds the
// queue full is dropped and counted.
func (c *Cache) Put(user presence.UserID, e *model.Entry) { c.impl.Put(user, e) }

// Drop deletes a user's entry if it still is of e's node and session, after all
// that was put before. It never waits, as Put.
func (c *Cache) Drop(user presence.UserID, e *model.Entry) { c.impl.Drop(user, e) }

// Flush sends the queued writes now. It does not wait for them.
func (c *Cache) Flush() { c.impl.Flush() }

// Close writes what is queued, until ctx ends, and disconnects. It waits for no
// server after that: what is under way is broken off, and what is still queued is
// dropped and counted, as is what is put from now on.
func (c *Cache) Close(ctx context.Context) error { return c.impl.Close(ctx) }

// Claim makes this instance the home of a user, unless the user has a live home.
// It proposes e.Session as the session. It ignores e.Node. The results are:
//
//	no entry, or what is none          ours
//	this node has it, or an earlier    ours; the session is the later of both
//	epoch of it
//	another has it, and dead says so   ours; the session is later than the dead one's
//	another has it                     not ours
//
// It returns the entry that stands now, ours with the session that counts. Its
// time to live begins anew. An entry of this very instance keeps its position if
// e has none. An error is registry.ErrUnreachable or ErrContended.
func (c *Cache) Claim(ctx context.Context, e model.Entry, dead func(model.Instance) bool) (held model.Entry, ours bool, err error) {
	return c.impl.Claim(ctx, e, dead)
}

// Replace is Claim for a caller that has just read the entry old. It saves a round trip if
// that entry is unchanged.
func (c *Cache) Replace(ctx context.Context, old, e model.Entry, dead func(model.Instance) bool) (held model.Entry, ours bool, err error) {
	return c.impl.Replace(ctx, old, e, dead)
}

// Lookup reads one user's entry; its Session is 0 if there is none. Unlike Locate it does
// not wait for queued writes. An error is registry.ErrUnreachable.
func (c *Cache) Lookup(ctx context.Context, user presence.PublicID) (model.Entry, error) {
	return c.impl.Lookup(ctx, user)
}

// Locate reads the entries of names, in their order; who has none is not in the
// answer. It sees all that Put accepted before it was called: so of two who each put
// and then locate, at least one finds the other, unless a full queue dropped one's
// entry (Stats.Full), which the next fix makes good. An error
// (registry.ErrUnreachable) means that of the users of a shard, or of what was
// put, nothing is known; what is known is in the answer all the same.
func (c *Cache) Locate(ctx context.Context, names []presence.PublicID) ([]Found, error) {
	return c.impl.Locate(ctx, names)
}

// Stats says how each shard is doing, in the order of the settings.
func (c *Cache) Stats() []CacheStats { return c.impl.Stats() }

// PubSub is a client of one server of the location feed. It connects on demand and never
// retries a command.
type PubSub struct {
	impl interface {
		Close()
		Publish(ctx context.Context, n int, encode func(i int, channel, payload []byte) ([]byte, []byte)) (confirmed int, err error)
		Ping(ctx context.Context) error
		Check(ctx context.Context, stage string) error
		CountSubscribed(ctx context.Context) (int64, error)
		SubscribedKeys(ctx context.Context, stage string) (keys []string, err error)
		Connect(ctx context.Context) (*Subscription, error)
	}
}

// Close aborts running commands and subscriptions.
func (p *PubSub) Close() { p.impl.Close() }

// Publish sends n messages in one pipeline and returns how many the server confirmed.
// encode appends message i to two empty buffers. Calls must not overlap.
func (p *PubSub) Publish(ctx context.Context, n int, encode func(i int, channel, payload []byte) ([]byte, []byte)) (confirmed int, err error) {
	return p.impl.Publish(ctx, n, encode)
}

// Ping checks that the server responds.
func (p *PubSub) Ping(ctx context.Context) error { return p.impl.Ping(ctx) }

// Check verifies that the server accepts PUBLISH for a stage.
func (p *PubSub) Check(ctx context.Context, stage string) error { return p.impl.Check(ctx, stage) }

// CountSubscribed returns the number of channels with subscribers, of all stages.
func (p *PubSub) CountSubscribed(ctx context.Context) (int64, error) {
	return p.impl.CountSubscribed(ctx)
}

// SubscribedKeys returns the user ids and geohashes of a stage's channels with subscribers.
// The server takes time proportional to the number of its channels.
func (p *PubSub) SubscribedKeys(ctx context.Context, stage string) (keys []string, err error) {
	return p.impl.SubscribedKeys(ctx, stage)
}

// Connect opens a connection for subscriptions.
func (p *PubSub) Connect(ctx context.Context) (*Subscription, error) { return p.impl.Connect(ctx) }

// Subscription is one connection in subscriber mode. One goroutine may call Receive while
// another calls the other methods. Close it after any error but a denial.
type Subscription struct {
	impl interface {
		Change(subscribe, unsubscribe []string) (err error)
		Ping() error
		Receive(timeout time.Duration, confirmed func(channel string), message func(channel, payload string)) error
		Close()
	}
}

// Change subscribes to some channels and unsubscribes from others. It waits for no reply.
func (s *Subscription) Change(subscribe, unsubscribe []string) (err error) {
	return s.impl.Change(subscribe, unsubscribe)
}

// Ping requests a reply, which keeps Receive from timing out on an idle connection.
func (s *Subscription) Ping() error { return s.impl.Ping() }

// Receive reports confirmed subscriptions and messages until the connection fails or is
// silent for timeout.
func (s *Subscription) Receive(timeout time.Duration, confirmed func(channel string), message func(channel, payload string)) error {
	return s.impl.Receive(timeout, confirmed, message)
}

// Close closes the connection, which ends Receive.
func (s *Subscription) Close() { s.impl.Close() }
