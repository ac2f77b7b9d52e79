package protocol

import (
	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// WatchFar starts or stops pushing the friends beyond the radius to a connection.
type WatchFar struct {
	actors.Msg
	Conn model.ConnID
	On   bool
}

// ListFriends asks for all visible friends, near and far.
type ListFriends struct {
	actors.Msg
	Ask actors.Ask // answered by a []model.Near, once the far friends have replied
}

// Subscribe asks a friend for a Told after every report, at any distance, or cancels that.
// A subscription expires unless it is repeated.
type Subscribe struct {
	actors.Msg
	From    presence.UserID
	Node    mesh.Node // the sender's home
	Version model.Version
	Cancel  bool
	Answer  bool // the sender needs the current position
}

// Subscribed confirms a Subscribe: the sender's node allows sharing at any distance.
type Subscribed struct {
	actors.Msg
	From presence.UserID
}

// ReadLastKnown is the request of a Call. It is answered by a []model.Sighting: the last
// known positions that Viewer may see, of friends who were heard after Since. A Sighting
// without a Position says that the friend's is withheld.
type ReadLastKnown struct {
	Viewer presence.UserID
	Since  presence.Millis
	Held   *HeldPositions // if set, the answer may be empty while these need no correction
}

// HeldPositions describes the last known positions of a view that has followed its friends
// since a read. Only a friend's change of a share can outdate them without a message.
type HeldPositions struct {
	Read    presence.Millis   // when that read was requested
	Friends []presence.UserID // whose positions it holds, follows live, or has been denied
}

// SaveLastKnown has a user save the last known position, and that in kept rooms, now, because the node is stopping.
type SaveLastKnown struct{ actors.Msg }
