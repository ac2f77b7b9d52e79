// Package hosting joins the runtime and the location server: it opens a host with the server built in.
package hosting

import (
	"log/slog"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/internal/actor/builtin"
	"github.com/kith-nearby/kith/internal/actor/protocol"
)

// Host is a host with the server's operations on all users.
type Host struct {
	*host.Host
	*builtin.Server
}

// Open is host.Open with server as runtime.Server.
func Open(cfg host.Config, runtime host.Ports, server builtin.Ports, specs []host.Spec, reg prometheus.Registerer, log *slog.Logger) (*Host, error) {
	s := builtin.New(builtin.Default(), server)
	runtime.Server = s
	h, err := host.Open(cfg, runtime, specs, reg, log)
	if err != nil {
		return nil, err
	}
	return &Host{h, s}, nil
}

// Users is the number of users who have an actor here.
func (h *Host) Users() int { return h.Count(protocol.UserKind) }
