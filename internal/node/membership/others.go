// Package membership connects a node to the other nodes of its cluster: admission, gossip, links,
// and what the actors are told when nodes come and go. See docs/design/cluster.md#membership.
//
// A conflict at the address of a node whose heartbeat has stopped is ignored, since another cluster may have been
// given that address. If a running node finds a conflict, it exits only if it has the later epoch and has never
// had a peer. Gossip does not keep nodes with conflicting kinds apart, so the later of those always exits.
package membership

import (
	"context"
	"crypto/rand"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/kith-nearby/kith/cluster"
	"github.com/kith-nearby/kith/internal/actor/courier"
	"github.com/kith-nearby/kith/internal/actor/hosting"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/actor/transit"
	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/node/liveness"
	"github.com/kith-nearby/kith/internal/node/peer"
	"github.com/kith-nearby/kith/internal/node/routing"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/internal/standin/network"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/work/task"
	"github.com/kith-nearby/kith/node/config"
)

// Override replaces the cluster.* keys, so that the nodes of one process can meet and share SQLite.
type Override struct {
	Secret       []byte        // the same at all nodes, at least cluster.MinSecret bytes
	Gossip, Link string        // IP:PORT to listen at; "" = a free port of loopback
	Probe        time.Duration // how often gossip checks another node; 0 = 1s
}

// Ports is what the membership needs from the rest of the node.
type Ports struct {
	Store   store.Database
	Users   func() *hosting.Host                   // nil until there is one
	Ready   func() bool                            // the node takes new clients
	Problem func() string                          // see Identity
	Changed func(*cluster.View)                    // gets each new view; must not block
	Crowded func() (own, anywhere time.Time)       // see socket.Crowd
	Lag     func() (_ time.Duration, failing bool) // of the change log
	Kinds   []Kind                                 // of the application's actors
	Network network.Network                        // may be nil
	Now     func() time.Time
	Log     *slog.Logger
	Metrics prometheus.Registerer
}

// Others is what a node knows of the others, and its way to them.
type Others struct {
	cfg     cluster.Config
	self    Identity // the fields that never change
	ports   Ports
	config  *config.Config
	place   *liveness.Place // nil until Use
	Members *cluster.Members
	Links   *cluster.Streams
	Courier *courier.Courier
	Cells   cellPlacement
	grace   time.Duration // how long friends see the users of a dead node
	pace    time.Duration // over which users resync
	reads   readTime

	Peers   *peer.Net
	Changes atomic.Pointer[routing.Changes] // nil until the node follows the change log

	standing atomic.Pointer[registry.Standing] // nil until the node has registered
	buried   atomic.Pointer[mesh.Nodes]        // dead for longer than grace

	unreachable unreachable
	entry       entry
	checks      checks
	deaths      chan struct{} // see noteDeath

	announcing sync.Mutex // guards the next three
	public     string
	down       bool
	waiting    bool // see wait

	mu      sync.Mutex
	ended   bool
	funeral *time.Timer             // of who died first; nil = nobody waits for it
	died    map[mesh.Node]time.Time // when gossip gave them up; at most cluster.MaxOthers
	broke   map[mesh.Node]time.Time // when messages to or from them were lost last
	dropped []model.Instance        // buried, but perhaps only cut off; at most cluster.MaxOthers
	met     mesh.Nodes              // have had a stream with this node, or were there before it
	crashes crashes

	restricted []restriction // oldest first; at most maxRestrictions
	unknown    time.Time     // when restrictions were last missed
}

