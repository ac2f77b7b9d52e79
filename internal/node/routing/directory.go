package routing

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/redisbridge"
)

const (
	// noticeWithin is how long after a loss of data the cache reports it, at most.
	noticeWithin = 4 * time.Second
	// maxLost bounds the users who wait for that report. One more resyncs at once.
	maxLost = 1 << 16
	// rewriteEach spaces the writes that restore the entries of a node's users.
	rewriteEach = 50 * time.Microsecond
	// maxSearches bounds the lookups that wait for all nodes to answer. Others get a partial
	// answer, so that a silent node cannot occupy all of the host's workers.
	maxSearches = 12
)

// Entries is what a Directory needs of the location cache.
type Entries interface {
	Node() model.Instance // this instance, as it is named now
	Put(user presence.UserID, e *model.Entry)
	Drop(user presence.UserID, e *model.Entry)
	Locate(ctx context.Context, names []presence.PublicID) ([]redisbridge.Found, error)
}

// Users are the actors of a node's users.
type Users interface {
	Send(actors.Address, actors.Message)
	Everyone(pace time.Duration, m actors.Message)
	Users() int
}

// Directory connects the users' actors with the location cache. It writes their entries
// (builtin.Cacher), finds their friends (builtin.Locator), and handles the surprises of the
// cache (redisbridge.CacheEvents). Without a Router, the node is alone with its Redis.
type Directory struct {
	Entries Entries
	Users   func() Users              // nil until there are actors
	Alive   func(model.Instance) bool // by the registry
	Raise   func(model.Session)       // gives later session numbers from now on
	// RenewEvery is the period of protocol.Renew. An entry is written at least once in three periods.
	RenewEvery time.Duration
	Now        func() time.Time
	Log        *slog.Logger
	// PhoneMoved is told the new home of a user who has reported over HTTP. It must not block.
	PhoneMoved func(presence.UserID, Home)

	router   atomic.Pointer[Router]
	unsure   atomic.Int64 // unix ms until which a missing entry does not mean offline
	searches atomic.Int32
	// Lookups of friends have a shorter deadline than requests, so the two share no search.
	friendSearch, homeSearch searcher

	mu     sync.Mutex
	loss   *protocol.CacheLost // the last one
	lossAt time.Time
	lost   map[presence.UserID]bool // whose entries were missing
	waits  *time.Timer              // for a loss that explains them
}

// Cache implements builtin.Cacher.
func (d *Directory) Cache(user presence.UserID, e *model.Entry) { d.Entries.Put(user, d.ours(e)) }

// Uncache implements builtin.Cacher.
func (d *Directory) Uncache(user presence.UserID, e *model.Entry) { d.Entries.Drop(user, d.ours(e)) }

// ours returns e with this instance as the user's home.
func (d *Directory) ours(e *model.Entry) *model.Entry {
	mine := *e
	mine.Node = d.Entries.Node()
	return &mine
}

// Locate implements builtin.Locator. It is asked about users without an actor here. An
// entry that names this instance, or a dead one, is left over from a user who is
// offline, so only entries of other living instances count. In a cluster, so do those of
// users whose actor is about to start, here or in place of a dead node's.
func (d *Directory) Locate(ctx context.Context, _ presence.UserID, ids []presence.UserID, names []presence.PublicID) *protocol.Located {
	located, r := &protocol.Located{Asked: ids}, d.router.Load()
	if r != nil && slices.Contains(names, "") {
		names, located.Partial = r.complete(ctx, ids, names)
	}
	found, err := d.Entries.Locate(ctx, names)
	for _, f := range found {
		node, there, sure := mesh.Node(0), d.Alive(f.Node), true
		if r != nil {
			registered := there
			node, there, sure = r.Members.Find(f.Node)
			sure = sure && (there || node != 0 || !registered)                      // gossip may not show it yet
			there = r.isSelf(f.Node) || r.orphaned(ids[f.Index], &f.Entry) || there // orphaned queues a rescue
		}
		if there {
			located.Online, located.Nodes = append(located.Online, ids[f.Index]), append(located.Nodes, node)
		}
		located.Partial = located.Partial || !sure
	}
	if r != nil && (err != nil || d.Unsure()) {
		located.Searched = d.search(ctx, r, located)
		located.Partial = located.Partial || !located.Searched
	}
	located.Partial = located.Partial || err != nil // others may not find the asker, who must look again
	return located
}

// complete returns names with the missing ones read from the store, and whether any is still missing.
func (r *Router) complete(ctx context.Context, ids []presence.UserID, names []presence.PublicID) (_ []presence.PublicID, failed bool) {
	var unnamed []presence.UserID
	for i := range names {
		if names[i] == "" {
			unnamed = append(unnamed, ids[i])
		}
	}
	read, err := r.Store.PublicIDs(ctx, unnamed)
	if err != nil {
		return names, true
	}
	names = slices.Clone(names)
	for i := range names {
		if names[i] == "" {
			names[i], read = read[0], read[1:]
		}
	}
	return names, slices.Contains(names, "") // an erased user is dropped by the change log
}

