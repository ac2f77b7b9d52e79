package cluster

import (
	"math"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/registry"
)

func gossipWith(t *testing.T, c Config, name string, epoch uint64) *gossiper {
	t.Helper()
	c.Node, c.Probe = name, 50*time.Millisecond
	m, err := OpenMembers(c, func(*View) {}, func() {})
	require.NoError(t, err)
	t.Cleanup(m.Kill)
	g := &gossiper{Members: m, life: member(name, epoch).Life, at: registry.Addresses{Gossip: m.Address()}}
	g.Stand(g.life, g.at, false)
	return g
}

func TestGossip_DefaultsAndTimeouts(t *testing.T) {
	c := testConfig(secret)
	c.Gossip = ":7946"
	keys, err := c.keys()
	require.NoError(t, err)
	_, err = c.gossip(keys)
	require.ErrorContains(t, err, "no address to advertise")
	c.Advertise = netip.MustParseAddr("127.0.0.7")
	g, err := c.gossip(keys)
	require.NoError(t, err)
	require.Equal(t, []any{"0.0.0.0", "127.0.0.7", 7946}, []any{g.BindAddr, g.AdvertiseAddr, g.AdvertisePort})
	l, link, err := c.listenLink()
	require.NoError(t, err)
	require.NoError(t, l.Close())
	require.Equal(t, c.Advertise, netip.MustParseAddrPort(link).Addr())

	// memberlist's timeout for a suspicion that nobody confirms, up to ten nodes.
	unconfirmed := time.Duration(g.SuspicionMult*g.SuspicionMaxTimeoutMult) * g.ProbeInterval
	require.Equal(t, 6*time.Second, unconfirmed)
	require.Greater(t, c.stallTimeout().Seconds(), unconfirmed.Seconds()*math.Log10(MaxOthers+1))
}

func TestGossip_JoinsASeedByName(t *testing.T) {
	c := testConfig(secret)
	a := gossipWith(t, c, "a", 1)
	c.Seeds = []string{strings.Replace(a.Address(), "127.0.0.1", "localhost", 1)}
	b := gossipWith(t, c, "b", 2)
	soon(t, "they meet", a.sees(b.life.Instance, registry.Alive))
	c.Settings = "different"
	require.False(t, gossipWith(t, c, "c", 3).join(a.Address()))
}

func TestGossip_SecretChangesInRollingRestarts(t *testing.T) {
	next := testConfig("the next secret of all")
	both := next
	both.OldSecrets = [][]byte{[]byte(secret)}
	nodes, epoch := map[string]*gossiper{}, uint64(0)
	for _, c := range []Config{testConfig(secret), both, next} {
		for _, name := range []string{"a", "b", "c"} {
			if old := nodes[name]; old != nil {
				old.Kill()
			}
			epoch++
			nodes[name] = gossipWith(t, c, name, epoch)
			var rows []registry.Row
			for _, g := range nodes {
				rows = append(rows, g.row())
			}
			for _, g := range nodes {
				g.Know(rows)
			}
			for _, g := range nodes {
				for _, other := range nodes {
					soon(t, "all see each other", g.sees(other.life.Instance, registry.Alive))
				}
			}
		}
	}
}

func TestM1_AProcessKeepsItsNumber(t *testing.T) {
	r, first, second := roster{forget: time.Hour}, member("a", 1), member("a", 2)
	second.Former = first.Epoch
	r.show(time.Now(), "a~1", first)
	number := r.view().Of(first.Instance).Node
	r.show(time.Now(), "a~1", second)
	v := r.view()
	require.Equal(t, second.Life, v.Find(number).Life)
	require.Same(t, v.Find(number), v.Process(first.Instance))
	require.Equal(t, registry.Dead, v.Of(first.Instance).State)
}
