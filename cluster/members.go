package cluster

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/memberlist"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/internal/work/task"
)

// memberList is a memberlist.Memberlist. With that type in Members, every package that can reach
// Members would compile the library's generic B-tree again.
type memberList interface {
	LocalNode() *memberlist.Node
	GetHealthScore() int
	Join(addresses []string) (int, error)
	SendBestEffort(to *memberlist.Node, message []byte) error
	UpdateNode(timeout time.Duration) error
	Leave(timeout time.Duration) error
	Shutdown() error
}

// Members is the gossip of this process.
type Members struct {
	cfg     Config
	name    string // in gossip: node~8 random digits, so that a restart is a new one
	list    memberList
	keys    []keys
	keyring *memberlist.Keyring
	address string
	changed func(*View)
	nudged  func()

	view    atomic.Pointer[View]
	renewed chan struct{} // view has changed
	stood   chan struct{} // own has changed
	joined  atomic.Bool   // gossip shows those who lived by the first Know, or cannot
	met     chan struct{} // closed: and changed was told
	joins   chan string
	nudges  chan struct{}

	mu      sync.Mutex // never held while memberlist is called, which calls back under a lock
	roster  roster
	own     meta
	rows    []registry.Row             // who lives by the registry; at most MaxOthers
	listed  bool                       // rows are known
	nodes   map[string]memberlist.Node // whom gossip shows, by its name there
	accepts map[string][]string        // the ids of their secrets

	unanswered map[string]missedProbes // of some of those nodes

	end  sync.Once
	done chan struct{}
	work sync.WaitGroup
}

// OpenMembers starts gossip. Others see this process once Stand has given it a life.
// changed is called with each new View, in turn, and nudged when another node finds
// that this one should look after its connection to Redis; neither may call Leave or
// Kill.
func OpenMembers(cfg Config, changed func(*View), nudged func()) (*Members, error) {
	if err := cfg.Validate(); err != nil {
		return nil, err
	}
	keys, err := cfg.keys()
	if err != nil {
		return nil, err
	}
	m := &Members{
		cfg: cfg, name: fmt.Sprintf("%s~%08x", cfg.Node, rand.Uint32()), changed: changed, nudged: nudged,
		roster: roster{forget: cfg.Forget}, renewed: make(chan struct{}, 1), stood: make(chan struct{}, 1),
		met: make(chan struct{}), joins: make(chan string, 16), nudges: make(chan struct{}, 1), done: make(chan struct{}),
		nodes: map[string]memberlist.Node{}, accepts: map[string][]string{}, keys: keys, own: meta{CellM: cfg.CellM, Kinds: newKindSet(cfg.Kinds)},
		unanswered: map[string]missedProbes{},
	}
	m.view.Store(m.roster.view())
	for _, k := range keys {
		m.own.Keys += k.id + " "
	}
	c, err := cfg.gossip(keys)
	if err != nil {
		return nil, err
	}
	c.Name, c.Delegate, c.Events, m.keyring = m.name, delegate{m}, delegate{m}, c.Keyring
	c.Ping, c.DisableTcpPingsForNode = delegate{m}, m.probeMissed
	if cfg.Probe >= time.Second { // memberlist's tickers start now, and then share the wake-ups of other jobs
		time.Sleep(task.UntilTick(task.Grid))
	}
	if m.list, err = memberlist.Create(c); err != nil {
		return nil, fmt.Errorf("cluster: gossip at %s: %w", cfg.Gossip, err)
	}
	m.address = m.list.LocalNode().Address()
	if cfg.Metrics != nil {
		if err := cfg.Metrics.Register(m.gauge()); err != nil {
			_ = m.list.Shutdown()
			return nil, fmt.Errorf("cluster: metrics: %w", err)
		}
	}
	m.work.Go(m.tell)
	m.work.Go(m.reach)
	m.work.Go(m.reconcile)
	return m, nil
}

func (m *Members) gauge() prometheus.Collector {
	return prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Namespace: "kith", Name: "members", Help: "Instances that gossip reports as alive, including this one.",
	}, func() float64 {
		v, n := m.View(), 0
		for i := range v.Others {
			if v.Others[i].Here() {
				n++
			}
		}
		return float64(n + 1)
	})
}

// Address is where others reach this process's gossip.
func (m *Members) Address() string { return m.address }

// View is who is here now.
func (m *Members) View() *View { return m.view.Load() }

