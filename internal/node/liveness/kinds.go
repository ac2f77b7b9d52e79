package liveness

import (
	crand "crypto/rand"
	"math/rand/v2"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/actors/instance"
	"github.com/kith-nearby/kith/actors/ledger"
	"github.com/kith-nearby/kith/actors/reaper"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/registry"
)

// essential is the policy of actors without which the node must not run. The window is long
// because a restarted reaper may wait minutes before it reaches the faulty step again.
func essential(escalate func(error)) host.Policy {
	return host.Policy{
		Restart: host.Permanent, Backoff: 100 * time.Millisecond, MaxBackoff: time.Second,
		MaxRestarts: 5, Window: 15 * time.Minute, Escalate: escalate,
	}
}

// Kinds lists the actors that keep a node in the registry. fail is called if one of them keeps crashing.
func (p *Place) Kinds(name string, timing registry.Config, newLedger func(*registry.Config) *ledger.State, fail func(error)) []host.Spec {
	c := reaper.Default()
	c.Config = timing
	self := instance.Default() // Place adds its addresses
	self.Config, self.Name = c.Config, name
	ledger := essential(fail)
	ledger.Init = func(actors.Core) actors.Message { return &protocol.Stood{Standing: *p.Standing.Load()} }
	return []host.Spec{{
		Kind: protocol.InstanceKind, Policy: essential(fail),
		New: func(uint64, time.Time) actors.Core { return instance.New(&self, chance()) },
	}, {
		Kind: protocol.ReaperKind, Policy: essential(fail),
		New: func(uint64, time.Time) actors.Core { return reaper.New(&c, chance()) },
	}, {
		Kind: protocol.LedgerKind, Policy: ledger,
		New: func(uint64, time.Time) actors.Core { return newLedger(&c.Config) },
	}}
}

// chance returns an unpredictable random source, for boot ids and tokens.
func chance() *rand.Rand {
	var seed [32]byte
	_, _ = crand.Read(seed[:]) // never fails
	return rand.New(rand.NewChaCha8(seed))
}
