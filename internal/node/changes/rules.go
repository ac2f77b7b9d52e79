package changes

import (
	"github.com/kith-nearby/kith/internal/gateway/socket"
	"github.com/kith-nearby/kith/internal/store"
)

// reviewRules has the sockets read the rules again that c may have changed. Call it after the actors
// have been told of c.
func reviewRules(watchers *socket.RuleWatchers, c *store.Change) {
	switch {
	case c.Share != nil:
		watchers.UsersChanged(c.Share.User)
	case c.Pair != nil && (c.Pair.Outcome.Became || c.Pair.Outcome.Ended):
		watchers.UsersChanged(c.Pair.A.ID, c.Pair.B.ID)
	case c.Imported != nil:
		for _, pair := range c.Imported {
			watchers.UsersChanged(pair[0].ID, pair[1].ID)
		}
	case c.Erasure != nil:
		watchers.UsersChanged(c.Erasure.Erased.Friends...)
		for _, room := range c.Erasure.Erased.Rooms {
			if deleted := room.Owner == 0; deleted {
				watchers.RoomEnds(room.Key, 0)
			}
		}
	case c.Room != nil:
		watchers.RoomEnds(c.Room.Key, c.Room.Until)
	case c.RoomClosed != 0:
		watchers.RoomEnds(c.RoomClosed, 0)
	case c.Enrolled != 0:
		watchers.UsersChanged(c.Enrolled)
	case c.Joined != 0:
		watchers.UsersChanged(c.Joined)
	case c.Linked != nil:
		watchers.UsersChanged(c.Linked.User)
	case c.Departure != nil:
		watchers.UsersChanged(c.Departure.User)
	case c.Hiding != nil:
		watchers.UsersChanged(c.Hiding.User)
	}
}
