package cluster

import (
	"crypto/sha256"
	"fmt"
	"log"
	"maps"
	"math/rand/v2"
	"net"
	"slices"
	"time"

	"github.com/hashicorp/memberlist"

	"github.com/kith-nearby/kith/internal/work/task"
)

// suspicion is how many probe intervals a suspected node has to refute. It is memberlist's
// factor for slow networks: in a small cluster one accuser is enough to declare a node
// dead, and with the usual 4 a pause of 5 s would be fatal.
const suspicion = 6

// gossip returns the configuration of memberlist, without name and delegates.
func (c *Config) gossip(all []keys) (*memberlist.Config, error) {
	at, err := net.ResolveTCPAddr("tcp", c.Gossip)
	if err != nil {
		return nil, fmt.Errorf("cluster: gossip: %w", err)
	}
	ip, err := c.advertised(at.IP)
	if err != nil {
		return nil, err
	}
	g := memberlist.DefaultLANConfig()
	if at.IP != nil {
		g.BindAddr = at.IP.String()
	}
	g.BindPort, g.AdvertiseAddr, g.AdvertisePort = at.Port, ip.String(), at.Port
	g.Label = fmt.Sprintf("kith:%s:%.4x", c.Stage, sha256.Sum256([]byte(c.Settings)))
	g.ProbeInterval, g.ProbeTimeout, g.SuspicionMult = c.Probe, c.Probe/2, suspicion
	// By default memberlist waits up to six times longer unless four other nodes confirm
	// a suspicion, which they cannot when several nodes die together.
	g.SuspicionMaxTimeoutMult = 1
	g.GossipInterval, g.PushPullInterval, g.GossipToTheDeadTime = c.Probe/5, 30*c.Probe, 30*c.Probe
	g.EnableCompression = false // setting up the compressor costs more than sending a probe
	g.TCPTimeout = time.Second + 4*c.Probe
	g.Logger = log.New(gossipLog{c.log()}, "", 0)
	var ring [][]byte
	for _, k := range all {
		ring = append(ring, k.gossip)
	}
	if g.Keyring, err = memberlist.NewKeyring(ring, ring[0]); err != nil {
		return nil, fmt.Errorf("cluster: gossip: %w", err)
	}
	if c.Network != nil {
		if g.Transport, err = openGossipTransport(c.Network, c.Gossip, 2*g.UDPBufferSize); err != nil {
			return nil, fmt.Errorf("cluster: gossip: %w", err)
		}
	}
	return g, nil
}

// reconcile exchanges state with a random member two or three times a second, while this node
// misses answers. memberlist gossips a suspicion for a fraction of a second, so one raised
// during a short cut would never reach the suspect, and would end in a death after the
// network has returned. TCPTimeout bounds the attempts in progress.
func (m *Members) reconcile() {
	every := max(m.cfg.Probe/2, time.Second/2) // more often would add to an overload
	for {
		select {
		case <-time.After(task.UntilTick(every)):
		case <-m.done:
			return
		}
		if m.list.GetHealthScore() == 0 {
			continue
		}
		m.mu.Lock()
		nodes := slices.Collect(maps.Values(m.nodes))
		leaving := m.own.Leaving
		m.mu.Unlock()
		if len(nodes) > 0 && !leaving {
			address := nodes[rand.N(len(nodes))].Address()
			m.work.Go(func() { _, _ = m.list.Join([]string{address}) })
		}
	}
}

// chooseKey makes gossip encrypt with the first secret that all members accept. Gossip
// decrypts with any secret but encrypts with only one. m.mu is held.
func (m *Members) chooseKey() {
	if len(m.keys) == 1 {
		return
	}
	usable := slices.Clone(m.keys)
	for _, accepted := range m.accepts {
		usable = slices.DeleteFunc(usable, func(k keys) bool { return !slices.Contains(accepted, k.id) })
	}
	if len(usable) > 0 {
		_ = m.keyring.UseKey(usable[0].gossip) // it is in the ring
	}
}

// tryKey makes gossip encrypt with k for an attempt to join, unless a member would not
// understand it.
func (m *Members) tryKey(k keys) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, accepted := range m.accepts {
		if !slices.Contains(accepted, k.id) {
			return false
		}
	}
	return m.keyring.UseKey(k.gossip) == nil
}
