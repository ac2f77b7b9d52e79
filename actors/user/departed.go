package user

import (
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// Departed is the Core for a message that was routed to this node just before the user left
// it. It ends at once. A real session would be found by friends in place of the new home.
type Departed struct{ User presence.UserID }

// Step implements actors.Core.
func (d Departed) Step(_ time.Time, m actors.Message, out *actors.Outbox) {
	switch m := m.(type) {
	case *protocol.Attach:
		protocol.Close(out, m.Conn, model.Moved)
	case *protocol.Report:
		out.Call(protocol.Forward{User: d.User, Report: m})
	}
	out.Stop()
}
