package node

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/cluster"
	"github.com/kith-nearby/kith/internal/peer"
	"github.com/kith-nearby/kith/internal/routing"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/registry"
	"github.com/kith-nearby/kith/wire/courier"
)

// Cluster has a node meet the others of its redis.stage: who is there it knows by
// gossip, and what users of two nodes tell each other crosses a link. The nodes must
// share the store too, since it gives users their ids. It overrides the cluster.* keys,
// and also allows nodes of one process to share SQLite through Common.
type Cluster struct {
	Secret       []byte        // the same at all nodes, at least cluster.MinSecret bytes
	Gossip, Link string        // IP:PORT to listen at; "" = a free port of loopback
	Probe        time.Duration // how often gossip looks after another node, see cluster.Config; 0 = 1s
}

// others is what a node knows of the others, and its way to them.
type others struct {
	cfg     cluster.Config
	self    identity // the fields that never change
	now     func() time.Time
	members *cluster.Members
	links   *cluster.Streams
	courier *courier.Courier
	cells   cellPlacement
	users   func() *host.Host // nil until there is one
	grace   time.Duration     // how long friends see the users of a dead node
	pace    time.Duration     // over which users resync
	reads   readTime

	peers   *peer.Net
	changes atomic.Pointer[routing.Changes] // nil until the node follows the change log

	standing atomic.Pointer[registry.Standing] // nil until the node has registered
	buried   atomic.Pointer[presence.Nodes]    // dead for longer than grace

	mu      sync.Mutex
	ended   bool
	funeral *time.Timer                 // of who died first; nil = nobody waits for it
	died    map[presence.Node]time.Time // when gossip gave them up; at most cluster.MaxOthers
	broke   map[presence.Node]time.Time // when messages to or from them were lost last
	dropped []presence.Instance         // buried, but perhaps only cut off; at most cluster.MaxOthers
	met     presence.Nodes              // have had a stream with this node, or were there before it
}

// openOthers reserves the database, and starts gossip and links if the node is part of a cluster.
func (n *Node) openOthers(ctx context.Context, opt Options) (func(context.Context) error, error) {
	member := opt.Cluster != nil || n.cfg.Cluster.Enabled()
	release, err := n.reserveDatabase(ctx, member)
	if err != nil {
		return nil, err
	}
	if member {
		if n.others, err = n.newOthers(ctx, opt); err != nil {
			release(ctx)
			return nil, err
		}
	}
	return func(ctx context.Context) error {
		if member && !n.killed.Load() {
			n.others.leave(ctx)
		}
		release(ctx)
		return nil
	}, nil
}

// newOthers starts gossip and links. Both wait for the node's life.
func (n *Node) newOthers(ctx context.Context, opt Options) (*others, error) {
	o := &others{
		users: n.users.Load, grace: n.cfg.Presence.OfflineGrace, pace: n.cfg.Presence.FixInterval,
		died: map[presence.Node]time.Time{}, broke: map[presence.Node]time.Time{},
	}
	o.buried.Store(new(presence.Nodes))
	database, err := n.store.Secret(ctx, "database", []byte(rand.Text()))
	if err != nil {
		return nil, fmt.Errorf("store.url: %w", err)
	}
	o.self = identity{Name: n.cfg.Node.Name, Process: rand.Text(), Database: hex.EncodeToString(database), Settings: sharedSettings(&n.cfg)}
	c, err := clusterConfig(ctx, &n.cfg, opt.Cluster)
	if err != nil {
		return nil, err
	}
	c.Log, c.Metrics, c.Settings = n.log, n.metrics, fmt.Sprint(o.self.Database, o.self.Settings)
	o.cfg, o.now = c, n.now
	way := courier.Default()
	way.Now = n.now
	if o.courier, err = courier.Open(way, o.deliver, n.metrics); err != nil {
		return nil, fmt.Errorf("messages to other nodes: %w", err)
	}
	if o.links, err = cluster.OpenStreams(c, o); err != nil {
		return nil, fmt.Errorf("%w; choose another address with cluster.link", err)
	}
	o.courier.Use(o.links)
	if o.members, err = cluster.OpenMembers(c, o.changed, o.nudged); err != nil {
		o.links.Kill()
		return nil, fmt.Errorf("%w; choose another address with cluster.gossip", err)
	}
	o.peers = peer.New(o.links, o.members, n.log)
	identityCall.Handle(o.peers, o.identity)
	o.peers.Serve()
	n.log.Info("cluster addresses", "gossip", o.members.Address(), "link", o.links.Address())
	return o, nil
}

// leave delivers what is queued and says goodbye.
func (o *others) leave(ctx context.Context) {
	within, cancel := share(ctx, endShare) // a node that has just died takes nothing
	defer cancel()
	o.peers.Close()
	o.courier.Close(within)
	o.links.Close(within)
	goodbye, cancel := share(ctx, endShare) // nor do others that leave too
	defer cancel()
	o.members.Leave(goodbye)
	o.end()
}

// isolated reports whether gossip has lost all other nodes.
func (o *others) isolated() bool {
	all := o.members.View().Others
	return len(all) > 0 && !slices.ContainsFunc(all, func(m cluster.Member) bool { return m.Here() })
}

// meetWithin is how long a starting node waits for others. After that they meet later.
const meetWithin = 3 * time.Second

// meet waits until those who live are known, so that the first users find their friends
// there.
func (o *others) meet(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, meetWithin)
	defer cancel()
	select {
	case <-o.members.Met():
	case <-ctx.Done():
	}
}

