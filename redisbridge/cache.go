package redisbridge

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/rendezvous"
	"github.com/kith-nearby/kith/internal/standin/network"
	"github.com/kith-nearby/kith/presence"
)

// CacheOptions are the settings of a Cache.
type CacheOptions struct {
	// Shards has one setting for each share of the users: a URL (see parseURL), or
	// PRIMARY|STANDBY, then perhaps #NAME. All nodes of a stage must have the same
	// names; a shard without one is called by its primary's host:port/db.
	Shards []string
	Stage  string         // as in Options
	Node   model.Instance // this process; SetNode changes it
	// TTL is how long an entry stands without a fix: presence.stale_after, or the
	// entry's own Lasts if that is longer. Redis
	// counts whole seconds; a part of one counts as one.
	TTL      time.Duration
	Deadline time.Duration // of one command, one batch, and each wait of Locate
	// Outage is how long a shard may be without an answer, or fail to do its work
	// though it answers (cache_work.go), until it is out: what is queued for it is
	// dropped and reads are refused, and Discontinuity is told once it is back.
	Outage time.Duration
	// Failover is how long the server in use may be so until the other of its shard
	// takes over. It doubles with each time that takes less than 12 outages.
	Failover time.Duration
	Check    time.Duration // between looks at each server, and between trials
	Queue    int           // most writes that wait for a shard; what comes beyond is dropped
	Batch    int           // most writes in one round trip
	// Linger is how long a write may wait for others to share its round trip. A session's
	// first entry, an urgent one, a Drop, a full batch, Locate and Flush end the wait.
	Linger time.Duration
	// Lanes is how many batches of a shard are under way at a time. A user's writes
	// all go through the same lane, in order.
	Lanes       int
	Connections int // most connections to a server for reads

	// RoundTrip is told of each batch of writes that was answered; nil = nobody.
	// Like the events it must return soon: a lane waits for it.
	RoundTrip func(shard string, took time.Duration, writes int)
	// Now is the clock by which the nodes number their sessions. nil = time.Now.
	Now    func() time.Time
	Logger *slog.Logger // gets what an operator should know; nil = nothing
	// Network is as in Options.
	Network network.Network

	scratch string // appended to Stage in keys; see ExerciseCache
	hook    any    // a redis.Hook that sees all that is sent; tests
}

// DefaultCacheOptions are those of a node in production, without shards.
func DefaultCacheOptions() CacheOptions {
	return CacheOptions{
		TTL: 10 * time.Minute, Deadline: time.Second, Outage: 5 * time.Second, Failover: 5 * time.Second,
		Check: time.Second, Queue: 65536, Batch: 512, Linger: time.Second, Lanes: 2, Connections: 16,
	}
}

// Validate returns all that is wrong with o, joined.
func (o *CacheOptions) Validate() error {
	var faults []error
	check := func(ok bool, format string, args ...any) {
		if !ok {
			faults = append(faults, fmt.Errorf(format, args...))
		}
	}
	if _, err := parseShards(o.Shards); err != nil {
		faults = append(faults, err)
	}
	check(validStage.MatchString(o.Stage), "%v", errStage)
	check(o.TTL >= time.Second, "the cache's TTL is %v; it must be at least 1s", o.TTL)
	check(o.Deadline > 0, "the cache's deadline is %v; it must be more than 0", o.Deadline)
	check(o.Outage >= o.Deadline, "the cache's outage is %v; it must be at least the deadline (%v)", o.Outage, o.Deadline)
	check(o.Failover >= o.Deadline, "the cache's failover is %v; it must be at least the deadline (%v)", o.Failover, o.Deadline)
	check(o.Check > 0, "the cache's check is %v; it must be more than 0", o.Check)
	check(o.Batch > 0, "the cache's batch is %d; it must be at least 1", o.Batch)
	check(o.Linger >= 0, "the cache's linger is %v; it must not be negative", o.Linger)
	check(o.Lanes > 0, "the cache's lanes are %d; it must have at least 1", o.Lanes)
	check(o.Queue >= o.Lanes, "the cache's queue is %d; it must be at least the number of lanes (%d)", o.Queue, o.Lanes)
	check(o.Connections > 0, "the cache's connections are %d; it must have at least 1", o.Connections)
	return errors.Join(faults...)
}

// CacheEvents is told what writes find out. Calls come from the cache's own
// goroutines, several at a time; they must return soon and not call Close.
type CacheEvents interface {
	// Lost says that a user's entry was missing although the session had written
	// one, so that for a while nobody who arrived could find the user.
	Lost(user presence.UserID)
	// Superseded says that another has the user in a later session. That session's
	// entry stands again.
	Superseded(user presence.UserID, by model.Instance, session model.Session)
	// Discontinuity says that entries of a shard may have been lost, unnoticed; all
	// should be written again.
	Discontinuity(shard string, why DiscontinuityKind)
}

// DiscontinuityKind is why entries may have been lost.
type DiscontinuityKind uint8

