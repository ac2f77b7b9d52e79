package account

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/fence"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/work/job"
	"github.com/kith-nearby/kith/internal/work/task"
	"github.com/kith-nearby/kith/presence"
)

// Rooms implements ports.Rooms and ports.RoomKeeper. What lasts goes to the store
// first, which knows all limits, so that a refusal changes nothing. Then the actors of
// those whom it concerns hear of it.
type Rooms struct {
	*Accounts // of the same users
	Ask       func(ctx context.Context, to actors.Address, question func(actors.Ask) actors.Message) (any, error)
	Page      func() string // where invites lead, without a slash at the end
	// TellHere is Tell for this node only, which messages that name a connection need.
	// nil = Tell.
	TellHere func(to actors.Address, m actors.Message)
	// Actors are those that an embedding program runs in rooms. nil = there are none.
	Actors interface {
		Kind(name string) (actors.Kind, bool)
		BeforeClose(ctx context.Context, id presence.RoomID, by presence.UserID)
	}
}

// roomOps is what a user may do in a room, by its name in docs/asyncapi.yaml.
var roomOps = map[string]func(*Rooms, context.Context, *caller, *ports.RoomCall) (ports.RoomDone, error){
	"create": (*Rooms).create, "join": (*Rooms).join, "leave": (*Rooms).leave, "position": (*Rooms).position,
	"send": (*Rooms).send, "signal": (*Rooms).signal, "invite": (*Rooms).invite, "pin": (*Rooms).pin,
	"kick": (*Rooms).kick, "close": (*Rooms).close, "revoke": (*Rooms).revoke,
}

// caller is who asks, on which connection.
type caller struct {
	user presence.UserID
	conn model.ConnID
}

// Call implements ports.Rooms.
func (r *Rooms) Call(ctx context.Context, user presence.UserID, conn model.ConnID, c *ports.RoomCall) (ports.RoomDone, error) {
	do := roomOps[c.Op]
	if do == nil {
		return ports.RoomDone{}, fmt.Errorf("unknown room operation %.16q", c.Op)
	}
	done, err := do(r, ctx, &caller{user, conn}, c)
	if errors.Is(err, fence.ErrRepeated) {
		return done, r.chosen(ctx, err)
	}
	return done, roomError(err)
}

// roomErrors maps errors of the store about rooms to those of the gateway.
var roomErrors = []struct{ store, gateway error }{
	{store.ErrNotFound, ports.ErrNotInRoom},
	{store.ErrTaken, ports.ErrRoomTaken},
	{store.ErrNoSeat, ports.ErrNoSeat},
	{store.ErrFull, ports.ErrRoomFull},
	{store.ErrForbidden, ports.ErrForbidden},
	{store.ErrInvite, ports.ErrInvite},
}

func roomError(err error) error {
	for _, e := range roomErrors {
		if errors.Is(err, e.store) {
			return fmt.Errorf("%w: %w", e.gateway, err)
		}
	}
	return GatewayError(err)
}

// begin holds the turn of a user while a change is written and told, in this order. What
// has begun goes on when the client is gone.
func (r *Rooms) begin(ctx context.Context, user presence.UserID) (context.Context, func()) {
	unlock := r.turns.lock(user, user)
	ctx, cancel := writing(ctx)
	return ctx, func() {
		cancel()
		unlock()
	}
}

func (r *Rooms) create(ctx context.Context, by *caller, c *ports.RoomCall) (done ports.RoomDone, err error) {
	if by.user.Guest() {
		return done, store.ErrForbidden
	}
	now := r.millis()
	n := store.NewRoom{ID: c.Room, Name: c.Name, Owner: by.user, Open: c.Open, Capacity: c.Capacity, Until: c.Until, Here: true, Keep: c.Keep}
	if err := r.complete(&n, now); err != nil {
		return done, err
	}
	ctx, end := r.begin(ctx, by.user)
	defer end()
	_, stay, err := r.Store.CreateRoom(ctx, n, now)
	if err == nil {
		_ = r.publish(ctx, &store.Change{Joined: by.user}) // the room exists either way
		r.tellCaller(by.user, &protocol.Join{Stay: stay, Conn: by.conn})
	}
	return ports.RoomDone{Room: n.ID}, err
}

