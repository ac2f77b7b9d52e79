package node

import (
	"context"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/actor/transit"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/node/app"
	"github.com/kith-nearby/kith/internal/node/durablestore"
	"github.com/kith-nearby/kith/internal/work/task"
	"github.com/kith-nearby/kith/presence"
)

// Scope says which node of a cluster runs an actor. A single node runs all of them.
//
// When membership changes, a hashed actor or a singleton may get another owner. The old copy
// stops and its state is lost. While nodes disagree on membership, as in a partition, there may
// be two copies or none.
type Scope uint8

// The scopes.
const (
	// Local actors run on the node that starts them.
	Local = Scope(app.Local)
	// Hashed actors run on the node that their id hashes to, among the nodes that have the kind.
	Hashed = Scope(app.Hashed)
	// A Singleton has ID 0 and runs on one of the nodes that have the kind. That node starts it
	// with *actors.Begin, and again after it stops.
	Singleton = Scope(app.Singleton)
	// A Room actor runs in each room that was created with the kind's name, on the node that
	// owns the room, and has saved state and a deadline; see docs/room-actors.md. Its room
	// restarts it, so of its Policy only the restart limit applies.
	Room = Scope(app.Room)
	// A Durable actor has an actors.Name, and its state and deadline in the database, under the
	// name of its kind. A message or its deadline starts it on the node that its key hashes to.
	// The database lets only one copy commit. Of its Policy, only the restart limit applies.
	Durable = Scope(app.Durable)
)

// Kind is a kind of actor that a program adds to its node. Spec needs Kind, Name and New, and
// must have no Placer. A zero Policy restarts an actor after a panic, up to 5 times per minute.
type Kind struct {
	Spec  host.Spec
	Scope Scope
}

// Position is a user's position, as precise as the user shares it with everyone.
type Position struct {
	User      presence.PublicID
	At        geo.Point       // for presence.Area, the centre of a 1 km cell
	TS        presence.Millis // of the fix; for presence.Area, rounded down to five minutes
	Precision presence.Mode   // presence.Exact or presence.Area
}

// Start sends m to an actor of Options.Kinds, and starts the actor if necessary. It does not
// block, and delivery is at most once. An error means that m was not sent: its address or type is
// wrong, or see host.Host.Post.
func (n *Node) Start(to actors.Address, m actors.Message) error { return n.post(to, m, true) }

// Send is like Start, but m is dropped and logged if the actor is not running.
func (n *Node) Send(to actors.Address, m actors.Message) error { return n.post(to, m, false) }

// Request is actors.Request from outside an actor. A Name starts its actor, and waits up to a
// minute for an owner. An answer that is an error is returned as err. After host.ErrStopped,
// host.ErrNoConnection or the end of ctx, the actor may have handled m.
func (n *Node) Request(ctx context.Context, to actors.Target, m actors.Message) (answer any, err error) {
	return n.app.Request(ctx, n.host.Host, to, m)
}

// AskRoom is Request for the actor of a room, which it finds or starts on any node. This node must
// have the room's kind, and Options.Messages the type of m. It waits up to a minute for an owner,
// and fails with actors.ErrNoRoom if there is no such room. After host.ErrStopped,
// host.ErrNoConnection or the end of ctx, the actor may have handled m.
func (n *Node) AskRoom(ctx context.Context, room presence.RoomID, m actors.Message) (answer any, err error) {
	return n.app.Rooms.Ask(ctx, room, m)
}

// RoomSettings is the body of PUT /v1/rooms/{room}. A zero field is absent: a new room gets the
// default, and an existing room keeps its value.
type RoomSettings struct {
	Owner    presence.PublicID // an existing user; required for a new room
	Name     *string
	Open     *bool // anyone who knows the id may join; false by default
	Capacity int
	Until    time.Time
	Keep     bool   // only at creation
	Kind     string // only at creation
}

// PutRoom creates or updates a room, as PUT /v1/rooms/{room} does with an API key. With
// errors.As, an error yields an interface{ GetStatus() int } that has the status of that request.
func (n *Node) PutRoom(ctx context.Context, room presence.RoomID, s RoomSettings) (created bool, err error) {
	return app.PutRoom(ctx, n.rooms, room, app.RoomSettings(s))
}

func (n *Node) post(to actors.Address, m actors.Message, start bool) error {
	if err := n.app.Check(to, m); err != nil {
		return err
	}
	return n.host.Post(transit.Delivery{To: to, Message: m, Start: start})
}

// checkApp is the first part, so that wrong options fail before anything else opens.
func (n *Node) checkApp(context.Context) (_ closer, err error) {
	var kinds []app.Kind
	for _, k := range n.opt.Kinds {
		kinds = append(kinds, app.Kind{Spec: k.Spec, Scope: app.Scope(k.Scope)})
	}
	if n.opt.OnPosition != nil {
		n.hook = app.NewHook(func(ctx context.Context, p *model.FeedPosition) {
			n.opt.OnPosition(ctx, n, Position{User: presence.PublicID(p.Name), At: p.At, TS: p.TS, Precision: p.Precision})
		}, n.metrics, n.log)
	}
	n.app, err = app.New(kinds, n.opt.Messages)
	n.app.Fence(n.fence.Lapse)
	n.app.LogTo(n.log)
	return nothing, err
}

func (n *Node) openDurable(context.Context) (closer, error) {
	n.durable = durablestore.New(n.store, n.now, n.log, n.metrics)
	return stopping(task.Start(context.Background(), n.durable.Run)), nil
}

func (n *Node) openApp(context.Context) (closer, error) {
	place := func(ctx context.Context) { n.app.Run(ctx, n.host.Host) }
	wake := func(ctx context.Context) { n.app.WakeDurable(ctx, n.host.Host, n.durable) }
	return stopping(task.Start(context.Background(), place, wake, n.app.Rooms.Run, n.app.Rooms.RunEnded, n.app.Rooms.Survey)), nil
}

func (n *Node) openHook(context.Context) (closer, error) {
	if n.hook == nil {
		return nothing, nil
	}
	return n.hook.Start(), nil
}
