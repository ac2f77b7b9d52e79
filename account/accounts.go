// Package account changes friendships, requests, blocks and shares, gives out session
// numbers, and erases users. It writes each change to the store, and then tells the
// users' actors.
package account

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/user"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/store"
)

// writeTimeout bounds a change of the store. A change goes on when its client
// disconnects, so that the actors hear of everything that is written.
const writeTimeout = 5 * time.Second

// Accounts implements ports.Accounts and ports.Operator. Each change goes to
// the store first, then to the actors of both, so what a view shows is never
// ahead of what is kept.
type Accounts struct {
	Store      store.Store
	Names      *Names // of the same store
	AutoCreate bool   // the first login creates a user
	Tell       func(actors.Address, actors.Message)
	TellRooms  func(actors.Message) // sends to all rooms that this node serves
	Now        func() time.Time
	Grace      time.Duration // how long a user who has hung up may come back
	Mutual     bool          // a user who hides from a friend does not see the friend either
	// Inspect asks a user's actor for its state; closely adds devices and friends. here
	// is false if the user has no actor.
	Inspect func(ctx context.Context, id presence.UserID, closely bool) (s user.Snapshot, here bool, err error)
	// InspectAll returns the states of those users who have an actor, with one call per node,
	// and the nodes that did not answer. nil = Inspect is called for each user.
	InspectAll func(ctx context.Context, ids []presence.UserID) (states map[presence.UserID]user.Snapshot, silent []string, err error)

	requests lately // friend requests of the last minute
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
// back, the users who had blocked it are told.
func (a *Accounts) ensure(ctx context.Context, user presence.PublicID) (u store.User, created bool, err error) {
	if u, created, err = a.Store.Ensure(ctx, user, a.millis()); !created {
		return u, created, err
	}
	if blockers, err := a.Store.Apart(ctx, u.ID, a.millis()); err == nil { // there are no friends yet
		for _, other := range blockers {
			a.Tell(actors.User(other), &actors.Estranged{})
		}
	}
	return u, created, nil
}

func (a *Accounts) self(u *store.User) ports.Self {
	return ports.Self{Share: u.All.From(a.millis()), Card: u.Card}
}

// Friend carries out what a user does about another.
func (a *Accounts) Friend(ctx context.Context, user presence.UserID, op ports.FriendOp, other presence.PublicID) error {
	do, ok := storeOps[op]
	if !ok {
		return fmt.Errorf("friend operation %.16q is not known", string(op))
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

// friend carries out an operation and gives the other user notice of it.
func (a *Accounts) friend(ctx context.Context, user presence.UserID, do store.Op, them store.User) error {
	me, err := a.Store.UserByID(ctx, user)
	if err != nil {
		return GatewayError(err)
	}
	out, err := a.change(ctx, do, me, them)
	if err != nil {
		return err
	}
	if do != store.Request && do != store.Greet {
		a.requests.forget(them.ID, user) // their request is answered: a new one is told at once
	}
	if n, ok := noticeFor(do, out); ok && a.audible(n, user, them.ID) {
		a.Tell(actors.User(them.ID), &actors.Noticed{Notice: presence.Notice{Kind: n, User: me.Public, Stranger: do == store.Greet && n == presence.Requested}})
	}
	return nil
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

// audible reports whether the other user gets a notice. Repeated requests of one user to
// another give one notice a minute, until there is an answer. The request itself is
// stored each time.
func (a *Accounts) audible(n presence.NoticeKind, asker, asked presence.UserID) bool {
	return n != presence.Requested || a.requests.first(asker, asked, a.Now())
}

// noticeFor returns the notice that the other user gets of an operation. A block gives
// none.
func noticeFor(op store.Op, out store.Outcome) (presence.NoticeKind, bool) {
	switch {
	case out.Requested:
		return presence.Requested, true
	case op != store.Befriend && out.Became:
		return presence.Accepted, true
	case op == store.Remove && out.Ended:
		return presence.Removed, true
	}
	return 0, false
}

// change writes one operation, and tells both users' actors what it changed.
func (a *Accounts) change(ctx context.Context, op store.Op, x, y store.User) (store.Outcome, error) {
	defer a.turns.lock(x.ID, y.ID)()
	ctx, cancel := writing(ctx)
	defer cancel()
	out, err := a.Store.Do(ctx, op, x.ID, y.ID, a.millis())
	if err != nil {
		a.doubt(err, x.ID, y.ID)
		return store.Outcome{}, GatewayError(err)
	}
	a.tellRelation(x.ID, y.Public, out.Was, out.Is, out.A.Mine)
	a.tellRelation(y.ID, x.Public, out.BackWas, out.BackIs, out.B.Mine)
	if op == store.Block || op == store.Shun || op == store.Unblock {
		a.Tell(actors.User(y.ID), &actors.Estranged{})
		a.Tell(actors.User(x.ID), &actors.Estranged{Mine: true})
	}
	if !out.Became && !out.Ended {
		return out, nil
	}
	// To the blocked, a block looks as if the blocker had gone offline for good.
	seen := presence.Unfriended
	if op == store.Block || op == store.Shun {
		seen = presence.Left
	}
	a.Tell(actors.User(y.ID), &actors.FriendChanged{Friendship: out.B, Friends: out.Became, Reason: seen})
	a.Tell(actors.User(x.ID), &actors.FriendChanged{Friendship: out.A, Friends: out.Became, Reason: presence.Unfriended})
	return out, nil
}

// doubt makes actors read the store again after a write that failed and may have been
// carried out all the same.
func (a *Accounts) doubt(err error, users ...presence.UserID) {
	if refusal(err) {
		return
	}
	for _, id := range users {
		a.Tell(actors.User(id), &actors.Resync{})
	}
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
	defer a.turns.lock(user, them.ID)()
	return a.setShare(ctx, user, them.ID, a.millis(), mode, until, then)
}

// noUser is an id that no user has, where 0 means everyone.
const noUser = presence.MaxUserID

// setShare sets a share, with everyone for friend 0, and tells the user's actor and
// devices. Friends may know of reports up to seen if they see no more. The caller
// holds the user's turn.
func (a *Accounts) setShare(ctx context.Context, user, friend presence.UserID, seen presence.Millis, mode presence.Mode, until presence.Millis, then *presence.Mode) error {
	ctx, cancel := writing(ctx)
	defer cancel()
	_ = a.note(ctx, seen, user) // without it friends know of an earlier time, which is no reason not to hide
	changed, me := &actors.ShareChanged{Friend: friend}, &presence.Me{}
	if friend == 0 {
		u, err := a.Store.SetAll(ctx, user, mode, until, then)
		if err != nil {
			a.doubt(err, user)
			return GatewayError(err)
		}
		changed.Share, changed.Rev = u.All, u.AllRev
		me.Share = &changed.Share
	} else {
		f, err := a.Store.SetShare(ctx, user, friend, mode, until, then)
		if err != nil {
			a.doubt(err, user)
			return GatewayError(err)
		}
		changed.Share, changed.Rev = f.Mine, f.Rev
		me.Rows = []presence.Row{{User: f.Public, List: presence.Friends, Share: f.Mine}}
	}
	a.Tell(actors.User(user), changed)
	a.tellMe(user, me)
	return nil
}

// maxRequests is how many open requests a client gets.
const maxRequests = 100

// Requests returns the friend requests that this user has not answered.
func (a *Accounts) Requests(ctx context.Context, user presence.UserID) ([]presence.Notice, error) {
	all, err := a.Store.Requests(ctx, user, maxRequests)
	notices := make([]presence.Notice, len(all))
	for i, asker := range all {
		notices[i] = presence.Notice{Kind: presence.Requested, User: asker.User, Stranger: asker.Stranger}
	}
	return notices, GatewayError(err)
}

func (a *Accounts) millis() presence.Millis { return presence.Millis(a.Now().UnixMilli()) }

func writing(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeout(context.WithoutCancel(ctx), writeTimeout)
}