// complete fills in what was not said of a new room.
func (r *Rooms) complete(n *store.NewRoom, now presence.Millis) error {
	if n.Kind != "" && !r.hasKind(n.Kind) {
		return ports.ErrRoomKind
	}
	if n.ID == "" {
		n.ID = presence.RoomID(strings.ToLower(rand.Text()))
	}
	if n.Capacity == 0 {
		n.Capacity = model.DefaultCapacity
	}
	if n.Until == 0 {
		n.Until = now + model.RoomLasts
	}
	return mayLast(n.Until, now)
}

func (r *Rooms) hasKind(name string) (ok bool) {
	if r.Actors != nil {
		_, ok = r.Actors.Kind(name)
	}
	return ok
}

func mayLast(until, now presence.Millis) error {
	switch {
	case until <= now:
		return ports.ErrPast
	case until > now+model.LongestRoom:
		return ports.ErrTooLate
	}
	return nil
}

func (r *Rooms) join(ctx context.Context, by *caller, c *ports.RoomCall) (done ports.RoomDone, err error) {
	var invite *store.Secret
	if c.Invite != "" {
		invite = hashed(c.Invite)
	}
	ctx, end := r.begin(ctx, by.user)
	defer end()
	room, stay, err := r.Store.Join(ctx, c.Room, by.user, invite, r.millis())
	if errors.Is(err, store.ErrForbidden) && invite == nil {
		return done, ports.ErrNoInvite
	}
	if renames := by.user.Guest() && c.Name != "" && c.Name != stay.Name; err == nil && renames {
		stay.Name, err = c.Name, r.Store.RenameGuest(ctx, by.user, c.Name)
	}
	if err == nil {
		r.changed(ctx, &room) // perhaps the user owns it now
		r.tellCaller(by.user, &protocol.Join{Stay: stay, Conn: by.conn})
	}
	return ports.RoomDone{Room: room.ID}, err
}

func (r *Rooms) leave(ctx context.Context, by *caller, c *ports.RoomCall) (done ports.RoomDone, err error) {
	ctx, end := r.begin(ctx, by.user)
	defer end()
	r.quitting.Store(by.user, by.conn) // the change log may reach the actor first
	defer r.quitting.Delete(by.user)
	room, err := r.Store.Leave(ctx, c.Room, by.user, r.millis())
	if err != nil {
		return done, err
	}
	// What the client is told after the answer is not about this room.
	quit := protocol.Quit{Room: room.Key, Why: presence.WhyLeft, Conn: by.conn}
	if _, err := r.Ask(ctx, protocol.User(by.user), func(ask actors.Ask) actors.Message {
		asked := quit
		asked.Ask = ask
		return &asked
	}); err != nil { // perhaps it was never asked
		r.tellCaller(by.user, &quit)
	}
	if !by.user.Guest() { // a guest owns nothing, and is closed at any moment from now on
		r.changed(ctx, &room)
	}
	return done, nil
}

// tellCaller sends m to the actor that has the caller's connection.
func (r *Rooms) tellCaller(user presence.UserID, m actors.Message) {
	if r.TellHere == nil {
		r.Tell(protocol.User(user), m)
		return
	}
	r.TellHere(protocol.User(user), m)
}

// changed tells the room's actor what the room is now. If that fails, the change log does it later.
func (r *Rooms) changed(ctx context.Context, room *model.Room) {
	_ = r.publish(ctx, &store.Change{Room: room})
}

func (r *Rooms) position(ctx context.Context, by *caller, c *ports.RoomCall) (done ports.RoomDone, err error) {
	ctx, end := r.begin(ctx, by.user)
	defer end()
	key, err := r.Store.HideIn(ctx, c.Room, by.user, !c.On, r.millis())
	if err == nil {
		err = r.publish(ctx, &store.Change{Hiding: &store.Hiding{Room: key, User: by.user, Hidden: !c.On}})
	}
	return done, err
}

