// Package live passes the requests of clients to their users' actors.
package live

import (
	"context"
	"errors"
	"fmt"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/actors/user"
	"github.com/kith-nearby/kith/internal/actor/hosting"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/node/holds"
	"github.com/kith-nearby/kith/presence"
)

// Users implements ports.Live over the host. A call that brings work first waits while
// the user's shard is overloaded. The host limits that wait; then the call goes on, so
// that nothing is lost.
type Users struct {
	Host   *hosting.Host
	Record func(b *model.Batch)                  // puts b into history, and never waits
	Commit func()                                // cancels the CommitDelay of what was recorded
	Leave  func(user presence.UserID, http bool) // the user has hung up, or reported over HTTP
	Track  func(b *model.Batch)                  // b came over HTTP
	Holds  *holds.Table
}

func (l Users) admit(to actors.Address) { _ = l.Host.Admit(context.Background(), to) }

// Attach adds a connection, and starts the user's actor if there is none.
func (l Users) Attach(user presence.UserID, conn model.ConnID, device model.DeviceID, radius float32) {
	to := protocol.User(user)
	l.admit(to)
	l.Host.Start(to, &protocol.Attach{Conn: conn, Device: device, Radius: radius})
}

// maxQueuedLogins keeps the workers busy, and delays a first view by four reads.
const maxQueuedLogins = 64

// Behind implements ports.Live.
func (l Users) Behind() bool { return l.Host.QueuedLogins() > maxQueuedLogins }

// Detach removes a connection. It never waits, since it lowers the load.
func (l Users) Detach(user presence.UserID, conn model.ConnID) {
	l.Host.Send(protocol.User(user), &protocol.Detach{Conn: conn})
	l.Leave(user, false)
}

// CutOff implements ports.Live.
func (l Users) CutOff(user presence.UserID, conn model.ConnID) {
	l.Host.Send(protocol.User(user), &protocol.Detach{Conn: conn, CutOff: true})
	l.Leave(user, false)
}

// Report tells the user's actor, which it starts if there is none, and then history,
// which acknowledges the fixes. In this order a client that has the acknowledgement and
// asks for its view gets one from an actor that knows of the fixes.
func (l Users) Report(b *model.Batch) {
	l.admit(protocol.User(b.User))
	l.report(b)
}

// TryReport implements ports.Live.
func (l Users) TryReport(b *model.Batch) bool {
	if l.Host.Overloaded(protocol.User(b.User)) {
		return false
	}
	l.report(b)
	return true
}

// TryRest implements ports.Live.
func (l Users) TryRest(user presence.UserID, conn model.ConnID, device model.DeviceID) bool {
	if l.Host.Overloaded(protocol.User(user)) {
		return false
	}
	l.rest(user, conn, device)
	return true
}

func (l Users) rest(id presence.UserID, conn model.ConnID, device model.DeviceID) {
	switch instead, withheld := l.Holds.Still(id, conn, device); {
	case !withheld:
		l.Host.Send(protocol.User(id), &protocol.Rest{Device: device, Conn: conn})
	case instead != nil:
		l.Host.Send(protocol.User(id), user.NewReport(instead))
	}
}

func (l Users) report(b *model.Batch) {
	l.Host.Start(protocol.User(b.User), user.NewReport(l.Holds.Screen(b)))
	l.Record(b)
	if b.Conn >= model.FirstWaiter && !b.More {
		l.Leave(b.User, true)
		l.Track(b)
	}
}

// Hurry implements ports.Live.
func (l Users) Hurry() { l.Commit() }

// Rest says that the user has not moved.
func (l Users) Rest(user presence.UserID, conn model.ConnID, device model.DeviceID) {
	l.admit(protocol.User(user))
	l.rest(user, conn, device)
}

// RestAt implements ports.Live.
func (l Users) RestAt(b *model.Batch) {
	to := protocol.User(b.User)
	l.admit(to)
	l.Host.Send(to, user.NewReport(l.Holds.Screen(b)))
}

// AskForFix implements ports.Live.
func (l Users) AskForFix(user presence.UserID, conn model.ConnID, device model.DeviceID) bool {
	return l.Holds.AskForFix(user, conn, device)
}

// MustReconnect implements ports.Live.
func (l Users) MustReconnect(user presence.UserID, conn model.ConnID, device model.DeviceID) bool {
	return l.Holds.MustReconnect(user, conn, device)
}

// SetRadius implements ports.Live.
func (l Users) SetRadius(user presence.UserID, conn model.ConnID, radius float32) {
	to := protocol.User(user)
	l.admit(to)
	l.Host.Send(to, &protocol.SetRadius{Radius: radius, Conn: conn})
}

// WatchSelf implements ports.Live.
func (l Users) WatchSelf(user presence.UserID, conn model.ConnID) {
	l.Host.Send(protocol.User(user), &protocol.WatchSelf{Conn: conn})
}

// WantState implements ports.Live.
func (l Users) WantState(user presence.UserID, conn model.ConnID, room presence.RoomID) {
	l.Host.Send(protocol.User(user), &protocol.WantState{Conn: conn, Room: room})
}

// WatchAbsent implements ports.Live.
func (l Users) WatchAbsent(user presence.UserID, conn model.ConnID) {
	l.Host.Send(protocol.User(user), &protocol.WatchAbsent{Conn: conn})
}

// TakeLead implements ports.Live.
func (l Users) TakeLead(user presence.UserID, device model.DeviceID) {
	to := protocol.User(user)
	l.admit(to)
	l.Host.Send(to, &protocol.TakeLead{Device: device})
}

// SetView implements ports.Live.
func (l Users) SetView(user presence.UserID, conn model.ConnID, on bool) {
	to := protocol.User(user)
	l.admit(to)
	l.Host.Send(to, &protocol.SetView{Conn: conn, On: on})
}

// Far implements ports.Far over the users' actors.
type Far struct{ Host *hosting.Host }

// Watch implements ports.Far. Like the calls of Users, it waits while the shard is overloaded.
func (f Far) Watch(user presence.UserID, conn model.ConnID, on bool) {
	to := protocol.User(user)
	_ = f.Host.Admit(context.Background(), to)
	f.Host.Send(to, &protocol.WatchFar{Conn: conn, On: on})
}

// Friends implements ports.Far. A user who is offline sees nobody.
func (f Far) Friends(ctx context.Context, user presence.UserID) ([]model.Near, error) {
	answer, err := f.Host.Ask(ctx, protocol.User(user), func(ask actors.Ask) actors.Message { return &protocol.ListFriends{Ask: ask} })
	if err != nil && !errors.Is(err, host.ErrNoActor) && !errors.Is(err, host.ErrStopped) {
		return nil, fmt.Errorf("%w: %w", ports.ErrUnavailable, err)
	}
	friends, _ := answer.([]model.Near)
	return friends, nil
}
