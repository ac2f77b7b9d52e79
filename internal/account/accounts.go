// Package account changes friendships, requests, blocks and shares, gives out session
// numbers, and erases users. It writes each change to the store, and then tells the
// users' actors, directly or through the store's change log.
package account

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/user"
	"github.com/kith-nearby/kith/internal/actor/transit"
	"github.com/kith-nearby/kith/internal/domain/greeting"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// writeTimeout bounds a change of the store. A change goes on when its client
// disconnects, so that the actors hear of everything that is written.
const writeTimeout = 5 * time.Second

// Accounts implements ports.Accounts and ports.Operator. Each change goes to
// the store first, then to the actors of both, so what a view shows is never
// ahead of what is kept.
type Accounts struct {
	Store      store.Database
	Names      *Names // of the same store
	AutoCreate bool   // the first login creates a user
	Tell       func(actors.Address, actors.Message)
	TellRooms  func(actors.Message) // sends to all rooms that this node serves
	Now        func() time.Time
	Grace      time.Duration // how long a user who has hung up may come back
	Mutual     bool          // a user who hides from a friend does not see the friend either
	// NoClientFriends refuses the requests and acceptances of clients.
	NoClientFriends bool
	// Inspect asks a user's actor for its state; closely adds devices and friends. here
	// is false if the user has no actor.
	Inspect func(ctx context.Context, id presence.UserID, closely bool) (s user.Snapshot, here bool, err error)
	// InspectAll returns the states of those users who have an actor, with one call per node,
	// and the nodes that did not answer. nil = Inspect is called for each user.
	InspectAll func(ctx context.Context, ids []presence.UserID) (states map[presence.UserID]user.Snapshot, silent []string, err error)
	// InspectUsers replaces both in Me. With the public ids it can ask only the users' homes.
	InspectUsers func(ctx context.Context, users []store.UserRef, closely bool) (states map[presence.UserID]user.Snapshot, silent []string, err error)
	// Committed is set if the change log is followed and passed to Replay. It then gets the messages
	// for each change in place of Tell and TellRooms, and returns once the log is applied on this node.
	// Without it, a running actor learns of the end of a block or of a restriction in a room only when it reads the user again.
	Committed func(ctx context.Context, c *store.Change, messages []transit.Delivery) error

	requests lately   // friend requests of the last minute
	replayed lately   // the same, of the change log
	quitting sync.Map // presence.UserID → the model.ConnID that is leaving a room now
	turns    turns
	leaving  leaving
}

var storeOps = map[ports.FriendOp]store.Op{
	ports.OpRequest: store.Request,
	ports.OpAccept:  store.Accept,
	ports.OpDecline: store.Decline,
	ports.OpRemove:  store.Remove,
	ports.OpBlock:   store.Block,
	ports.OpUnblock: store.Unblock,
}

// Login implements ports.Accounts.
func (a *Accounts) Login(ctx context.Context, user presence.PublicID) (presence.UserID, ports.Self, error) {
	u, err := a.Store.User(ctx, user)
	if errors.Is(err, store.ErrNotFound) && a.AutoCreate {
		u, _, err = a.ensure(ctx, user)
	}
	return u.ID, a.self(&u), GatewayError(err)
}

// ensure returns a user, and creates the user if there is none. If that id was erased and is
// back, the users who had blocked it are told. Publishing also stops the actor of a user who
// had the same inner id before the database was restored.
func (a *Accounts) ensure(ctx context.Context, user presence.PublicID) (u store.User, created bool, err error) {
	if u, created, err = a.Store.Ensure(ctx, user, a.millis()); !created {
		return u, created, err
	}
	blockers, _ := a.Store.Apart(ctx, u.ID, a.millis()) // there are no friends yet
	ctx, cancel := writing(ctx)
	defer cancel()
	_ = a.publish(ctx, &store.Change{Blockers: blockers}) // the user exists either way
	return u, created, nil
}

func (a *Accounts) self(u *store.User) ports.Self {
	return ports.Self{Share: u.All.From(a.millis()), Card: u.Card, Access: u.Access}
}

// Friend carries out what a user does about another.
func (a *Accounts) Friend(ctx context.Context, user presence.UserID, op ports.FriendOp, other presence.PublicID) error {
	do, ok := storeOps[op]
	if !ok {
		return fmt.Errorf("unknown friend operation %.16q", string(op))
	}
	if err := a.permits(do); err != nil {
		return err
	}
	if greeting.IsID(string(other)) {
		return a.answerGreeting(ctx, user, do, string(other))
	}
	them, err := a.lookUp(ctx, other)
	if err != nil {
		return GatewayError(err)
	}
	err = a.friend(ctx, user, do, them)
	if errors.Is(err, ports.ErrNotFound) && do == store.Block {
		// The other user may be hidden by a block of their own, which they can lift.
		err = a.friend(ctx, user, store.Shun, them)
	}
	if errors.Is(err, ports.ErrNotFound) && (do == store.Remove || do == store.Block || do == store.Unblock) {
		return nil // the answer must not tell whether a user exists
	}
	return err
}

// permits refuses the operations by which a client makes a friendship, if only the backend may.
func (a *Accounts) permits(do store.Op) error {
	if a.NoClientFriends && (do == store.Request || do == store.Accept) {
		return ports.ErrBackendFriends
	}
	return nil
}

