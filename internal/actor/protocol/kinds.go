package protocol

import (
	"cmp"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// The kinds of the server's actors. Their numbers cross between nodes.
const (
	UserKind actors.Kind = iota + 1
	InstanceKind
	ReaperKind
	RoomKind
	CellKind
	MirrorKind
	LedgerKind
)

var kindNames = map[actors.Kind]string{
	UserKind: "user", InstanceKind: "instance", ReaperKind: "reaper", RoomKind: "room", CellKind: "cell", MirrorKind: "mirror", LedgerKind: "ledger",
}

// KindName returns the name of one of the server's kinds, or else Kind.String.
func KindName(k actors.Kind) string { return cmp.Or(kindNames[k], k.String()) }

// User is the address of a user's actor.
func User(id presence.UserID) actors.Address { return actors.Address{Kind: UserKind, ID: uint64(id)} }

// Room is the address of a room's actor.
func Room(key model.RoomKey) actors.Address { return actors.Address{Kind: RoomKind, ID: uint64(key)} }

// AllRooms addresses every room actor of a node. No room has the key 0.
var AllRooms = actors.Address{Kind: RoomKind}

// A node has one of each of these actors.
var (
	Self   = actors.Address{Kind: InstanceKind, ID: 1}
	Reaper = actors.Address{Kind: ReaperKind, ID: 1}
	Ledger = actors.Address{Kind: LedgerKind, ID: 1}
)
