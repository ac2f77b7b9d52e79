// Package kinds describes the built-in actors that every node has, and how they are supervised.
package kinds

import (
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/cell"
	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/actors/room"
	"github.com/kith-nearby/kith/actors/user"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/actor/port"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
)

// MaxRestarts is the restart limit of each built-in actor.
const MaxRestarts = 5

// onDemand is the policy of actors that their senders start again. One that keeps crashing
// is stopped alone.
var onDemand = host.Policy{Restart: host.Temporary, MaxRestarts: MaxRestarts, Window: time.Minute, Cooldown: 30 * time.Second}

// Users returns the kind of the users. Clients normally restart a crashed user. If none has after
// the grace period, the supervisor does, to sign the user off.
func Users(newUser host.Factory, grace time.Duration) host.Spec {
	p := onDemand
	p.Restart, p.Backoff, p.Init = host.Transient, grace, user.AfterCrash
	return host.Spec{Kind: protocol.UserKind, New: newUser, Placement: host.Sharded, Policy: p}
}

// Rooms returns the kind of the rooms.
func Rooms(c *room.Config) host.Spec {
	newRoom := func(id uint64, _ time.Time) actors.Core { return room.New(c, model.RoomKey(id)) }
	return host.Spec{Kind: protocol.RoomKind, New: newRoom, Policy: onDemand, Broadcast: true}
}

// Strangers returns the kinds of the cells and the mirror, or none if rules is nil.
func Strangers(rules *model.Strangers, cells port.Placer) []host.Spec {
	if rules == nil {
		return nil
	}
	return []host.Spec{{
		Kind: protocol.CellKind, Policy: onDemand, Placer: cells,
		New: func(id uint64, now time.Time) actors.Core { return cell.New(rules, geo.Cell(id), now) },
	}, {
		Kind: protocol.MirrorKind, Policy: onDemand,
		New: func(uint64, time.Time) actors.Core { return cell.NewMirror(rules) },
	}}
}
