package live

import (
	"github.com/kith-nearby/kith/internal/actor/hosting"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/node/holds"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// Allowed implements ports.Allowed.
type Allowed struct {
	store.OwnRules
	Host  *hosting.Host
	Holds *holds.Table
}

// WatchExposure implements ports.Allowed.
func (a Allowed) WatchExposure(user presence.UserID, conn model.ConnID, rules *model.Rules) {
	a.Host.Send(protocol.User(user), &protocol.WatchExposure{Conn: conn, Rules: rules})
}

// Withholds implements ports.Allowed.
func (a Allowed) Withholds(user presence.UserID) bool { return a.Holds.Withholds(user) }
