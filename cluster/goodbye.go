package cluster

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"
)

// Leave says goodbye, gives it time to spread while ctx lasts, and ends as Kill does.
func (m *Members) Leave(ctx context.Context) {
	defer m.Kill()
	defer func() { _ = recover() }() // memberlist panics if Kill comes first
	m.mu.Lock()
	m.own.Leaving = true
	m.mu.Unlock()
	_ = m.list.UpdateNode(time.Millisecond) // the change applies at once, and is gossiped later
	m.tellEach(ctx)
	// A node answers an exchange before it applies it. If memberlist's notice overtook the
	// goodbye, that node would record a death.
	m.linger(ctx, m.cfg.Probe/5)
	_ = m.list.Leave(m.noticeTimeout(ctx)) // it returns once the notice is sent
	m.linger(ctx, m.cfg.Probe)
}

// tellEach passes this node's state to each member directly, because gossip misses a few nodes of a
// wide cluster, and all nodes if UDP is blocked.
func (m *Members) tellEach(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, m.cfg.Probe) // a member may just have died
	defer cancel()
	m.mu.Lock()
	nodes := slices.Collect(maps.Values(m.nodes))
	m.mu.Unlock()
	var all sync.WaitGroup
	for i := range nodes {
		all.Go(func() { m.exchange(ctx, nodes[i].Address()) })
	}
	all.Wait()
}

// noticeTimeout is how long memberlist may take to send its notice. It is never 0, which means no limit.
func (m *Members) noticeTimeout(ctx context.Context) time.Duration {
	if ctx.Err() != nil {
		return time.Millisecond
	}
	timeout := time.Second + m.cfg.Probe
	if end, ok := ctx.Deadline(); ok {
		timeout = min(timeout, time.Until(end))
	}
	return max(timeout, time.Millisecond)
}

// linger waits for d, unless ctx or gossip ends first.
func (m *Members) linger(ctx context.Context, d time.Duration) {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	case <-m.done:
	}
}