func (r *Rooms) send(ctx context.Context, by *caller, c *ports.RoomCall) (ports.RoomDone, error) {
	return r.ask(ctx, by, func(ask actors.Ask) actors.Message {
		return &protocol.Say{Ask: ask, User: by.user, Room: c.Room, Text: c.Text, Data: c.Data, Key: c.Key}
	})
}

func (r *Rooms) signal(ctx context.Context, by *caller, c *ports.RoomCall) (ports.RoomDone, error) {
	return r.ask(ctx, by, func(ask actors.Ask) actors.Message {
		return &protocol.Signal{Ask: ask, User: by.user, Room: c.Room, To: c.Peer, Data: c.Data}
	})
}

// ask asks the room through the user's actor, which knows whether the user is in it.
func (r *Rooms) ask(ctx context.Context, by *caller, question func(actors.Ask) actors.Message) (ports.RoomDone, error) {
	ctx, cancel := context.WithTimeout(ctx, protocol.RoomPatience) // the owner may have died
	defer cancel()
	got, err := r.Ask(ctx, protocol.User(by.user), question)
	if err != nil {
		return ports.RoomDone{}, fmt.Errorf("%w: %w", ports.ErrUnavailable, err)
	}
	answer, _ := got.(protocol.RoomAnswer)
	switch answer.Refusal {
	case protocol.NotThere:
		return ports.RoomDone{}, ports.ErrNotInRoom
	case protocol.TooOften:
		return ports.RoomDone{}, ports.ErrTooOften
	case protocol.NotNow:
		return ports.RoomDone{}, ports.ErrUnavailable
	}
	return ports.RoomDone{N: answer.N}, nil
}

func (r *Rooms) invite(ctx context.Context, by *caller, c *ports.RoomCall) (ports.RoomDone, error) {
	return r.InviteTo(ctx, by.user, c.Room, ports.RoomInvite{Role: c.Role, Until: c.Until, Uses: c.Uses})
}

func (r *Rooms) revoke(ctx context.Context, by *caller, c *ports.RoomCall) (done ports.RoomDone, err error) {
	return done, r.Store.RevokeInvites(ctx, c.Room, by.user, r.millis())
}

func (r *Rooms) pin(ctx context.Context, by *caller, c *ports.RoomCall) (done ports.RoomDone, err error) {
	s := model.Spot{Key: c.Key, Name: c.Name}
	if c.At != nil {
		s.At = *c.At
	}
	room, err := r.Store.SetSpot(ctx, c.Room, by.user, s, c.At == nil, r.millis())
	if err == nil {
		r.changed(ctx, &room)
	}
	return done, err
}

func (r *Rooms) kick(ctx context.Context, by *caller, c *ports.RoomCall) (done ports.RoomDone, err error) {
	var invitees []model.Stay
	if r.Committed == nil { // otherwise the change log names them
		if invitees, err = r.Invitees(ctx, by.user, c.Room, c.Peer); err != nil {
			return done, err
		}
	}
	stay, err := r.Store.Kick(ctx, c.Room, by.user, c.Peer, r.millis())
	if err != nil {
		return done, err
	}
	for _, s := range invitees {
		_ = r.publish(ctx, &store.Change{Departure: &store.Departure{Room: s.Room, User: s.User, Visit: s.Visit, Kicked: true}}) // fails only with a change log
	}
	if stay.Visit != 0 {
		defer r.turns.lock(stay.User, stay.User)() // a Join that came before is told before
		err = r.publish(ctx, &store.Change{Departure: &store.Departure{Room: stay.Room, User: stay.User, Visit: stay.Visit, Kicked: true}})
	}
	if err == nil {
		err = r.publish(ctx, &store.Change{Banned: &store.Ban{Room: stay.Room, User: stay.Public}})
	}
	return done, err
}

func (r *Rooms) close(ctx context.Context, by *caller, c *ports.RoomCall) (done ports.RoomDone, err error) {
	return done, r.CloseRoom(ctx, by.user, c.Room)
}

