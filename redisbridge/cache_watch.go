package redisbridge

import (
	"crypto/rand"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/kith-nearby/kith/internal/work/task"
	"github.com/kith-nearby/kith/internal/work/together"
	"github.com/kith-nearby/kith/presence"
)

// cacheShard is one share of the users: a server, or two of which one is in use.
type cacheShard struct {
	cache   *cache
	name    string
	servers []*cacheServer
	lanes   []*cacheLane
	counts  cacheCounts
	opened  time.Time
	last    atomic.Int64 // when it last answered anything, since opened
	out     atomic.Bool  // given up: writes are dropped and reads refused at once

	lookups together.Queue[presence.PublicID, lookedUp]
	claims  together.Queue[claimRequest, *redis.Cmd]

	mu      sync.Mutex
	active  *cacheServer
	up      bool          // lanes may write, as far as anybody knows
	faults  uint64        // what lanes could not do: a look that began before one knows nothing of it
	changed chan struct{} // closed when up or out changes
	kick    chan struct{} // look now

	// of watch alone
	standby  standbyState
	patience patience
	seen     bool // it has been well once
	owed     DiscontinuityKind
	outSince time.Duration // when it last answered before it was given up
}

// retry is between looks at a shard that has just failed: until it is given up,
// writes wait.
const retry = 50 * time.Millisecond

// steadyOutages is how many times as long as an outage a shard that was given up has
// to be in until it has recovered.
const steadyOutages = 12

func newCacheShard(c *cache, t shardTarget) *cacheShard {
	s := &cacheShard{
		cache: c, name: t.name, opened: time.Now(), changed: make(chan struct{}), kick: make(chan struct{}, 1),
		standby: standbyState{After: c.options.Failover}, patience: patience{steady: steadyOutages * c.options.Outage},
	}
	for _, each := range t.servers {
		s.servers = append(s.servers, newCacheServer(&c.options, each))
	}
	s.active = s.servers[0]
	for range c.options.Lanes {
		s.lanes = append(s.lanes, newCacheLane(s, c.options.Queue/c.options.Lanes))
	}
	return s
}

// now is the time since the shard was opened.
func (s *cacheShard) now() time.Duration { return time.Since(s.opened) }

// answered notes that the shard has answered just now, whatever it was asked.
func (s *cacheShard) answered() { s.last.Store(int64(s.now())) }

// silence is how long the server in use has not answered, or not done its work.
func (s *cacheShard) silence() time.Duration {
	return max(s.now()-time.Duration(s.last.Load()), s.server().work.trouble())
}

// server is the one in use.
func (s *cacheShard) server() *cacheServer {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.active
}

// ready waits until the shard answers and returns its server; nil = writes are to
// be dropped.
func (s *cacheShard) ready() *cacheServer {
	for {
		s.mu.Lock()
		active, up, changed := s.active, s.up, s.changed
		s.mu.Unlock()
		switch {
		case s.cache.life.Err() != nil, s.out.Load():
			return nil
		case up:
			return active
		}
		select {
		case <-changed:
		case <-s.cache.life.Done():
		}
	}
}

// failed notes that a server did not do what it was asked to, and has the watch
// look why.
func (s *cacheShard) failed(server *cacheServer, err error) {
	s.counts.errors.Add(1)
	if demoted(err) {
		server.lines.drop()
	}
	s.mu.Lock()
	if s.active == server {
		s.faults++
		s.set(server, false, s.out.Load())
	}
	s.mu.Unlock()
	s.lookNow()
}

// lookNow wakes the watch.
func (s *cacheShard) lookNow() {
	select {
	case s.kick <- struct{}{}:
	default:
	}
}

// set changes what lanes wait for. mu is held.
func (s *cacheShard) set(active *cacheServer, up, out bool) {
	if s.active == active && s.up == up && s.out.Load() == out {
		return
	}
	s.active, s.up = active, up
	s.out.Store(out)
	close(s.changed)
	s.changed = make(chan struct{})
}

// watch looks after the servers until the cache is closed and its lanes are empty.
func (s *cacheShard) watch() {
	for {
		s.mu.Lock()
		wait := task.UntilTick(s.cache.options.Check)
		if !s.up && !s.out.Load() {
			wait = min(wait, retry)
		}
		s.mu.Unlock()
		timer := time.NewTimer(wait)
		select {
		case <-s.cache.life.Done():
			timer.Stop()
			return
		case <-s.kick:
			timer.Stop()
		case <-timer.C:
		}
		s.look()
	}
}

// look looks at all servers once and draws the conclusions.
func (s *cacheShard) look() {
	s.mu.Lock()
	faults := s.faults
	s.mu.Unlock()
	sights := s.sights()
	for i, saw := range sights {
		if saw.OK && i != s.standby.Active {
			s.servers[i].work.trust()
		}
	}
	now, active := &sights[s.standby.Active], s.servers[s.standby.Active]
	if now.answered {
		s.answered()
	}
	silence := s.silence()
	if len(sights) == 2 && s.change(silence, sights) {
		active = s.servers[s.standby.Active]
		*now = s.sight(active, s.standby.Term)
		active.marker, active.run = "", ""
		s.owe(ServerChanged)
		s.take(active, now)
	}
	if now.OK {
		s.compare(active, now)
	} else {
		s.counts.errors.Add(1)
	}
	s.conclude(active, now, silence, faults)
}

