package routing

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/presence"
)

const (
	// searchGapPerNode spaces the searches of one searcher, so that it makes at most 500 calls
	// a second in a cluster of up to 50 nodes. maxSearchGap limits the delay in a wider one.
	searchGapPerNode = 2 * time.Millisecond
	maxSearchGap     = 100 * time.Millisecond
	// maxSought is the number of users from which a search takes no more.
	maxSought = 1 << 13
)

var errSearchFull = fmt.Errorf("%w: too many users are being searched for", ports.ErrUnavailable)

// searcher asks all nodes for the homes of users. It covers gaps in the location cache. Callers that
// arrive between two searches share the next one. The zero value is ready to use.
type searcher struct {
	mu    sync.Mutex
	next  *search   // nil = nobody waits
	began time.Time // of the previous search
}

// search is one round of calls. found and complete are set before done is closed.
type search struct {
	users    map[presence.UserID]struct{}
	done     chan struct{}
	found    map[presence.UserID]Home
	complete bool
}

// searchPlan says how to run a search. The plan of its first caller applies.
type searchPlan struct {
	ask      func(context.Context, []presence.UserID) (found map[presence.UserID]Home, complete bool)
	gap      time.Duration // since the previous search
	deadline time.Time     // zero = that of a call between nodes
}

func (r *Router) searchPlan(deadline time.Time) searchPlan {
	var gap time.Duration
	others := r.Members.View().Others
	for i := range others {
		if others[i].Here() {
			gap += searchGapPerNode
		}
	}
	return searchPlan{ask: r.Elsewhere, gap: min(gap, maxSearchGap), deadline: deadline}
}

// find returns the homes of those users who have one on another node. The nodes are asked after
// the call has begun. complete is false if a node that did not answer may have one of the users.
func (s *searcher) find(ctx context.Context, users []presence.UserID, plan searchPlan) (found map[presence.UserID]Home, complete bool, err error) {
	shared, first, err := s.join(users)
	if err != nil {
		return nil, false, err
	}
	if first {
		s.run(context.WithoutCancel(ctx), shared, plan) // the other callers need the answer too
	} else {
		select {
		case <-shared.done:
		case <-ctx.Done():
			return nil, false, fmt.Errorf("%w: %w", ports.ErrUnavailable, ctx.Err())
		}
	}
	found = map[presence.UserID]Home{}
	for _, user := range users {
		if home, ok := shared.found[user]; ok {
			found[user] = home
		}
	}
	return found, shared.complete || len(found) == len(users), nil
}

// join adds users to the next search. Its first caller has to run it.
func (s *searcher) join(users []presence.UserID) (_ *search, first bool, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if first = s.next == nil; first {
		s.next = &search{users: map[presence.UserID]struct{}{}, done: make(chan struct{})}
	}
	if len(s.next.users) >= maxSought {
		return nil, false, errSearchFull
	}
	for _, user := range users {
		s.next.users[user] = struct{}{}
	}
	return s.next, first, nil
}

// run does not wait for the previous search to end, since a silent node may be delaying it.
func (s *searcher) run(ctx context.Context, shared *search, plan searchPlan) {
	defer close(shared.done)
	s.mu.Lock()
	due := s.began.Add(plan.gap)
	s.mu.Unlock()
	time.Sleep(time.Until(due))

	s.mu.Lock()
	s.next, s.began = nil, time.Now()
	s.mu.Unlock()
	if !plan.deadline.IsZero() {
		var cancel context.CancelFunc
		ctx, cancel = context.WithDeadline(ctx, plan.deadline)
		defer cancel()
	}
	shared.found, shared.complete = plan.ask(ctx, slices.Collect(maps.Keys(shared.users)))
}