// Stand says which life this process has, where it is reached, and whether it drains.
func (m *Members) Stand(life registry.Life, at registry.Addresses, draining bool) {
	if life.Name == "" {
		return // it has none yet
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	own := m.own
	own.Instance, own.Boot, own.Link, own.Public, own.Draining = life.String(), life.Boot, at.Link, at.Public, draining
	if life != m.roster.self.Life {
		own.Former = m.roster.self.Epoch
	}
	if own == m.own {
		return
	}
	if own.encode(memberlist.MetaMaxSize) == nil {
		m.cfg.log().Error("this node's name and addresses are too long for gossip: others cannot see it", "most", memberlist.MetaMaxSize)
	}
	m.own = own
	m.roster.self = Member{Life: life, Former: own.Former, State: registry.Alive, Draining: draining, Link: at.Link, Public: at.Public}
	m.publish()
	signal(m.stood)
}

// SetStarting says whether this process is still starting. Others know only after Stand.
func (m *Members) SetStarting(starting bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.own.Starting = starting
	if m.own.Instance != "" {
		signal(m.stood)
	}
}

// Know takes those who live by the registry. Whoever gossip does not show is joined
// now, and again and again: two halves that have forgotten each other do not find
// back by themselves.
func (m *Members) Know(rows []registry.Row) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.rows, m.listed = slices.Clone(rows[:min(len(rows), MaxOthers)]), true
	signal(m.stood)
}

// Met is closed once changed has been told of those who lived when Know was first called,
// or none of them can be reached.
func (m *Members) Met() <-chan struct{} { return m.met }

// Look returns the members now, and who died or left since the last Look.
func (m *Members) Look() registry.View {
	m.mu.Lock()
	seen := m.roster.seen()
	m.mu.Unlock()
	return registry.View{On: true, Health: m.list.GetHealthScore(), Seen: seen}
}

// Join tries an address, later. If many wait, it is left to the next call.
func (m *Members) Join(address string) {
	select {
	case m.joins <- address:
	default:
	}
}

// Nudge tells an instance to look after its connection to Redis. It may get lost.
func (m *Members) Nudge(life registry.Life) {
	if node, there := m.nodeOf(life); there {
		_ = m.list.SendBestEffort(&node, []byte(life.Boot))
	}
}

// nodeOf returns what memberlist knows of the process of a life, unless it has dropped that process.
func (m *Members) nodeOf(life registry.Life) (node memberlist.Node, there bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if e := m.roster.find(life); e != nil {
		node, there = m.nodes[e.gossip]
	}
	return node, there
}

// Reaches reports whether this node can connect to the gossip port of a member before ctx ends.
func (m *Members) Reaches(ctx context.Context, life registry.Life) bool {
	node, there := m.nodeOf(life)
	return there && m.exchange(ctx, node.Address())
}

// exchange swaps the state of gossip with a node over TCP. memberlist cannot cancel that, so
// the attempt may outlast ctx, and Kill, until its TCPTimeout.
func (m *Members) exchange(ctx context.Context, address string) bool {
	result := make(chan error, 1)
	go func() {
		_, err := m.list.Join([]string{address})
		result <- err
	}()
	select {
	case err := <-result:
		return err == nil
	case <-ctx.Done():
	case <-m.done:
	}
	return false
}

// Kill ends gossip at once. Nobody is told.
func (m *Members) Kill() {
	m.end.Do(func() {
		close(m.done)
		_ = m.list.Shutdown()
	})
	m.work.Wait()
}

// publish makes the view new. m.mu is held.
func (m *Members) publish() {
	m.view.Store(m.roster.view())
	signal(m.renewed)
}

