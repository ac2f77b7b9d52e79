package node

import (
	"cmp"
	"context"
	"errors"
	"iter"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/internal/account"
	"github.com/kith-nearby/kith/internal/actor/hosting"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/feed/publisher"
	"github.com/kith-nearby/kith/internal/fence"
	"github.com/kith-nearby/kith/internal/gateway/admin"
	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/gateway/socket"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/node/actoradmin"
	"github.com/kith-nearby/kith/internal/node/alerts"
	"github.com/kith-nearby/kith/internal/node/app"
	"github.com/kith-nearby/kith/internal/node/audit"
	"github.com/kith-nearby/kith/internal/node/auth"
	"github.com/kith-nearby/kith/internal/node/backing"
	"github.com/kith-nearby/kith/internal/node/changes"
	"github.com/kith-nearby/kith/internal/node/database"
	"github.com/kith-nearby/kith/internal/node/durablestore"
	"github.com/kith-nearby/kith/internal/node/holds"
	"github.com/kith-nearby/kith/internal/node/lastknown"
	"github.com/kith-nearby/kith/internal/node/leads"
	"github.com/kith-nearby/kith/internal/node/listings"
	"github.com/kith-nearby/kith/internal/node/live"
	"github.com/kith-nearby/kith/internal/node/machine"
	"github.com/kith-nearby/kith/internal/node/membership"
	"github.com/kith-nearby/kith/internal/node/pages"
	"github.com/kith-nearby/kith/internal/node/probe"
	"github.com/kith-nearby/kith/internal/node/status"
	"github.com/kith-nearby/kith/internal/node/trackers"
	"github.com/kith-nearby/kith/internal/node/views"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/work/task"
	"github.com/kith-nearby/kith/node/config"
)

// Options is what a Node needs besides its configuration.
type Options struct {
	Log     *slog.Logger                            // required
	Version string                                  // of the program, for the operator
	Listen  func(addr string) (net.Listener, error) // nil = TCP
	Now     func() time.Time                        // nil = time.Now

	// These add the program's own actors; see docs/node-actors.md.

	Kinds []Kind
	// Services registers the handlers of the requests that those actors pass to Outbox.Call.
	Services func(*host.Services)
	// Messages lists the messages and answers that may cross nodes: a name that is the same on
	// all nodes, and a zero value of exactly the type that is sent.
	Messages map[string]any
	// OnPosition receives the positions of this node's users, as far as each shares them with
	// everyone. It is not told that a user hides or goes offline. Calls are made one at a time,
	// and may begin before Open returns; a slow hook misses positions. ctx ends when the node closes.
	OnPosition func(ctx context.Context, n *Node, p Position)

	// Machine runs the node in a test of package nodetest. It replaces Listen.
	Machine *machine.Machine

	Command backing.Command // only the kith command sets it

	probe *probe.Probe // from the context of Open
}

// Node is a running node. Open starts its parts in the order in which they need
// each other: store, location cache, history writer, actors, listeners. Close drains
// it and ends them in the opposite order.
type Node struct {
	cfg     config.Config
	log     *slog.Logger
	now     func() time.Time
	opt     Options
	mode    mode
	self    atomic.Pointer[model.Instance]
	metrics *prometheus.Registry

	store     database.DB
	fence     *fence.Fence
	hub       *socket.Hub
	writer    *store.Writer
	leads     *leads.Writer
	lastKnown *lastknown.Positions
	alerts    alerts.Service
	host      *hosting.Host
	users     atomic.Pointer[hosting.Host] // the same host; nil until it runs, since the cache may call earlier
	accounts  *account.Accounts
	holds     holds.Table
	keys      *account.Keys
	trackers  *trackers.Trackers
	views     *views.Views
	histories *database.Histories
	changes   *changes.Applier
	prompter  changes.Prompter
	auditor   audit.Auditor
	overview  status.Reporter
	router    ports.Router // nil = there are no other nodes
	rooms     *account.Rooms
	listings  *listings.Service
	strangers *model.Strangers     // nil = this node does not serve them
	feed      *publisher.Publisher // nil = the feed is off
	app       *app.App
	durable   *durablestore.Service
	hook      *app.Hook // nil = no Options.OnPosition
	stats     *admin.Stats
	stored    *actoradmin.Service
	auth      *edge.Auth
	tokens    *auth.Monitor
	ready     *status.Readiness
	common    *backing.Parts
	site      pages.Site

	public, admin listener
	failed        chan error // what ends the node: a listener broke, or another has its name

	drainOnce, forceOnce   sync.Once
	drainAsked, forceAsked chan struct{} // closed by a call of the admin port

	ends      []func(context.Context) error // of the parts, in the order of their opening
	history   int                           // which of them is the writer's
	killed    atomic.Bool
	closeOnce sync.Once
	closeErr  error
}

// listener is a port and what answers there.
type listener struct {
	net.Listener
	server  *http.Server // nil until all parts are there
	serving sync.WaitGroup
}