// change has the other server take over if it is time, and reports whether it has.
func (s *cacheShard) change(silence time.Duration, sights []cacheSight) bool {
	began := s.now() - silence
	times := s.patience.times
	if !s.out.Load() {
		times = s.patience.next(began)
	}
	s.standby.After = time.Duration(times) * s.cache.options.Failover
	if !s.standby.Look(silence, [2]serverSight{sights[0].serverSight, sights[1].serverSight}) {
		return false
	}
	if !s.out.Load() {
		s.patience.givenUp(began)
	}
	return true
}

// take goes on with a server that has taken over.
func (s *cacheShard) take(active *cacheServer, now *cacheSight) {
	if !now.OK {
		return
	}
	s.answered()
	s.patience.takenBack(s.now())
	s.mu.Lock()
	s.set(active, true, false)
	s.mu.Unlock()
}

// sights looks at all servers at once. Only the one in use learns the term.
func (s *cacheShard) sights() []cacheSight {
	sights := make([]cacheSight, len(s.servers))
	var looking sync.WaitGroup
	for i, server := range s.servers {
		term := uint64(0)
		if i == s.standby.Active {
			term = s.standby.Term
		}
		looking.Go(func() { sights[i] = s.sight(server, term) })
	}
	looking.Wait()
	return sights
}

// sight looks at one server. It is OK if it does its work too, as far as is known.
func (s *cacheShard) sight(server *cacheServer, term uint64) cacheSight {
	saw := server.look(s.cache.life, s.cache.keys.cacheShard(), rand.Text(), term)
	if saw.answered = saw.OK; !saw.answered {
		return saw
	}
	server.prove(s.cache.life, s.cache.keys.cacheTrial())
	failing, err := server.work.failing()
	if err != nil {
		saw.OK, saw.err = false, err
	}
	saw.writes = !failing[writing]
	return saw
}

// owe notes a discontinuity, to be told once the shard is in. The first since the
// last told counts.
func (s *cacheShard) owe(why DiscontinuityKind) {
	if s.owed == NoDiscontinuity && s.seen {
		s.owed = why
	}
}

// compare finds out whether this is the data, and the process, of before.
func (s *cacheShard) compare(active *cacheServer, now *cacheSight) {
	if active.marker != "" && active.marker != now.marker {
		s.owe(DataLost)
	}
	if active.run != "" && now.run != "" && active.run != now.run {
		s.owe(ServerRestarted)
	}
	if active.marker != "" && active.lastRollback != now.rollback {
		s.owe(ServerRestarted)
	}
	active.marker, active.lastRollback = now.marker, now.rollback
	if now.run != "" {
		active.run = now.run
	}
}

// conclude tells lanes, the log and the node. faults is how many there were when the
// look began.
func (s *cacheShard) conclude(active *cacheServer, now *cacheSight, silence time.Duration, faults uint64) {
	wasOut := s.out.Load()
	out := wasOut && !s.patience.look(now.OK) || !wasOut && !now.OK && silence >= s.cache.options.Outage
	log := s.cache.options.Logger.With(slog.String("shard", s.name))
	switch {
	case out && !wasOut:
		s.outSince = s.now() - silence
		s.patience.givenUp(s.outSince)
		active.rollback.noteOutage()
		log.Error("the location cache is down; users who connect cannot be found until it recovers",
			slog.Duration("for", silence), slog.String("cause", cause(now.err)))
	case wasOut && !out:
		s.patience.takenBack(s.now())
		s.seen = true // one that is away when the node starts has missed writes too
		s.owe(AfterOutage)
		if s.now()-s.outSince > s.cache.options.TTL/2 { // entries are renewed long before they expire
			s.owed = EntriesExpired
		}
	}
	s.mu.Lock()
	up := now.answered && now.writes && !out
	if faults != s.faults && s.active == active {
		up = up && s.up // the next look, which is due, knows more
	}
	s.set(active, up, out)
	s.mu.Unlock()
	if out || !now.OK {
		return
	}
	s.seen = true
	active.work.trust()
	if s.owed != NoDiscontinuity {
		s.tell(log)
	}
}

// tell tells of the discontinuity that is owed.
func (s *cacheShard) tell(log *slog.Logger) {
	why := s.owed
	s.owed = NoDiscontinuity
	s.counts.discontinuities.Add(1)
	log.Warn("entries of the location cache may have been lost; rewriting them",
		slog.String("why", why.String()), slog.Bool("standby", s.standby.Active == 1))
	s.cache.events.Discontinuity(s.name, why)
}