// Open starts gossip and links. Both wait for the node's life.
func Open(ctx context.Context, cfg *config.Config, explicit *Override, way courier.Config, p Ports) (*Others, error) {
	o := &Others{
		ports: p, config: cfg, grace: cfg.Presence.OfflineGrace, pace: cfg.Presence.FixInterval,
		died: map[mesh.Node]time.Time{}, broke: map[mesh.Node]time.Time{}, crashes: crashes{},
		entry: entry{done: make(chan struct{})}, deaths: make(chan struct{}, 1),
	}
	o.buried.Store(new(mesh.Nodes))
	database, err := p.Store.Secret(ctx, "database", []byte(rand.Text()))
	if err != nil {
		return nil, fmt.Errorf("store.url: %w", err)
	}
	o.self = newIdentity(cfg, database)
	o.self.Kinds = p.Kinds
	c, err := ClusterConfig(ctx, cfg, explicit)
	if err != nil {
		return nil, err
	}
	c.Log, c.Metrics, c.Settings = p.Log, p.Metrics, fmt.Sprint(o.self.Database, o.self.Settings)
	c.Network = p.Network
	for _, kind := range way.Placed {
		c.Kinds = append(c.Kinds, uint8(kind))
	}
	o.cfg = c
	if o.Courier, err = courier.Open(way, o.deliver, p.Metrics); err != nil {
		return nil, fmt.Errorf("messages to other nodes: %w", err)
	}
	if o.Links, err = cluster.OpenStreams(c, o); err != nil {
		return nil, fmt.Errorf("%w; choose another address with cluster.link", err)
	}
	o.Courier.Use(o.Links)
	if o.Members, err = cluster.OpenMembers(c, o.changed, o.nudged); err != nil {
		o.Links.Kill()
		return nil, fmt.Errorf("%w; choose another address with cluster.gossip", err)
	}
	o.Members.SetStarting(true)
	o.Peers = peer.New(o.Links, o.Members, p.Log)
	identityCall.Handle(o.Peers, o.answerIdentity)
	o.Peers.Serve()
	p.Log.Info("cluster addresses", "gossip", o.Members.Address(), "link", o.Links.Address())
	return o, nil
}

// Use connects the node's place in the registry with gossip and links.
func (o *Others) Use(place *liveness.Place, public func() net.Addr) {
	o.place = place
	place.Ways = registry.Addresses{Gossip: o.Members.Address(), Link: o.Links.Address()}
	place.Listed, place.Answers = o.Members.Know, o.answers
	place.Address = func(ctx context.Context) string { return DirectURL(ctx, o.config, public(), o.cfg.Advertise) }
}

// ServeClients lets the other nodes send the calls of clients to this one.
func (o *Others) ServeClients(h http.Handler) {
	o.Peers.ServeClients(h)
	o.Members.SetStarting(false)
}

// Leave delivers what is queued and says goodbye.
func (o *Others) Leave(ctx context.Context) {
	within, cancel := task.Share(ctx, task.EndShare) // a node that has just died takes nothing
	defer cancel()
	o.Peers.Close()
	o.Courier.Close(within)
	o.Links.Close(within)
	goodbye, cancel := task.Share(ctx, task.EndShare) // nor do others that leave too
	defer cancel()
	o.Members.Leave(goodbye)
	o.end()
}

// Isolated reports whether gossip has lost all other nodes.
func (o *Others) Isolated() bool {
	all := o.Members.View().Others
	return len(all) > 0 && !slices.ContainsFunc(all, func(m cluster.Member) bool { return m.Here() })
}

// Kill cuts gossip and links. Nobody is told.
func (o *Others) Kill() {
	o.Links.Kill()
	o.Peers.Close()
	o.Members.Kill()
	o.end()
	o.Courier.Close(context.Background()) // the links are closed, so queued messages are dropped at once
}

// Receive implements cluster.Receiver.
func (o *Others) Receive(from mesh.Node, batch []byte) { o.Courier.Receive(from, batch) }

// ReceiveInline is Receive, but leaves an idle actor to the link; see cluster.Turn.
func (o *Others) ReceiveInline(from mesh.Node, batch []byte) cluster.Turn {
	h := o.ports.Users()
	if h == nil {
		o.Receive(from, batch)
		return nil
	}
	turn := h.NewTurn()
	o.Courier.ReceiveWith(from, batch, turn.Deliver)
	return turn
}