// Guest implements ports.Rooms.
func (r *Rooms) Guest(ctx context.Context, invite, token, name string) (g ports.Guest, err error) {
	ctx, cancel := writing(ctx)
	defer cancel()
	var stay model.Stay
	if token == "" {
		token = ports.GuestToken + rand.Text()
		stay, err = r.Store.GuestComes(ctx, store.NewGuest{
			Invite: *hashed(invite), Token: *hashed(token), Name: name, Public: presence.PublicID(presence.GuestPrefix + strings.ToLower(rand.Text()[:12])),
		}, r.millis())
	} else {
		stay, err = r.Store.GuestReturns(ctx, *hashed(token), r.millis())
		if errors.Is(err, store.ErrNotFound) {
			err = store.ErrInvite
		}
	}
	return ports.Guest{ID: stay.User, User: stay.Public, Room: stay.ID, Token: token}, roomError(err)
}

// Attached implements ports.Rooms.
func (r *Rooms) Attached(ctx context.Context, user presence.UserID, conn model.ConnID) error {
	return r.enter(ctx, user, conn, r.Store.Back)
}

// Resume is like Attached, and also enters the rooms from which the user is absent. If some are
// full, the error names them, and the user enters each when it has a seat.
func (r *Rooms) Resume(ctx context.Context, user presence.UserID, conn model.ConnID) error {
	if err := r.enter(ctx, user, conn, r.Store.Resume); err != nil {
		return err
	}
	return r.enter(ctx, user, conn, func(ctx context.Context, user presence.UserID, now presence.Millis) ([]model.Stay, error) {
		return r.Store.Reseat(ctx, user, 0, now)
	})
}

func (r *Rooms) enter(ctx context.Context, user presence.UserID, conn model.ConnID, stays func(context.Context, presence.UserID, presence.Millis) ([]model.Stay, error)) error {
	ctx, end := r.begin(ctx, user)
	defer end()
	all, err := stays(ctx, user, r.millis())
	var full ports.FullRooms
	for _, stay := range all {
		r.tellCaller(user, &protocol.Join{Stay: stay, Conn: conn, Full: stay.Visit == 0})
		if stay.Visit == 0 {
			full = append(full, stay.ID)
		}
	}
	if err == nil && full != nil {
		return full
	}
	return roomError(err)
}

// Peers returns the other people that a user sees in all rooms. It is called at the user's node.
func (r *Rooms) Peers(ctx context.Context, user presence.UserID) ([]presence.RoomPeer, error) {
	got, err := r.Ask(ctx, protocol.User(user), func(ask actors.Ask) actors.Message { return &protocol.SeePeers{Ask: ask} })
	peers, _ := got.([]presence.RoomPeer)
	return peers, err
}

func hashed(secret string) *store.Secret {
	sum := store.Secret(sha256.Sum256([]byte(secret)))
	return &sum
}

const (
	lookForEnded = 10 * time.Second
	endedAtOnce  = 100
)

// backWithin, in graces, is how long after a start those may come back who were in rooms
// before it: their clients have to notice, and come one after the other.
const backWithin = 2

// Keep does what nobody asks for, until ctx ends: it deletes rooms whose time is over, and
// ends the visits up to before, which began before the node did, of those who have not come
// back.
func (r *Rooms) Keep(ctx context.Context, before uint64, log *slog.Logger) {
	defer task.Start(ctx, func(ctx context.Context) {
		job.Job{
			Name: "visits", Failure: "cannot end the visits from before the start; retrying", Every: lookForEnded, First: backWithin * r.Grace,
		}.Run(ctx, log, func(ctx context.Context) (time.Duration, error) { return job.Never, r.Store.EndVisits(ctx, before) })
	})()
	job.Job{
		Name: "rooms", Failure: "cannot store the end of expired rooms; retrying",
		Every: lookForEnded, Due: job.DueIn(r.Store, job.RoomEnds, r.Now),
	}.Run(ctx, log, job.Periodic(r.endRooms))
}

func (r *Rooms) endRooms(ctx context.Context) error {
	for {
		within, cancel := writing(ctx)
		n, err := r.Store.EndRooms(within, r.millis(), endedAtOnce)
		cancel()
		if n < endedAtOnce || err != nil {
			return err
		}
	}
}
