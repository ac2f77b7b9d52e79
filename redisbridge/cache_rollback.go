package redisbridge

import (
	"context"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/kith-nearby/kith/internal/model"
)

// A server goes back in time when it restarts from a snapshot, when a replica that lags takes
// over, and when a former primary is used again. It then has entries of users who have moved or
// left since, and nobody deletes those. If their node crashes, another would resume the users
// there. So the first look after such an event records its time in the server (lua/cache_look.lua),
// and entries that were written earlier are read without their position (RB8). The remaining TTL
// of an entry tells when it was written.

// rollbackState is what a node knows of a server's last rollback. The watch writes it, and reads consult it.
type rollbackState struct {
	mu       sync.Mutex
	dialed   uint64        // connections that had been made before the last look that was answered
	answered chan struct{} // closed at the next such look; nil = nobody waits
	id       uint64        // the rollback's time by the server's clock; 0 = there was none
	at       time.Time     // the same by this node's clock, at the latest
	outage   time.Time     // when this node last gave the server up
}

// note takes the reply to a look.
func (r *rollbackState) note(reply *lookReply) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if reply.rollback == 0 {
		r.id, r.at = 0, time.Time{}
		return
	}
	age := max(0, int64(reply.now)-int64(reply.rollback))
	at := time.Now().Add(-time.Duration(age) * time.Millisecond)
	// The quickest reply gives the best estimate.
	if reply.rollback != r.id || at.Before(r.at) {
		r.id, r.at = reply.rollback, at
	}
}

// noteOutage records that writes are being dropped, which outdates entries as a rollback does.
func (r *rollbackState) noteOutage() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.outage = time.Now()
}

// cover records that the server has answered a look that began after dialed connections.
func (r *rollbackState) cover(dialed uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.dialed = dialed
	if r.answered != nil {
		close(r.answered)
		r.answered = nil
	}
}

// nextLook returns nil if a look has covered dialed connections, or else a channel that is closed at the next one.
func (r *rollbackState) nextLook(dialed uint64) <-chan struct{} {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.dialed >= dialed {
		return nil
	}
	if r.answered == nil {
		r.answered = make(chan struct{})
	}
	return r.answered
}

// cutoff returns the time before which entries may be outdated, or the zero time.
func (r *rollbackState) cutoff() time.Time {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.outage.After(r.at) {
		return r.outage
	}
	return r.at
}

// stripOutdated removes the position from those entries that may be outdated. They must have been
// read from server just now. After an error, none has a position.
func (s *cacheShard) stripOutdated(ctx context.Context, server *cacheServer, located []*model.Entry) error {
	if len(located) == 0 {
		return nil
	}
	s.awaitLook(ctx, server)
	outdated, err := s.findOutdated(ctx, server, located)
	if err != nil {
		outdated = located
	}
	for _, e := range outdated {
		*e = model.Entry{User: e.User, Node: e.Node, Session: e.Session}
	}
	return err
}

// awaitLook has the watch look at once if a connection is newer than its last look, since that may lead
// to a server that has just restarted. The wait is short, so that a slow server can still be read.
func (s *cacheShard) awaitLook(ctx context.Context, server *cacheServer) {
	dialed := server.lines.dialed.Load()
	next := server.rollback.nextLook(dialed)
	if next == nil {
		return
	}
	wait := s.cache.options.Deadline / 2
	if end, ok := ctx.Deadline(); ok {
		wait = min(wait, time.Until(end)/2)
	}
	ctx, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	for next != nil {
		s.lookNow()
		select {
		case <-next:
			next = server.rollback.nextLook(dialed)
		case <-ctx.Done():
			return
		}
	}
}

func (s *cacheShard) findOutdated(ctx context.Context, server *cacheServer, located []*model.Entry) (outdated []*model.Entry, err error) {
	cutoff := server.rollback.cutoff()
	var suspects []*model.Entry
	for _, e := range located {
		if time.Since(cutoff) < s.cache.lifetime(e) { // otherwise it would have expired
			suspects = append(suspects, e)
		}
	}
	if len(suspects) == 0 {
		return nil, nil
	}
	ctx, cancel := context.WithTimeout(ctx, s.cache.options.Deadline)
	defer cancel()
	pipe := server.client.Load().redis.Pipeline()
	ttls := make([]*redis.DurationCmd, len(suspects))
	for i, e := range suspects {
		ttls[i] = pipe.PTTL(ctx, s.cache.keys.user(e.User))
	}
	asked := time.Now()
	if _, err := execute(ctx, pipe); err != nil {
		return nil, err
	}
	for i, e := range suspects {
		age := s.cache.lifetime(e) - ttls[i].Val()
		ageUnknown := age < 0 // its node has given it a longer TTL than this one would
		if ageUnknown || asked.Add(-age).Before(cutoff) {
			outdated = append(outdated, e)
		}
	}
	return outdated, nil
}
