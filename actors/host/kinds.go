package host

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/life"
	"github.com/kith-nearby/kith/internal/actor/port"
)

// Placement says how the actors of a kind are scheduled on their node.
type Placement uint8

// The placements.
const (
	// Dedicated gives each actor its own mailbox. It suits few or busy actors.
	Dedicated Placement = iota
	// Sharded spreads the actors over Config.Shards mailboxes. It suits many small ones.
	Sharded
)

// Strategy says how a parent supervises its children; see actors.Outbox.SpawnChild.
type Strategy uint8

// The strategies, as in OTP.
const (
	// OneForOne restarts only the child that failed.
	OneForOne Strategy = iota
	// OneForAll also stops the other children, the youngest first. It then restarts all that are
	// not Temporary, the oldest first.
	OneForAll
	// RestForOne is OneForAll for the child that failed, and those that were spawned after it.
	RestForOne
)

// Spec registers a kind of actor.
type Spec struct {
	Kind      actors.Kind // the same number on every node, from actors.FirstAppKind
	Name      string      // in metrics and logs; "" = Kind.String()
	New       Factory
	Placement Placement
	// Mailbox makes the kind shed load: beyond this many messages in a mailbox, more are refused, and
	// Admit waits from half of it. With 0, the senders are slowed from 1,048,576 on, and only messages
	// from outside and from other nodes are refused; from 16,777,216 on, all are.
	Mailbox int
	Policy  Policy
	// Strategy says which of an actor's children restart when one of them fails.
	Strategy Strategy
	// OnPanic receives the value of an actor's panic, which the log omits because it may contain a
	// position. It runs in the actor's turn, where debug.Stack shows the panic, and must not block.
	OnPanic func(id uint64, value any)

	Placer    port.Placer // chooses the node for addresses without one; nil = this node
	Broadcast bool        // ID 0 addresses all actors of the kind; Dedicated only
}

func (s *Spec) validate() error {
	switch {
	case s.New == nil:
		return errors.New("the constructor New is missing")
	case s.Placement > Sharded:
		return errors.New("the placement must be Dedicated or Sharded")
	case s.Strategy > RestForOne:
		return errors.New("the strategy must be OneForOne, OneForAll or RestForOne")
	case s.Mailbox < 0:
		return errors.New("the mailbox bound must not be negative")
	case s.Broadcast && s.Placement == Sharded:
		return errors.New("a sharded kind cannot have a broadcast address")
	}
	return s.Policy.validate()
}

// kind is a registered Spec and its running actors.
type kind struct {
	Spec
	h           *Host
	traits      port.Traits
	shards      []*shard     // nil unless Sharded
	high        int          // where Admit waits
	killed      atomic.Int32 // see life.Supervision
	mover       port.Mover   // the Placer, if it is one
	restarts    prometheus.Counter
	panics      prometheus.Counter
	lastCrashAt int64                    // in Unix milliseconds; metrics.lastCrashMu guards it
	bounds                               // of dedicated mailboxes
	running     atomic.Int64             // dedicated actors
	stripes     [lonesStripes]loneStripe // dedicated actors, by id
	queue       runQueue
	supervisor  supervisor
	detours     detours
}

// register adds the kinds to a host that has not started yet.
func (h *Host) register(specs []Spec) error {
	for _, spec := range specs {
		spec.Name = cmp.Or(spec.Name, h.kindName(spec.Kind))
		if !h.traits[spec.Kind].Private {
			spec.Policy = spec.Policy.WithDefaults()
		}
		if err := spec.validate(); err != nil {
			return fmt.Errorf("kind %s: %w", spec.Name, err)
		}
		if slices.ContainsFunc(h.registered, func(k *kind) bool { return k.Kind == spec.Kind || k.Name == spec.Name }) {
			return fmt.Errorf("kind %s: its name or its number %d is already registered", spec.Name, spec.Kind)
		}
		h.registered = append(h.registered, h.addKind(spec))
	}
	return nil
}

func (h *Host) addKind(spec Spec) *kind {
	k := &kind{Spec: spec, h: h, traits: h.traits[spec.Kind], queue: runQueue{h: h}}
	k.bounds.kind = k
	k.supervisor.init(h, k)
	k.setBounds(&h.cfg)
	if k.Placement == Sharded {
		for n := range h.cfg.Shards {
			k.shards = append(k.shards, newShard(h, k, n))
		}
		h.shards = append(h.shards, k.shards...)
	}
	k.mover, _ = k.Placer.(port.Mover)
	h.kinds[k.Kind], h.placers[k.Kind] = k, k.Placer
	return k
}

func (k *kind) setBounds(cfg *Config) {
	chosen := k.Mailbox
	k.lossless, k.lean = chosen == 0 && !k.traits.Private, k.Placement == Dedicated
	k.Mailbox = cmp.Or(chosen, cfg.Mailbox)
	switch k.limit, k.high = k.Mailbox, k.Mailbox/2; {
	case k.Placement == Dedicated:
	case k.traits.Backpressure:
		k.limit, k.high = 0, cmp.Or(chosen, cfg.HighWater)
	default:
		k.high = cmp.Or(chosen/2, cfg.HighWater)
	}
	if k.low = k.high / 2; k.lossless {
		k.Mailbox, k.limit = life.Unbounded.Outside, life.Unbounded.Outside
	}
}

// mostHeld bounds the messages that wait for an actor's next life. Its mailbox has accepted them.
func (k *kind) mostHeld() int {
	if k.lossless {
		return life.Unbounded.Ceiling
	}
	return k.Mailbox
}

func (k *kind) address(id uint64) actors.Address { return actors.Address{Kind: k.Kind, ID: id} }

func (k *kind) broadcasts(id uint64) bool { return k != nil && k.Broadcast && id == 0 }

// count is the number of running actors.
func (k *kind) count() int {
	n := k.running.Load()
	for _, s := range k.shards {
		n += s.running.Load()
	}
	return int(n)
}

// queued is the number of messages in all mailboxes of the kind.
func (k *kind) queued() int {
	done := k.tally.done.Load()
	n := k.tally.posted.Load() - done
	for _, s := range k.shards {
		n += s.box.depth.Load()
	}
	return int(n)
}