// deliver hands what came over a link to the actors here. While they have too much to do,
// the other node waits.
func (o *Others) deliver(d transit.Delivery) {
	if h := o.ports.Users(); h != nil {
		h.Deliver(d)
	}
}

// Resync implements cluster.Receiver. Requests and monitors between the two nodes fail.
func (o *Others) Resync(with mesh.Node) {
	if h := o.ports.Users(); h != nil {
		h.LinkLost(with)
	}
	o.greet(with)
}

// FirstStream is called by the link in place of Resync. The requests and monitors that have waited
// for the stream are about to arrive, so they must not fail.
func (o *Others) FirstStream(with mesh.Node) { o.greet(with) }

// greet makes the friends on the two nodes greet each other.
func (o *Others) greet(with mesh.Node) {
	o.unreachable.remove(with)
	o.Courier.Resync(with)
	warnCells(o.ports.Users(), with)
	o.mu.Lock()
	defer o.mu.Unlock()
	h, met := o.ports.Users(), o.met.Has(with)
	o.met.Add(with)
	if h == nil { // nobody is here yet
		return
	}
	if met {
		h.SendAll(protocol.RoomKind, &protocol.Resync{})
	}
	h.Everyone(greetingSpread(h.Users(), o.pace), &protocol.LinksBroke{With: o.brokeLocked(with)})
}

// brokeLocked adds a node to those of the time that a round takes, and returns them all:
// a new round ends the one before.
func (o *Others) brokeLocked(with mesh.Node) (broke mesh.Nodes) {
	now := time.Now()
	o.broke[with] = now
	for node, at := range o.broke {
		if now.Sub(at) > o.pace {
			delete(o.broke, node)
		} else {
			broke.Add(node)
		}
	}
	return broke
}

// changed takes a new view. Friends see the users of who has died for a grace longer.
func (o *Others) changed(v *cluster.View) {
	o.mu.Lock()
	defer o.mu.Unlock()
	resync, live := false, mesh.Nodes{}
	for i := range v.Others {
		m := &v.Others[i]
		if m.Here() {
			live.Add(m.Node)
			delete(o.died, m.Node)
			if m.Epoch < v.Self.Epoch { // it told its news before it knew of us
				o.met.Add(m.Node)
			}
		} else if _, known := o.died[m.Node]; !known {
			o.died[m.Node] = time.Now()
			if m.State == registry.Dead {
				o.noteDeath()
			}
		}
	}
	o.crashes.follow(v, time.Now())
	o.dropped = slices.DeleteFunc(o.dropped, func(i model.Instance) bool {
		m := v.Process(i)
		back := m != nil && m.Here()
		resync = resync || back // users here have forgotten their friends there
		return back
	})
	o.Links.Follow(v)
	if h := o.ports.Users(); h != nil {
		h.SetLiveNodes(live)
	}
	o.Cells.follow(v, o.ports.Users())
	o.ports.Changed(v)
	o.buryLocked()
	if h := o.ports.Users(); resync && h != nil {
		o.ResyncUsers(h)
	}
}

func (o *Others) nudged() {
	if h := o.ports.Users(); h != nil {
		h.Send(protocol.Self, &protocol.Nudged{})
	}
}

// Stands tells the others how this instance stands.
func (o *Others) Stands(s *registry.Standing, public string) {
	o.standing.Store(s)
	o.announce(func() { o.public = public })
}

// StepDown implements routing.Members. To the others, the node is draining.
func (o *Others) StepDown(down bool) { o.announce(func() { o.down = down }) }

func (o *Others) announce(change func()) {
	o.announcing.Lock()
	defer o.announcing.Unlock()
	change()
	if s := o.standing.Load(); s != nil {
		o.Members.Stand(s.Life, registry.Addresses{Public: o.public, Link: o.Links.Address()}, s.Draining || o.down || o.waiting)
	}
}
