package node

import (
	"context"
	"fmt"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/store"
)

// apidiff does not follow aliases, so the compiler checks the released fields and methods.
var (
	_ interface {
		LoadFriends(context.Context, presence.UserID) *actors.FriendsLoaded
		LoadFriend(context.Context, presence.UserID, presence.UserID) *actors.FriendLoaded
		Remember(context.Context, presence.UserID, *actors.Remembering) *actors.Remembered
		Permit(context.Context, presence.UserID, *actors.Permitting) *actors.Permitted
	} = Loader{Store: store.Store(nil), CellsPerDay: int(0), Now: time.Now}
	_ = []fmt.Stringer{Grade(0), Finding{Level: Fine, What: "", Do: ""}, &Server{Key: "", Place: ""}}
)