func signal(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// tell passes views on.
func (m *Members) tell() {
	meet := sync.OnceFunc(func() { close(m.met) })
	for {
		select {
		case <-m.renewed:
			joined := m.joined.Load()
			if m.changed(m.View()); joined {
				meet()
			}
		case <-m.nudges:
			m.nudged()
		case <-m.done:
			return
		}
	}
}

// reach does what asks for the network, one thing at a time.
func (m *Members) reach() {
	again := time.NewTicker(10 * m.cfg.Probe)
	defer again.Stop()
	var said meta
	for {
		select {
		case <-m.stood:
			m.mu.Lock()
			own := m.own
			m.mu.Unlock()
			if own != said {
				said = own
				_ = m.list.UpdateNode(m.cfg.Probe) // what it could not send in time it goes on sending
			}
			m.joinMissing()
		case <-again.C:
			m.joinMissing()
		case address := <-m.joins:
			m.join(address)
		case <-m.done:
			return
		}
	}
}

// joinMissing joins those who live by the registry and not by gossip. It asks all at once,
// since one that has just died may not answer for seconds.
func (m *Members) joinMissing() {
	missing, listed := m.missing()
	for _, k := range m.keys { // during a rotation, they may know only an old secret
		if len(missing) > 0 && m.tryKey(k) {
			m.joinAll(missing)
			missing, _ = m.missing()
		}
	}
	m.mu.Lock()
	m.chooseKey()
	m.mu.Unlock()
	if listed {
		m.haveJoined()
	}
}

func (m *Members) joinAll(addresses []string) {
	var all sync.WaitGroup
	for _, a := range addresses {
		all.Go(func() {
			if m.join(a) && len(m.View().Others) > 0 { // a seed may be this node itself
				m.haveJoined() // it has told of the others
			}
		})
	}
	all.Wait()
}

// haveJoined has tell close met.
func (m *Members) haveJoined() {
	if !m.joined.Swap(true) {
		signal(m.renewed)
	}
}

// missing are the addresses of those who live by the registry and not by gossip, and the
// seeds if gossip shows nobody. listed: the registry has been read.
func (m *Members) missing() (addresses []string, listed bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for i := range m.rows {
		row := &m.rows[i]
		there := row.Name == m.cfg.Node || slices.ContainsFunc(m.roster.entries, func(e entry) bool { return e.Here() && e.Instance == row.Instance })
		if !there && row.Addresses.Gossip != "" {
			addresses = append(addresses, row.Addresses.Gossip)
		}
	}
	if len(m.nodes) == 0 && m.own.Instance != "" {
		addresses = append(addresses, m.cfg.Seeds...)
	}
	return addresses, m.listed
}

func (m *Members) join(address string) (ok bool) {
	_, err := m.list.Join([]string{address})
	if err != nil {
		m.cfg.log().Info("cannot join the gossip of a node; will retry", "address", address, "err", err)
	}
	return err == nil
}

// delegate is what memberlist calls, under its lock: it only notes.
type delegate struct{ m *Members }

func (d delegate) NodeMeta(limit int) []byte {
	d.m.mu.Lock()
	defer d.m.mu.Unlock()
	return d.m.own.encode(limit)
}

func (d delegate) NotifyJoin(n *memberlist.Node)   { d.note(n) }
func (d delegate) NotifyUpdate(n *memberlist.Node) { d.note(n) }

func (d delegate) note(n *memberlist.Node) {
	m := d.m
	if n.Name == m.name {
		return
	}
	member, leaving, err := decodeMeta(n.Meta)
	if errors.Is(err, errNoLife) {
		return
	}
	if err != nil {
		m.cfg.log().Warn("cannot read a node's gossip metadata; it may run an incompatible version", "node", n.Name)
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if leaving { // memberlist's own notice may be lost, and the node has closed its links already
		m.roster.lose(time.Now(), n.Name, registry.Goodbye)
		m.publish()
		return
	}
	m.nodes[n.Name], m.accepts[n.Name] = *n, acceptedKeys(n.Meta)
	m.chooseKey()
	if !m.roster.show(time.Now(), n.Name, member) {
		m.cfg.log().Error("too many nodes; the users of one node are not visible from this node", "node", n.Name, "most", MaxOthers)
	}
	m.publish()
}

func (d delegate) NotifyLeave(n *memberlist.Node) {
	how := registry.Dead
	if _, leaving, _ := decodeMeta(n.Meta); leaving {
		how = registry.Goodbye
	}
	d.m.mu.Lock()
	defer d.m.mu.Unlock()
	delete(d.m.nodes, n.Name)
	delete(d.m.accepts, n.Name)
	delete(d.m.unanswered, n.Name)
	d.m.chooseKey()
	d.m.roster.lose(time.Now(), n.Name, how)
	d.m.publish()
}

// NotifyMsg is a nudge, with the boot id of the life that it is for.
func (d delegate) NotifyMsg(b []byte) {
	d.m.mu.Lock()
	mine := string(b) == string(d.m.own.Boot) && len(b) > 0
	d.m.mu.Unlock()
	if mine {
		signal(d.m.nudges)
	}
}

func (d delegate) GetBroadcasts(int, int) [][]byte   { return nil }
func (d delegate) LocalState(bool) []byte            { return nil }
func (d delegate) MergeRemoteState(_ []byte, _ bool) {}
