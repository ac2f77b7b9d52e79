package node

import (
	crand "crypto/rand"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/cell"
	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/actors/instance"
	"github.com/kith-nearby/kith/actors/ledger"
	"github.com/kith-nearby/kith/actors/reaper"
	"github.com/kith-nearby/kith/actors/room"
	"github.com/kith-nearby/kith/actors/user"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/node/internal/liveness"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/registry"
)

const maxRestarts = 5

// onDemand is the policy of actors that their senders start again. One that keeps crashing
// is stopped alone.
var onDemand = host.Policy{Restart: host.Temporary, MaxRestarts: maxRestarts, Window: time.Minute, Cooldown: 30 * time.Second}

// essential is the policy of actors without which the node must not run. The window is long
// because a restarted reaper may wait minutes before it reaches the faulty step again.
func essential(escalate func(error)) host.Policy {
	return host.Policy{
		Restart: host.Permanent, Backoff: 100 * time.Millisecond, MaxBackoff: time.Second,
		MaxRestarts: maxRestarts, Window: 15 * time.Minute, Escalate: escalate,
	}
}

// kinds lists the kinds of actor that this node runs.
func (n *Node) kinds(s *hostSetup, newUser host.Factory) []host.Spec {
	// Clients normally restart a crashed user. If none has after the grace period, the
	// supervisor does, to sign the user off.
	users := onDemand
	users.Restart, users.Backoff, users.Init = host.Transient, n.cfg.Presence.OfflineGrace, user.AfterCrash
	newRoom := func(id uint64, _ time.Time) actors.Core { return room.New(&s.rooms, presence.RoomKey(id)) }
	specs := []host.Spec{
		{Kind: actors.UserKind, New: newUser, Placement: host.Sharded, Policy: users},
		{Kind: actors.RoomKind, New: newRoom, Policy: onDemand, Broadcast: true},
	}
	if n.strangers != nil {
		specs = append(specs, n.strangerKinds(s.cells)...)
	}
	return slices.Concat(specs, s.kinds, n.app.Specs())
}

func (n *Node) strangerKinds(placer host.Placer) []host.Spec {
	return []host.Spec{{
		Kind: actors.CellKind, Policy: onDemand, Placer: placer,
		New: func(id uint64, now time.Time) actors.Core { return cell.New(n.strangers, geo.Cell(id), now) },
	}, {
		Kind: actors.MirrorKind, Policy: onDemand,
		New: func(uint64, time.Time) actors.Core { return cell.NewMirror(n.strangers) },
	}}
}

func (n *Node) registryKinds(place *liveness.Place, newLedger func(*registry.Config) *ledger.State) []host.Spec {
	c := reaper.Default()
	c.Config = n.cfg.Liveness.Durations()
	self := instance.Default() // liveness.Place adds its addresses
	self.Config, self.Name = c.Config, n.cfg.Node.Name
	ledger := essential(n.fail)
	ledger.Init = func(actors.Core) actors.Message { return &actors.Stood{Standing: *place.Standing.Load()} }
	return []host.Spec{{
		Kind: actors.InstanceKind, Policy: essential(n.fail),
		New: func(uint64, time.Time) actors.Core { return instance.New(&self, chance()) },
	}, {
		Kind: actors.ReaperKind, Policy: essential(n.fail),
		New: func(uint64, time.Time) actors.Core { return reaper.New(&c, chance()) },
	}, {
		Kind: actors.LedgerKind, Policy: ledger,
		New: func(uint64, time.Time) actors.Core { return newLedger(&c.Config) },
	}}
}

// chance returns an unpredictable random source, for boot ids and tokens.
func chance() *rand.Rand {
	var seed [32]byte
	_, _ = crand.Read(seed[:]) // never fails
	return rand.New(rand.NewChaCha8(seed))
}