// The kinds.
const (
	NoDiscontinuity DiscontinuityKind = iota
	AfterOutage                       // writes were dropped, since the shard was out
	DataLost                          // the server has another dataset than before
	ServerRestarted                   // the process behind the address is another
	ServerChanged                     // the other server of the shard has taken over
	EntriesExpired                    // the shard was out for so long that entries may have expired
)

var discontinuityNames = [...]string{
	NoDiscontinuity: "none", AfterOutage: "outage", DataLost: "data-lost", ServerRestarted: "restarted", ServerChanged: "takeover",
	EntriesExpired: "expired",
}

func (k DiscontinuityKind) String() string { return discontinuityNames[k] }

// cache implements Cache.
type cache struct {
	options CacheOptions
	keys    keys
	events  CacheEvents
	node    atomic.Pointer[model.Instance]
	places  rendezvous.Table
	shards  []*cacheShard
	ttl     string // seconds

	life           context.Context // ends when what is left is given up
	stop           context.CancelFunc
	closing        chan struct{} // no more writes
	closeOnce      sync.Once
	closed         chan struct{}
	lanes, watches sync.WaitGroup
}

// OpenCache connects to the servers, all at a time. Of one that does not answer it
// waits for no more than two deadlines, and goes on without it: its users are told
// once it does (Discontinuity).
func OpenCache(o CacheOptions, events CacheEvents) (*Cache, error) {
	if err := o.Validate(); err != nil {
		return nil, err
	}
	targets, err := parseShards(o.Shards)
	if err != nil {
		return nil, err
	}
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	if o.Now == nil {
		o.Now = time.Now
	}
	SilenceClient()
	c := &cache{
		options: o, keys: newKeys(o.Stage + o.scratch), events: events, ttl: strconv.Itoa(int((o.TTL + time.Second - 1) / time.Second)),
		closing: make(chan struct{}), closed: make(chan struct{}),
	}
	c.life, c.stop = context.WithCancel(context.Background())
	c.SetNode(o.Node)
	names := make([]string, len(targets))
	for i, t := range targets {
		names[i] = t.name
		c.shards = append(c.shards, newCacheShard(c, t))
	}
	c.places = rendezvous.New(names)
	var first sync.WaitGroup
	for _, s := range c.shards {
		first.Go(s.look)
	}
	first.Wait()
	for _, s := range c.shards {
		c.watches.Go(s.watch)
		for _, l := range s.lanes {
			c.lanes.Go(l.run)
		}
	}
	return &Cache{c}, nil
}

func (c *cache) SetNode(i model.Instance) { c.node.Store(&i) }

func (c *cache) Node() model.Instance { return *c.node.Load() }

func (c *cache) Put(user presence.UserID, e *model.Entry) {
	c.lane(e.User).add(cacheWrite{user: user, entry: e})
}

func (c *cache) Drop(user presence.UserID, e *model.Entry) {
	c.lane(e.User).add(cacheWrite{user: user, entry: e, drop: true})
}

func (c *cache) Flush() {
	for _, s := range c.shards {
		for _, l := range s.lanes {
			l.sendNow()
		}
	}
}

// lifetime is the TTL with which e is written, in whole seconds.
func (c *cache) lifetime(e *model.Entry) time.Duration {
	lasts := time.Duration(e.Lasts) * time.Millisecond
	return (max(lasts, c.options.TTL) + time.Second - 1).Truncate(time.Second)
}

// stands is lifetime as an argument of SET.
func (c *cache) stands(e *model.Entry) string {
	if time.Duration(e.Lasts)*time.Millisecond <= c.options.TTL {
		return c.ttl
	}
	return strconv.Itoa(int(c.lifetime(e) / time.Second))
}

func (c *cache) shard(id presence.PublicID) *cacheShard {
	return c.shards[c.places.Owner(rendezvous.Hash(id))]
}

func (c *cache) lane(id presence.PublicID) *cacheLane {
	h := rendezvous.Hash(id)
	s := c.shards[c.places.Owner(h)]
	return s.lanes[h%uint64(len(s.lanes))]
}

func (c *cache) Close(ctx context.Context) error {
	c.closeOnce.Do(func() {
		close(c.closing)
		for _, s := range c.shards {
			for _, l := range s.lanes {
				l.close()
			}
		}
		go c.end()
	})
	select {
	case <-c.closed:
	case <-ctx.Done():
		c.giveUp()
		<-c.closed
	}
	return ctx.Err()
}

// end ends what OpenCache began, once the lanes are empty.
func (c *cache) end() {
	defer close(c.closed)
	c.lanes.Wait()
	c.giveUp()
	c.watches.Wait()
	c.disconnect() // a watch may just have made a client for clusters
}

// giveUp breaks off what is under way.
func (c *cache) giveUp() {
	c.stop()
	c.disconnect()
}

func (c *cache) disconnect() {
	for _, s := range c.shards {
		for _, server := range s.servers {
			server.close()
		}
	}
}
