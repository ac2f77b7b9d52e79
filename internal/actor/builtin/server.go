// Package builtin builds the location server into the runtime. It gives the server's kinds their
// traits, and carries out the effects of package protocol through the node's Ports.
//
// Its invariants are H7, H9, H10, H14, H15 and H17 of package host. Most of their tests are there.
package builtin

import (
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/port"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
)

// Config bounds the I/O that does not go to the store. That of the store has the limits of host.Config.
type Config struct {
	// LocateTimeout is the longest that the answer to Locate waits for the Locator,
	// its turn included; then it says who is here, and the Core asks again. It is what
	// friends on one node wait for each other when the Locator hangs.
	LocateTimeout time.Duration
	// Commands is how many commands of one kind of actor are carried out at a time.
	Commands int
	// CommandQueue is how many of one kind may wait for that. More are answered at
	// once with an error.
	CommandQueue int
	// CommandTimeout ends a command that hangs in spite of the Commander's shorter deadlines.
	CommandTimeout time.Duration
}

// Default returns the limits of a node.
func Default() Config {
	return Config{LocateTimeout: time.Second, Commands: 64, CommandQueue: 4_096, CommandTimeout: 10 * time.Second}
}

// Server implements port.Server for one host.
type Server struct {
	cfg     Config
	ports   Ports
	runtime port.Runtime
	metrics *metrics

	locates, commands port.Limits

	unread       atomic.Int32 // LoadFriends that wait for a worker
	locatorFails atomic.Bool  // its last answer was incomplete
}

// New returns a Server for host.Ports.
func New(cfg Config, ports Ports) *Server { return &Server{cfg: cfg, ports: ports} }

// Traits implements port.Server.
func (s *Server) Traits(kind actors.Kind) port.Traits {
	if kind < protocol.UserKind || kind > protocol.LedgerKind {
		return port.Traits{}
	}
	t := port.Traits{
		Name:    protocol.KindName(kind),
		Private: true, // their answers contain positions to which no share has been applied
		Plain:   true, Brief: true, Backpressure: true, Fleeting: true, EndsAtClose: true, SharedAsks: true, SendersRestore: true, Registered: true,
	}
	switch kind {
	case protocol.UserKind:
		t.Fencer = s.ports.Fencer
	case protocol.RoomKind:
		t.Brief = false // a room may run an application's actor
	case protocol.CellKind:
		t.SelfAddressed = true // the node addresses its own cells, which may end at any moment
	}
	return t
}

type handlers = map[actors.EffectKind]port.Handler

// Connect implements port.Server.
func (s *Server) Connect(runtime port.Runtime, reg prometheus.Registerer) map[actors.EffectKind]port.Handler {
	s.runtime = runtime
	s.locates = port.Limits{Name: "locate", Workers: runtime.Calls().Workers, Queue: runtime.Calls().Queue, Timeout: s.cfg.LocateTimeout}
	s.commands = port.Limits{Name: "command", Workers: s.cfg.Commands, Queue: s.cfg.CommandQueue, Timeout: s.cfg.CommandTimeout, OwnMetric: true}
	s.metrics = s.newMetrics(reg)
	all := handlers{protocol.LocateEffect: s.locate, protocol.PublishEffect: s.publish}
	s.connectClients(all)
	s.connectStore(all)
	s.connectLiveness(all)
	return all
}

func (s *Server) publish(_ port.Origin, e *actors.Effect) {
	if s.ports.Publisher != nil {
		s.ports.Publisher.Publish(e.Value.(*model.Transition))
	}
}