// search asks the other nodes for the users that the cache does not show. It
// reports whether all nodes were asked and have answered.
func (d *Directory) search(ctx context.Context, r *Router, located *protocol.Located) bool {
	online := slices.Sorted(slices.Values(located.Online))
	missing := slices.DeleteFunc(slices.Clone(located.Asked), func(id presence.UserID) bool {
		_, found := slices.BinarySearch(online, id)
		return found
	})
	defer d.searches.Add(-1)
	if d.searches.Add(1) > maxSearches || ctx.Err() != nil || len(missing) == 0 {
		return len(missing) == 0
	}
	deadline, _ := ctx.Deadline()
	found, complete, _ := d.friendSearch.find(ctx, missing, r.searchPlan(deadline))
	for id, home := range found {
		if node, there, _ := r.Members.Find(home.Instance); there {
			located.Online, located.Nodes = append(located.Online, id), append(located.Nodes, node)
		}
	}
	return complete
}

// Doubt notes that the cache has lost entries, which homes are about to write again.
func (d *Directory) Doubt() { d.unsure.Store(d.Now().Add(3 * d.RenewEvery).UnixMilli()) }

// Unsure reports whether a user without an entry may be online.
func (d *Directory) Unsure() bool { return d.Now().UnixMilli() < d.unsure.Load() }

func (d *Directory) tell(user presence.UserID, m actors.Message) {
	if users := d.Users(); users != nil {
		users.Send(protocol.User(user), m)
	}
}

// Lost handles an entry that was missing: friends who arrived in the meantime could not find
// the user. After a loss of all entries those friends look again. After the loss of a single
// one they know nothing of it, so the user must find them.
func (d *Directory) Lost(user presence.UserID) {
	d.Doubt()
	d.mu.Lock()
	defer d.mu.Unlock()
	switch {
	case d.recentLossLocked() != nil:
	case len(d.lost) >= maxLost:
		d.repair(user)
	default:
		if d.waits == nil {
			d.lost, d.waits = map[presence.UserID]bool{}, time.AfterFunc(noticeWithin, d.resyncLost)
		}
		d.lost[user] = true
	}
}

// owesResync reports whether the user is about to be told that their entry was missing.
func (d *Directory) owesResync(user presence.UserID) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.lost[user]
}

func (d *Directory) resyncLost() {
	d.mu.Lock()
	defer d.mu.Unlock()
	for user := range d.lost {
		d.repair(user)
	}
	d.lost, d.waits = nil, nil
}

// repair has a user whose entry was missing find their friends and publish their view again.
// The entry may have been deleted by a second session, which then also reported the view as ended.
func (d *Directory) repair(user presence.UserID) {
	d.tell(user, &protocol.Resync{})
	d.tell(user, &protocol.Review{})
}

// Close stops the Directory's timer. The cache must be closed before.
func (d *Directory) Close() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.forgetLost()
}

func (d *Directory) forgetLost() {
	if d.waits != nil {
		d.waits.Stop()
	}
	d.lost, d.waits = nil, nil
}

// Superseded ends the user's session here, since the cache knows a later one. If the
// instance of the later session is dead, only its clock was ahead. Then sessions here
// get numbers above that one, or the next session would end too.
func (d *Directory) Superseded(user presence.UserID, by model.Instance, session model.Session) {
	if r := d.router.Load(); r == nil {
		if !d.Alive(by) {
			d.Raise(session)
		}
	} else if !r.isSelf(by) { // claims number the sessions
		r.noteMoved(user, Home{by, session})
	}
	d.tell(user, &protocol.Superseded{Session: session})
}

// Discontinuity has all users write their entries again.
func (d *Directory) Discontinuity(shard string, why redisbridge.DiscontinuityKind) {
	d.Log.Warn("the location cache may have lost entries; this node writes them again", "shard", shard, "why", why.String())
	if why == redisbridge.EntriesExpired { // other nodes may have missed these users without knowing
		d.rewrite(0, d.RenewEvery)
		return
	}
	d.Rewrite()
}

// Rewrite has all users write their entries again. Those who have just looked their friends up
// do that again too.
func (d *Directory) Rewrite() {
	d.rewrite(presence.Millis(d.Now().Add(-noticeWithin).UnixMilli()), 0)
}

func (d *Directory) rewrite(since presence.Millis, pace time.Duration) {
	d.Doubt()
	d.mu.Lock()
	defer d.mu.Unlock()
	d.forgetLost()
	users := d.Users()
	if users == nil {
		return
	}
	pace = max(pace, min(d.RenewEvery, time.Duration(users.Users())*rewriteEach))
	if d.loss != nil && time.Since(d.lossAt) <= max(pace, time.Second) { // this round replaces one that may not have ended
		since = min(since, d.loss.Since)
	}
	d.loss, d.lossAt = &protocol.CacheLost{Since: since}, time.Now()
	users.Everyone(pace, d.loss)
}

// recentLoss returns the loss of entries that nodes may still be repairing, or nil.
func (d *Directory) recentLoss() *protocol.CacheLost {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.recentLossLocked()
}

func (d *Directory) recentLossLocked() *protocol.CacheLost {
	if time.Since(d.lossAt) > d.RenewEvery+noticeWithin {
		return nil
	}
	return d.loss
}
