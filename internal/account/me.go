package account

import (
	"context"
	"sync"

	"github.com/kith-nearby/kith/actors/user"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/domain/visibility"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/work/spread"
	"github.com/kith-nearby/kith/presence"
)

// turns keeps the messages about one user in the order of the writes, so that all devices
// end with the same state. Its locks are shared by many users.
type turns [64]sync.Mutex

// lock makes other changes of both users wait until unlock.
func (o *turns) lock(x, y presence.UserID) (unlock func()) {
	first, second := &o[min(x%64, y%64)], &o[max(x%64, y%64)]
	first.Lock()
	if first == second {
		return first.Unlock
	}
	second.Lock()
	return func() {
		second.Unlock()
		first.Unlock()
	}
}

// Attached implements ports.SocketAccounts. It reads until nothing differs, because a change may be
// announced between a reading and its message.
func (a *Accounts) Attached(ctx context.Context, user presence.UserID, told ports.Self) error {
	defer a.ordered(user, user)()
	for {
		u, err := a.Store.UserByID(ctx, user)
		self := a.self(&u)
		if err != nil || self == told {
			return GatewayError(err)
		}
		a.Tell(protocol.User(user), meChanged(&model.Me{Share: &self.Share, Card: model.CardChange{Name: &self.Card.Name, Color: &self.Card.Color}}))
		told = self
	}
}

// Arrive implements ports.SocketAccounts.
func (a *Accounts) Arrive(ctx context.Context, user presence.UserID) (self ports.Self, asked, inRooms bool, err error) {
	defer a.ordered(user, user)()
	r, err := a.Store.Arrival(ctx, user)
	return a.self(&r.User), r.Asked || r.SOS, r.InRooms, GatewayError(err)
}

// friendPage is how many friends Me returns at a time.
const friendPage = 200

// actorsAsked is how many friends' actors one Me asks at a time.
const actorsAsked = 64

// Me implements ports.Accounts. Its cursor is the public id of the last friend.
func (a *Accounts) Me(ctx context.Context, user presence.UserID, cursor string) (me ports.Me, err error) {
	if _, err := presence.ParseExistingID(cursor); cursor != "" && err != nil {
		return me, ports.ErrBadCursor
	}
	people, err := a.Store.People(ctx, user, presence.PublicID(cursor), friendPage+1)
	if err != nil {
		return me, GatewayError(err)
	}
	now := a.millis()
	me.Self, me.Requests, me.Asked, me.Blocked = a.self(&people.User), people.Requests, people.Asked, people.Blocked
	if len(people.Friends) > friendPage {
		people.Friends = people.Friends[:friendPage]
		me.Next = string(people.Friends[friendPage-1].Public)
	}
	friends := make([]store.UserRef, len(people.Friends))
	for i := range friends {
		// A friend who hides is looked for like one who is offline, or Partial would differ.
		friends[i].ID = noUser
		if f := &people.Friends[i]; a.visible(&people.User, f, now) {
			friends[i] = store.UserRef{ID: f.Friend, Public: f.Public}
		}
	}
	self, err := a.inspectSelf(ctx, people.User.Ref())
	if err != nil {
		return me, err
	}
	for _, d := range self.Devices {
		me.Devices = append(me.Devices, ports.DeviceLook(d))
	}
	states, silent, err := a.inspectFriends(ctx, friends)
	if err != nil {
		return me, err
	}
	me.Friends, me.Partial = make([]ports.MyFriend, len(friends)), silent
	for i := range friends {
		me.Friends[i] = a.myFriend(&people.User, &people.Friends[i], states, now)
	}
	a.linger(me.Friends, self.Near, now)
	for i := range me.Friends { // of everybody, or who hides and had shared their area could be told from others
		me.Friends[i].LastSeen = presence.Area.TimeFor(me.Friends[i].LastSeen)
	}
	return me, nil
}

