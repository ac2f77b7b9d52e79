package app

import (
	"sync/atomic"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/cluster"
	"github.com/kith-nearby/kith/internal/actor/life"
	"github.com/kith-nearby/kith/internal/actor/life/calls"
	"github.com/kith-nearby/kith/internal/actor/scratch"
	"github.com/kith-nearby/kith/internal/mesh"
)

// placement assigns the actors of a hashed, singleton or durable kind to nodes.
type placement struct {
	kind      actors.Kind
	name      string
	singleton bool
	durable   bool
	ring      atomic.Pointer[cluster.Ring] // nil = this node owns all
	// supervised is set while the singleton runs here, or has crashed and awaits the supervisor.
	supervised atomic.Bool
	pauses     *pauses
	refused    atomic.Bool // a message has come to the wrong node since Linger last looked
	warnings   *warnings
	former     formerRings // of a durable kind
}

// follow places the actors by a new view. Calls are made one at a time.
func (p *placement) follow(v *cluster.View) {
	ring := cluster.NewKindRing(v, uint8(p.kind))
	if p.durable { // first, so that no copy starts by the new ring without knowing the old one
		p.former.note(v, p.kind, p.ring.Load(), ring)
	}
	p.ring.Store(ring)
}

// Owner implements port.Placer.
func (p *placement) Owner(id uint64) mesh.Node {
	ring := p.ring.Load()
	if ring == nil {
		return 0
	}
	if p.singleton {
		id = uint64(p.kind) // spreads the singletons over the nodes
	}
	return ring.Owner(id)
}

// Durable implements life.Durable.
func (p *placement) Durable() bool { return p.durable }

// Refuses implements port.Mover.
func (p *placement) Refuses(id uint64) bool {
	refuses := p.Owner(id) != 0 || p.pauses.unsettled()
	if refuses {
		p.refused.Store(true)
	}
	return refuses
}

// apply returns a Spec whose actors run only where p places them (A1).
func (p *placement) apply(spec host.Spec) host.Spec {
	newCore, restart := spec.New, spec.Policy.Init
	spec.Placer = p
	spec.New = func(id uint64, now time.Time) actors.Core {
		if p.singleton && id != 0 {
			return nil
		}
		ring, lapse := p.ring.Load(), p.pauses.last() // before Refuses, so that a change in between is noticed
		owned := !p.Refuses(id)
		if p.supervised.Store(owned); !owned {
			return nil // the host forwards the message
		}
		core := newCore(id, now)
		if core == nil {
			p.supervised.Store(false)
			return nil
		}
		return &placed{core: core, placement: p, ring: ring, lapse: lapse}
	}
	if p.singleton {
		// The supervisor would count each move of a Permanent actor as a failure, and restart
		// it on the old node. App.Run restarts a singleton that has stopped.
		spec.Policy.Restart = host.Transient
	}
	if restart != nil {
		spec.Policy.Init = func(previous actors.Core) actors.Message {
			if c, ok := previous.(*placed); ok {
				previous = c.core
			}
			return restart(previous)
		}
	}
	return spec
}

// checkOwner makes an idle actor check its owner, and starts a singleton. No application sees it.
type checkOwner struct{ actors.Msg }

// placed wraps the Core of a hashed, singleton or durable actor.
type placed struct {
	core      actors.Core
	placement *placement
	ring      *cluster.Ring // by which this node was last found to be the owner
	lapse     time.Time     // the last long pause before it started
	begun     bool
}

// Release implements scratch.Releaser.
func (c *placed) Release() {
	if r, ok := c.core.(scratch.Releaser); ok {
		r.Release()
	}
}

// Stopping implements actors.Stopper.
func (c *placed) Stopping(now time.Time, out *actors.Outbox) {
	if s, ok := c.core.(actors.Stopper); ok && !c.paused() {
		s.Stopping(now, out)
		c.placement.checkTypes(nil, out)
	}
}

// paused reports whether the node has stood still for so long that another copy may have run (A6).
func (c *placed) paused() bool { return c.placement.pauses.last().After(c.lapse) }

// Step checks the owner after every message, because a full mailbox drops checkOwner.
func (c *placed) Step(now time.Time, m actors.Message, out *actors.Outbox) {
	p := c.placement
	if c.paused() {
		if _, named := m.(*life.Keyed); named {
			out.Reply(out.Asker, life.Refusal{Err: host.ErrNoActor})
		}
		p.supervised.Store(false)
		out.Call(calls.Abandon)
		return
	}
	if _, begins := m.(*actors.Begin); p.singleton && !c.begun && !begins {
		c.core.Step(now, &actors.Begin{}, out)
	}
	c.begun = true
	if _, private := m.(checkOwner); !private && !stops(out) {
		c.core.Step(now, m, out)
		p.checkTypes(m, out)
	}
	if ring := p.ring.Load(); ring != c.ring {
		if c.ring = ring; p.Owner(out.Self.ID) != 0 && !stops(out) {
			p.supervised.Store(false)
			out.Call(calls.Move)
		}
	}
	if p.singleton && stops(out) {
		p.supervised.Store(false)
	}
}

// checkTypes warns of a request by name, and of the answers of a Step, that work only while the
// asker is on this node.
func (p *placement) checkTypes(m actors.Message, out *actors.Outbox) {
	if request, named := m.(*life.Keyed); named {
		p.warnings.checkType(p.name, request.Message)
	}
	for i := range out.Effects {
		if e := &out.Effects[i]; e.Kind == actors.Reply {
			p.warnings.checkAnswer(p.name, e.Value)
		}
	}
}

func stops(out *actors.Outbox) bool {
	for i := range out.Effects {
		if out.Effects[i].Kind == actors.Stop {
			return true
		}
	}
	return false
}