// kill cuts gossip and links. Nobody is told.
func (o *others) kill() {
	o.links.Kill()
	o.peers.Close()
	o.members.Kill()
	o.end()
	o.courier.Close(context.Background()) // without links, what waits is lost at once
}

// Receive implements cluster.Receiver.
func (o *others) Receive(from presence.Node, batch []byte) { o.courier.Receive(from, batch) }

// deliver hands what came over a link to the actors here. While they have too much to do,
// the other node waits.
func (o *others) deliver(d actors.Delivery) {
	if h := o.users(); h != nil {
		h.Deliver(d)
	}
}

// tellLegacy sends messages to all nodes that do not follow the change log.
func (o *others) tellLegacy(messages ...actors.Delivery) {
	view := o.members.View()
	var all []actors.Delivery
	for i := range view.Others {
		if other := &view.Others[i]; other.Legacy && other.Here() {
			for _, d := range messages {
				d.To.Node = other.Node
				all = append(all, d)
			}
		}
	}
	if all != nil {
		o.courier.Send(all)
	}
}

// Resync implements cluster.Receiver. Friends on the two nodes greet each other again. That is
// not enough with a legacy node, which sends account changes over the link.
func (o *others) Resync(with presence.Node) {
	o.courier.Resync(with)
	warnCells(o.users(), with)
	if h := o.users(); h != nil {
		h.LinkLost(with)
	}
	legacy := o.legacy(with)
	o.mu.Lock()
	defer o.mu.Unlock()
	h, met := o.users(), o.met.Has(with)
	o.met.Add(with)
	if h == nil { // nobody is here yet
		return
	}
	if met {
		h.SendAll(actors.RoomKind, &actors.Resync{})
	}
	if met && legacy {
		o.resyncUsers(h)
		return
	}
	h.Everyone(greetingSpread(h.Users(), o.pace), &actors.LinksBroke{With: o.brokeLocked(with)})
}

func (o *others) legacy(node presence.Node) bool {
	m := o.members.View().Find(node)
	return m != nil && m.Legacy
}

// brokeLocked adds a node to those of the time that a round takes, and returns them all:
// a new round ends the one before.
func (o *others) brokeLocked(with presence.Node) (broke presence.Nodes) {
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
func (o *others) changed(v *cluster.View) {
	o.mu.Lock()
	defer o.mu.Unlock()
	resync, live := false, presence.Nodes{}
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
			resync = resync || m.Legacy && m.State == registry.Dead // account changes may have died with it
		}
	}
	o.dropped = slices.DeleteFunc(o.dropped, func(i presence.Instance) bool {
		m := v.Process(i)
		back := m != nil && m.Here()
		resync = resync || back // users here have forgotten their friends there
		return back
	})
	o.links.Follow(v)
	if h := o.users(); h != nil {
		h.SetLiveNodes(live)
	}
	o.cells.follow(v, o.users())
	o.buryLocked()
	if h := o.users(); resync && h != nil {
		o.resyncUsers(h)
	}
}

func (o *others) bury() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.funeral = nil
	o.buryLocked()
}

// buryLocked tells all users which nodes are dead for longer than the grace, if that is
// news, and comes back when the next one is.
func (o *others) buryLocked() {
	dead, wait := presence.Nodes{}, time.Duration(-1)
	for node, at := range o.died {
		if left := o.grace - time.Since(at); left <= 0 {
			dead.Add(node)
			o.noteDropped(node)
		} else if wait < 0 || left < wait {
			wait = left
		}
	}
	if wait >= 0 && o.funeral == nil && !o.ended {
		o.funeral = time.AfterFunc(wait, o.bury)
	}
	if *o.buried.Swap(&dead) == dead { // first, so that nobody is found there any more
		return
	}
	if h := o.users(); h != nil && dead != (presence.Nodes{}) {
		h.Everyone(0, &actors.NodesDied{Nodes: dead})
	}
}

// noteDropped remembers a node that is being buried, unless it has left or lives on under another number.
func (o *others) noteDropped(node presence.Node) {
	v := o.members.View()
	m := v.Find(node)
	if o.buried.Load().Has(node) || m == nil || m.State != registry.Dead || v.Process(m.Instance).Here() {
		return
	}
	o.dropped = append(o.dropped[max(0, len(o.dropped)+1-cluster.MaxOthers):], m.Instance)
}

// end has nobody buried any more.
func (o *others) end() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.ended = true
	if o.funeral != nil {
		o.funeral.Stop()
	}
}

func (o *others) nudged() {
	if h := o.users(); h != nil {
		h.Send(actors.Self, &actors.Nudged{})
	}
}

// find returns the node of an instance that the location cache names. there: its users
// may be online. sure: that is known; an instance later than all that gossip shows has
// just begun.
func (o *others) find(i presence.Instance) (node presence.Node, there, sure bool) {
	v := o.members.View()
	if m := v.Process(i); m != nil {
		return m.Node, m.Node != 0 && (m.Here() || !o.buried.Load().Has(m.Node)), true
	}
	latest := v.Self.Epoch
	for k := range v.Others {
		m := &v.Others[k]
		if m.Here() && m.Name == i.Name && m.Epoch < i.Epoch {
			return m.Node, true, false // it has just registered again
		}
		latest = max(latest, m.Epoch)
	}
	return 0, false, i.Epoch < latest
}

// stands tells the others how this instance stands.
func (o *others) stands(s *registry.Standing, public string) {
	o.standing.Store(s)
	o.members.Stand(s.Life, registry.Addresses{Public: public, Link: o.links.Address()}, s.Draining)
}
