package cluster

import (
	"errors"
	"log/slog"
	"net/netip"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/kith-nearby/kith/internal/standin/network"
)

// Config is what Members and Streams need to know. Secret, Stage, Log and Metrics are
// for both.
type Config struct {
	// Stage keeps clusters apart: nodes of another one are not heard, whatever address
	// they come to.
	Stage string
	// Secret is what all nodes of a stage know, at least MinSecret bytes. What they say
	// to each other is encrypted with keys made from it.
	Secret []byte
	// OldSecrets are accepted as well, and are used with nodes that do not know Secret yet.
	// At most MaxOldSecrets.
	OldSecrets [][]byte
	// Node is the name of this node.
	Node string
	// Gossip and Link are the HOST:PORT to listen at; no host = all interfaces, port 0 =
	// any that is free.
	Gossip, Link string
	// Advertise is the address at which other nodes reach both ports; zero = the address
	// that each is bound to, which then must be a specific one.
	Advertise netip.Addr
	// Seeds are gossip addresses, HOST or HOST:PORT, to join while this node has no peer.
	// Names are resolved at each attempt.
	Seeds []string
	// Settings describes what all nodes must agree on. Gossip ignores nodes with another value.
	Settings string
	// CellM is strangers.cell_m, in which nodes may differ during a rolling change; 0 = the default.
	CellM int
	// Kinds are the numbers of the kinds of actor that other nodes may place here; see NewKindRing.
	Kinds []uint8

	// Probe is how often a node looks whether another one answers. All times of gossip
	// are multiples of it: after a crash a node is dead 6 to 7 of them later.
	Probe time.Duration
	// Forget is how long the number of a node that has gone means that node still. It
	// must be longer than anybody remembers a friend there.
	Forget time.Duration
	// Keepalive is how often each end of a stream sends a sign of life. A stream ends after
	// a silence of Keepalive plus 30 Probes, and at least twice Keepalive.
	Keepalive time.Duration
	// Retry is how long a node waits at most before it dials another one again.
	Retry time.Duration

	// Network is set by package nodetest; nil = the operating system's.
	Network network.Network

	Log     *slog.Logger          // nil = none
	Metrics prometheus.Registerer // nil = none
}

// MinSecret is the length of the shortest secret: a stranger who dials a node can try out
// short ones at home.
const MinSecret = 16

// MaxOldSecrets limits Config.OldSecrets.
const MaxOldSecrets = 3

// Default is a Config that lacks Stage, Secret, Node and addresses.
func Default() Config {
	return Config{Probe: time.Second, Forget: time.Hour, Keepalive: 10 * time.Second, Retry: 2 * time.Second}
}

// Validate returns all faults.
func (c *Config) Validate() error {
	var faults []error
	check := func(ok bool, fault string) {
		if !ok {
			faults = append(faults, errors.New("cluster: "+fault))
		}
	}
	check(c.Stage != "" && len(c.Stage) <= 200, "the stage must have 1 to 200 bytes")
	check(len(c.Secret) >= MinSecret, "the secret must have at least 16 bytes")
	check(len(c.OldSecrets) <= MaxOldSecrets, "at most 3 old secrets are allowed")
	for _, old := range c.OldSecrets {
		check(len(old) >= MinSecret, "an old secret must have at least 16 bytes")
	}
	check(c.Node != "" && len(c.Node) <= 64, "the node name must have 1 to 64 bytes")
	check(c.Probe >= time.Millisecond, "probe must be at least 1ms")
	check(c.Forget > 0 && c.Retry > 0, "forget and retry must be positive")
	check(c.Keepalive >= time.Second, "keepalive must be at least 1s")
	return errors.Join(faults...)
}

// stallTimeout is how long a keepalive may be overdue. It is longer than gossip takes
// to declare a death in the largest cluster, so that a stall ends no stream to a live node.
func (c *Config) stallTimeout() time.Duration { return max(c.Keepalive, 5*suspicion*c.Probe) }

// silence is how long a node may send nothing before its stream ends and it is given up.
func (c *Config) silence() time.Duration { return c.Keepalive + c.stallTimeout() }

func (c *Config) log() *slog.Logger {
	if c.Log == nil {
		return slog.New(slog.DiscardHandler)
	}
	return c.Log
}
