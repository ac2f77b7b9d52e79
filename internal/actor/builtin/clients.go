package builtin

import (
	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/port"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
)

// connectClients adds the effects on client connections.
func (s *Server) connectClients(all handlers) {
	clients := s.ports.Clients
	all[protocol.WelcomeEffect] = func(_ port.Origin, e *actors.Effect) { clients.Welcome(protocol.ConnOf(e), e.Value.(*model.Welcome)) }
	all[protocol.PushEffect] = func(_ port.Origin, e *actors.Effect) { clients.Push(protocol.ConnOf(e), e.Value.(*model.Change)) }
	all[protocol.NotifyEffect] = func(_ port.Origin, e *actors.Effect) { clients.Notify(protocol.ConnOf(e), e.Value.(model.Notice)) }
	all[protocol.CloseEffect] = func(_ port.Origin, e *actors.Effect) { clients.Close(protocol.ConnOf(e), e.Value.(model.CloseCode)) }
	if teller := s.ports.Teller; teller != nil {
		all[protocol.TellEffect] = func(_ port.Origin, e *actors.Effect) { teller.Tell(protocol.ConnOf(e), e.Value.(*model.RoomNews)) }
	}
}

// Abandon implements port.Server. It closes client connections, so that their clients reconnect.
func (s *Server) Abandon(core actors.Core, m actors.Message) {
	if a, ok := m.(*protocol.Attach); ok { // no Core has recorded it
		s.ports.Clients.Close(a.Conn, model.Internal)
	}
	if c, ok := core.(Connected); ok {
		for _, conn := range c.Connections() {
			s.ports.Clients.Close(conn, model.Internal)
		}
	}
}