// Open starts a node. If a part fails to start, Open ends the parts that run and
// returns the error. A cluster node whose node.name is not set is named after its address.
func Open(ctx context.Context, cfg config.Config, opt Options) (_ *Node, err error) {
	if err := cfg.ValidateServe(); err != nil {
		return nil, err
	}
	opt.probe = probe.From(ctx)
	if opt.Machine != nil {
		opt.onMachine(opt.Machine)
	}
	if cfg.Node.Name, err = membership.Name(ctx, cfg, opt.Command.Cluster); err != nil {
		return nil, err
	}
	n := newNode(cfg, opt)
	if err := n.open(ctx, n.parts()); err != nil {
		return nil, err
	}
	n.expose(&opt.probe.Parts)
	n.serve(&n.admin)
	n.serve(&n.public)
	n.ready.Set(status.Serving)
	return n, nil
}

// open opens parts in turn. If one fails, open ends those before it within task.ForcedExit:
// there are no clients yet to take leave of.
func (n *Node) open(ctx context.Context, parts []part) error {
	for _, open := range parts {
		end, err := open(ctx)
		if err != nil {
			ctx, cancel := context.WithTimeout(ctx, task.ForcedExit)
			defer cancel()
			return errors.Join(err, n.end(ctx, ctx))
		}
		n.ends = append(n.ends, end)
	}
	return nil
}

// Close ends the node. The node refuses new clients, tells its clients when to
// connect again, writes the queued history, and ends all parts. Once ctx is over,
// Close waits for nothing more. A second Close waits for the first.
//
// Draining clients, and the parts that end before the history writer, may use at most
// half of the time. The other half is for writing history. In a cluster, moving users to
// other nodes takes up to two thirds of the time first.
func (n *Node) Close(ctx context.Context) error {
	n.closeOnce.Do(func() {
		n.ready.Set(status.Draining)
		n.app.BeforeDrain(ctx)
		n.host.Send(protocol.Self, &protocol.Drain{})
		moved := n.mode.moveUsers(ctx)
		before, cancel := task.Share(ctx, 2)
		defer cancel()
		if !moved {
			live.DrainClients(before, n.hub, n.cfg.Node.DrainWithin)
		}
		n.closeErr = n.end(before, ctx)
	})
	return n.closeErr
}

// end ends all opened parts, the last one first. Parts that end before the history
// writer have until before is over; the writer and the rest have until ctx is over.
func (n *Node) end(before, ctx context.Context) error {
	var errs []error
	for i := len(n.ends) - 1; i >= 0; i-- {
		within := ctx
		if i > n.history {
			within = before
		}
		errs = append(errs, n.ends[i](within))
	}
	n.ends = nil
	return errors.Join(errs...)
}

func newNode(cfg config.Config, opt Options) *Node {
	if opt.Now == nil {
		opt.Now = time.Now
	}
	n := &Node{
		cfg: cfg, log: opt.Log, now: opt.Now, opt: opt,
		metrics:    prometheus.NewRegistry(),
		failed:     make(chan error, 3),
		drainAsked: make(chan struct{}), forceAsked: make(chan struct{}),
	}
	n.mode, n.fence = newMode(n), fence.New(cmp.Or(cfg.Node.MaxPause, config.Default().Node.MaxPause), opt.probe.PauseNow)
	// A restart is a new instance with a later epoch. Redis gives the epoch when the
	// node registers (mode_redis.go). Until then, and without Redis, the clock gives it.
	n.self.Store(&model.Instance{Name: cfg.Node.Name, Epoch: uint64(opt.Now().UnixMilli())})
	return n
}

// Instance names this run of the node. It changes only when the node was declared
// dead and registers again.
func (n *Node) Instance() model.Instance { return *n.self.Load() }

// PublicURL is the URL for clients, without a slash at the end.
func (n *Node) PublicURL() string {
	if n.cfg.Node.PublicURL != "" {
		return strings.TrimRight(n.cfg.Node.PublicURL, "/")
	}
	return "http://" + config.Reachable(n.public.Addr().String())
}

// SocketURL is the URL of the WebSocket.
func (n *Node) SocketURL() string { return "ws" + strings.TrimPrefix(n.PublicURL(), "http") + "/v1/ws" }

// AdminURL is the URL of the admin port for callers on this machine.
func (n *Node) AdminURL() string { return "http://" + config.Reachable(n.admin.Addr().String()) }

// DrainAsked is closed when the operator asks for a drain on the admin port. The
// caller of Open then has to call Close.
func (n *Node) DrainAsked() <-chan struct{} { return n.drainAsked }

// ForceAsked is closed when the operator asks a second time: the process should end
// without waiting for Close.
func (n *Node) ForceAsked() <-chan struct{} { return n.forceAsked }

// Failed delivers an error when the node cannot go on. The caller of Open then has to
// call Close.
func (n *Node) Failed() <-chan error { return n.failed }

// ImportFriends makes all pairs friends, except those that a user has ended, and creates missing users unless they were erased.
func (n *Node) ImportFriends(ctx context.Context, pairs iter.Seq2[store.Pair, error]) error {
	return n.common.ImportFriends(ctx, pairs)
}

// SetCards gives people names and colours.
func (n *Node) SetCards(ctx context.Context, people []model.Person) error {
	return n.common.SetCards(ctx, people)
}

// askStop closes DrainAsked or ForceAsked.
func (n *Node) askStop(force bool) {
	if force {
		n.forceOnce.Do(func() { close(n.forceAsked) })
		return
	}
	n.drainOnce.Do(func() { close(n.drainAsked) })
}

// fail ends the node, as a drain does. Only the first reason counts.
func (n *Node) fail(why error) {
	select {
	case n.failed <- why:
	default:
	}
}