// friend carries out an operation and gives the other user notice of it.
func (a *Accounts) friend(ctx context.Context, user presence.UserID, do store.Op, them store.User) error {
	me, err := a.Store.UserByID(ctx, user)
	if err != nil {
		return GatewayError(err)
	}
	return a.change(ctx, do, me, them)
}

// lookUp finds a user by name. For a name that does not exist it returns an id that no
// user has, and no error. The same work follows as for a user who blocks the caller, so
// the time of the answer does not tell the two cases apart (S5).
func (a *Accounts) lookUp(ctx context.Context, name presence.PublicID) (store.User, error) {
	u, err := a.Store.User(ctx, name)
	if errors.Is(err, store.ErrNotFound) {
		return store.User{}, nil
	}
	return u, err
}

// change writes one operation, and tells both users' actors what it changed.
func (a *Accounts) change(ctx context.Context, op store.Op, x, y store.User) error {
	defer a.ordered(x.ID, y.ID)()
	ctx, cancel := writing(ctx)
	defer cancel()
	out, err := a.Store.Do(ctx, op, x.ID, y.ID, a.millis())
	if err != nil {
		return a.chosen(ctx, err)
	}
	return a.publish(ctx, &store.Change{Pair: &store.PairChange{Op: op, A: x.Ref(), B: y.Ref(), Outcome: out}})
}

// Share sets how a user shares with one friend, or with everyone.
func (a *Accounts) Share(ctx context.Context, user presence.UserID, friend presence.PublicID, mode presence.Mode, until presence.Millis, then *presence.Mode) error {
	var them store.User
	if friend != "" {
		var err error
		if them, err = a.lookUp(ctx, friend); err != nil {
			return GatewayError(err)
		}
		if them.ID == 0 {
			them.ID = noUser
		}
	}
	defer a.ordered(user, them.ID)()
	if a.Committed == nil {
		if err := a.tellLift(ctx, user, them.ID, mode); err != nil {
			return GatewayError(err)
		}
	}
	return a.setShare(a.dated(ctx), user, them.ID, mode, until, then)
}

// noUser is an id that no user has, where 0 means everyone.
const noUser = presence.MaxUserID

// setShare sets a share, with everyone for friend 0, and tells the user's actor and
// devices. The caller holds the user's turn.
func (a *Accounts) setShare(ctx context.Context, user, friend presence.UserID, mode presence.Mode, until presence.Millis, then *presence.Mode) error {
	ctx, cancel := writing(ctx)
	defer cancel()
	_ = a.note(ctx, a.millis(), user, mode) // without it friends know of an earlier time, which is no reason not to hide
	if friend == 0 {
		if mode != presence.None {
			_ = a.Store.Unhide(ctx, user, a.millis()) // without it, a cell that starts may list the user before the tick
		}
		u, err := a.Store.SetAll(ctx, user, mode, until, then)
		if err != nil {
			return a.chosen(ctx, err)
		}
		return a.publish(ctx, sharedWithAll(&u))
	}
	f, err := a.Store.SetShare(ctx, user, friend, mode, until, then)
	if errors.Is(err, store.ErrNotFound) {
		return ports.ErrNoFriendship
	}
	if err != nil {
		return a.chosen(ctx, err)
	}
	return a.publish(ctx, sharedWith(user, &f))
}

func sharedWithAll(u *store.User) *store.Change {
	return &store.Change{Share: &store.ShareChange{User: u.ID, Share: u.All, Rev: u.AllRev}}
}

func sharedWith(user presence.UserID, f *model.Friendship) *store.Change {
	return &store.Change{Share: &store.ShareChange{User: user, Friend: store.UserRef{ID: f.Friend, Public: f.Public}, Share: f.Mine, Rev: f.Rev}}
}

// maxRequests is how many open requests a client gets.
const maxRequests = 100

// Requests returns the friend requests that this user has not answered.
func (a *Accounts) Requests(ctx context.Context, user presence.UserID) ([]model.Notice, error) {
	all, err := a.Store.Requests(ctx, user, maxRequests)
	notices := make([]model.Notice, len(all))
	for i, asker := range all {
		notices[i] = model.Notice{Kind: model.Requested, User: asker.User, Stranger: asker.Stranger, Via: asker.Via}
		if asker.Stranger {
			notices[i].Greeting = &asker.Greeting
		}
	}
	return notices, GatewayError(err)
}

// confirm precedes an answer that rests on a read alone, since the call may repeat a write that
// has not reached the standby. read must still find the user id, or nobody if that is 0.
func (a *Accounts) confirm(ctx context.Context, id presence.UserID, read func() (store.User, error)) error {
	db, ok := a.Store.(store.Replicated) // only PostgreSQL has a standby
	if !ok {
		return nil
	}
	if err := db.Sync(ctx); err != nil {
		return GatewayError(err)
	}
	switch u, err := read(); { // a failover may have preceded Sync
	case err != nil && !errors.Is(err, store.ErrNotFound):
		return GatewayError(err)
	case u.ID != id:
		return fmt.Errorf("%w: the user was created or erased meanwhile", ports.ErrUnavailable)
	}
	return nil
}

func (a *Accounts) millis() presence.Millis { return presence.Millis(a.Now().UnixMilli()) }

func writing(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeout(context.WithoutCancel(ctx), writeTimeout)
}