func (a *Accounts) inspectSelf(ctx context.Context, u store.UserRef) (user.Snapshot, error) {
	if a.InspectUsers == nil {
		s, _, err := a.Inspect(ctx, u.ID, true)
		return s, err
	}
	states, _, err := a.InspectUsers(ctx, []store.UserRef{u}, true)
	return states[u.ID], err
}

func (a *Accounts) inspectFriends(ctx context.Context, friends []store.UserRef) (states map[presence.UserID]user.Snapshot, silent []string, err error) {
	if a.InspectUsers != nil {
		return a.InspectUsers(ctx, friends, false)
	}
	ids := make([]presence.UserID, len(friends))
	for i, f := range friends {
		ids[i] = f.ID
	}
	return a.inspectAll(ctx, ids)
}

func (a *Accounts) inspectAll(ctx context.Context, ids []presence.UserID) (states map[presence.UserID]user.Snapshot, silent []string, err error) {
	if a.InspectAll != nil {
		return a.InspectAll(ctx, ids)
	}
	states = map[presence.UserID]user.Snapshot{}
	var mu sync.Mutex
	return states, nil, spread.Do(len(ids), actorsAsked, func(i int) error {
		s, here, err := a.Inspect(ctx, ids[i], false)
		if here {
			mu.Lock()
			defer mu.Unlock()
			states[ids[i]] = s
		}
		return err
	})
}

// linger has friends who do not share any more go offline as who has hung up does, and
// not before they leave the view.
func (a *Accounts) linger(friends []ports.MyFriend, near []model.Near, now presence.Millis) {
	states := make(map[presence.PublicID]presence.State, len(near))
	for i := range near {
		states[near[i].Position.User] = near[i].Position.State
	}
	for i := range friends {
		f := &friends[i]
		if f.State != presence.Offline {
			continue
		}
		if state, ok := states[f.User]; ok {
			f.State = state
		} else if f.LastSeen != 0 && now-f.LastSeen < presence.Millis(a.Grace.Milliseconds()) {
			f.State = presence.Live
		}
	}
}

// viewOf is how me may see friend f.
func (a *Accounts) viewOf(me *store.User, f *store.Person) visibility.Pair {
	return visibility.Pair{User: visibility.Shares{All: f.All, One: f.Theirs}, Viewer: visibility.Shares{All: me.All, One: f.Mine}, Mutual: a.Mutual}
}

// hidesFrom reports whether me has given up seeing f by not sharing with f.
func (a *Accounts) hidesFrom(me *store.User, f *store.Person, now presence.Millis) bool {
	view := a.viewOf(me, f)
	view.User = visibility.Shares{} // whether or not f hides too
	return view.Why(now, now) == visibility.ViewerHidden
}

// visible reports whether me may know that f is online.
func (a *Accounts) visible(me *store.User, f *store.Person, now presence.Millis) bool {
	// A time of none is over when endShares has come to it: since then counts what is later.
	return a.viewOf(me, f).ModeOf(visibility.Earliest, now) != presence.None
}

// myFriend is what me may know of friend f. states has visible friends only.
func (a *Accounts) myFriend(me *store.User, f *store.Person, states map[presence.UserID]user.Snapshot, now presence.Millis) (out ports.MyFriend) {
	out = ports.MyFriend{User: f.Public, Card: f.Card, State: presence.Offline, Share: f.Mine.From(now), Match: f.Match}
	if !a.hidesFrom(me, f, now) {
		out.LastSeen = f.Seen
	}
	s, here := states[f.Friend]
	if a.viewOf(me, f).Mode(now) == presence.Area {
		s.State, s.Heard = s.Area.State, s.Area.Heard
	}
	switch {
	case !here:
	case s.Heard > f.Since:
		out.State, out.LastSeen = s.State, s.Heard
	case s.State != presence.Stale: // they have just begun to share, so this is when they are seen
		out.State, out.LastSeen = s.State, now
	}
	return out
}
