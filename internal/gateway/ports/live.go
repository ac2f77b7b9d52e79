package ports

import (
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// Reporter takes the reports of users on this node. No call waits for an actor, but each may
// wait while the node is over its high-water mark: that is how the node reads its clients more slowly.
type Reporter interface {
	// Report hands over fixes. All go to history, and the newest may move the user.
	// Hub.Durable or Hub.Lost is called once, perhaps before Report returns.
	Report(b *model.Batch)
	// Rest says that a device has not moved.
	Rest(user presence.UserID, conn model.ConnID, device model.DeviceID)
}

// Live is what sockets need of the users on this node. Its calls wait as those of Reporter do.
type Live interface {
	Reporter
	// TryReport and TryRest never wait: where Report and Rest would, they do nothing and return
	// false. A poller can therefore call them without starting a goroutine.
	TryReport(b *model.Batch) bool
	TryRest(user presence.UserID, conn model.ConnID, device model.DeviceID) bool
	// RestAt shows the user at the fix of b, however old it is. It stores nothing.
	RestAt(b *model.Batch)
	// Hurry cancels the CommitDelay of all reported batches. It never blocks.
	Hurry()

	// Behind reports whether so many new sessions wait for their friends that further ones should wait too.
	Behind() bool
	// Attach adds a connection. The answer comes as Hub.Welcome.
	Attach(user presence.UserID, conn model.ConnID, device model.DeviceID, radius float32)
	Detach(user presence.UserID, conn model.ConnID)
	// CutOff is Detach for a client that is expected to reconnect.
	CutOff(user presence.UserID, conn model.ConnID)

	// AskForFix reports whether a new connection must send the device's last fix, because the node
	// may not know the fix that a bare still refers to. It precedes Attach.
	AskForFix(user presence.UserID, conn model.ConnID, device model.DeviceID) bool
	// MustReconnect reports whether the bare stills of conn are useless, and it was not asked for the fix.
	MustReconnect(user presence.UserID, conn model.ConnID, device model.DeviceID) bool

	// SetRadius changes how far the user sees, in metres, until conn is detached.
	SetRadius(user presence.UserID, conn model.ConnID, radius float32)
	// SetView says whether conn is in the foreground. In the background, its far list ends
	// without a push. In the foreground, it is pushed the full view and the state of each room.
	SetView(user presence.UserID, conn model.ConnID, on bool)
	// WatchSelf has the user's own position pushed to conn, which is attached.
	WatchSelf(user presence.UserID, conn model.ConnID)
	// WatchAbsent has conn, which is attached, sent `absent` events instead of states.
	WatchAbsent(user presence.UserID, conn model.ConnID)
	// WantState has conn sent the state of a room again. It does not block.
	WantState(user presence.UserID, conn model.ConnID, room presence.RoomID)
	// TakeLead makes a device the one whose position counts.
	TakeLead(user presence.UserID, device model.DeviceID)
}
