package node

import (
	"context"
	"net/http"
	"sync"
	"time"

	"github.com/kith-nearby/kith/internal/node/membership"
	"github.com/kith-nearby/kith/internal/node/status"
	"github.com/kith-nearby/kith/internal/store"
)

// mode is all that differs between a node without Redis, one node with Redis and a node of a
// cluster. Each of the three embeds the one before it. The methods are in the order of their use.
type mode interface {
	// connect lists the parts that reach the database lease, the other nodes and Redis.
	connect() []part
	// readTick is socket.SocketConfig.ReadTick.
	readTick() time.Duration
	// wireHistory extends the destination of fixes.
	wireHistory(store.Appender) store.Appender
	// wireHost extends the settings, ports, services and kinds of the host.
	wireHost(*hostSetup)
	// wireServices extends the services around the actors before they start, and the overview.
	wireServices(status.Overview) status.Reporter
	openRouter(context.Context) (closer, error)
	// roomJob returns the job that runs under the lease of rooms.
	roomJob(context.Context) (func(context.Context), error)
	openInstance(context.Context) (closer, error)
	// forward serves the requests that other nodes pass on.
	forward(public, admin http.Handler)
	// moveUsers sends all clients and users to other nodes, and reports whether there are any.
	moveUsers(context.Context) bool
	// cut starts to cut all connections to Redis and other nodes, for Kill.
	cut(over context.Context, cuts *sync.WaitGroup)
}

// newMode is the only place that asks which mode a node is in.
func newMode(n *Node) mode {
	single := singleMode{n}
	switch {
	case n.opt.Command.Cluster != nil || n.cfg.Cluster.Enabled():
		return &clusterMode{redisMode: redisMode{singleMode: single}}
	case n.cfg.Redis.URL != "":
		return &redisMode{singleMode: single}
	}
	return single
}

// singleMode is a node in memory-only mode.
type singleMode struct{ n *Node }

func (m singleMode) connect() []part                              { return []part{m.reserveDatabase} }
func (singleMode) readTick() time.Duration                        { return 0 }
func (singleMode) wireHistory(to store.Appender) store.Appender   { return to }
func (singleMode) wireHost(*hostSetup)                            {}
func (singleMode) wireServices(o status.Overview) status.Reporter { return o }
func (singleMode) openRouter(context.Context) (closer, error)     { return nothing, nil }
func (singleMode) openInstance(context.Context) (closer, error)   { return nothing, nil }
func (singleMode) forward(_, _ http.Handler)                      {}
func (singleMode) moveUsers(context.Context) bool                 { return false }
func (singleMode) cut(context.Context, *sync.WaitGroup)           {}

func (m singleMode) reserveDatabase(ctx context.Context) (closer, error) {
	r := membership.SingleReservation(m.n.store, m.n.cfg.Node.Name, m.n.log, m.n.fail)
	return m.n.reserve(ctx, r, r.Release)
}

// reserve holds a reservation on PostgreSQL. SQLite is locked by its file.
func (n *Node) reserve(ctx context.Context, r *membership.Reservation, release closer) (closer, error) {
	if !n.cfg.Store.Postgres() {
		return nothing, nil
	}
	stop, err := r.Acquire(ctx)
	return n.flushing(stop, release), err
}

func (m singleMode) roomJob(ctx context.Context) (func(context.Context), error) {
	before, err := m.n.store.LastVisit(ctx) // visits up to this one belong to this node's previous run
	return func(ctx context.Context) { m.n.rooms.Keep(ctx, before, m.n.log) }, err
}
