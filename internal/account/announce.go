package account

import (
	"cmp"
	"context"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/actor/transit"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// publish makes a change that this node has committed take effect.
func (a *Accounts) publish(ctx context.Context, c *store.Change) error {
	return a.deliver(ctx, c, a.messages(c, &a.requests))
}

func (a *Accounts) deliver(ctx context.Context, c *store.Change, messages []transit.Delivery) error {
	if a.Committed != nil {
		return GatewayError(a.Committed(ctx, c, messages))
	}
	for _, d := range messages {
		if d.To == protocol.AllRooms {
			a.TellRooms(d.Message)
		} else {
			a.Tell(d.To, d.Message)
		}
	}
	return nil
}

// Replay returns the messages for a change that was read from the change log. Call it once
// per change, in order.
func (a *Accounts) Replay(c *store.Change) []transit.Delivery { return a.messages(c, &a.replayed) }

// ordered keeps the messages about two users in the order of the writes, until unlock. The
// change log does that by itself.
func (a *Accounts) ordered(x, y presence.UserID) (unlock func()) {
	if a.Committed != nil {
		return func() {}
	}
	return a.turns.lock(x, y)
}

// messages returns what actors are told of c. requests throttles the notices of friend requests.
func (a *Accounts) messages(c *store.Change, requests *lately) (all announcement) {
	switch {
	case c.Pair != nil:
		all.pair(c.Pair)
		all.notice(c.Pair, requests, a.Now())
	case c.Share != nil:
		all.share(c.Share)
	case c.Card != nil:
		all.card(c.Card)
	case c.Erasure != nil:
		all.erasure(c.Erasure)
	case c.Lockout != nil: // an actor that is changing homes must read the user again
		all.user(c.Lockout.User, &protocol.Resync{})
	case c.SignedIn != 0:
		all.user(c.SignedIn, meChanged(&model.Me{SignedIn: true}))
	case c.Introduced != 0:
		all.user(c.Introduced, meChanged(&model.Me{Introduced: true}))
	case c.Greeted != nil:
		all.user(c.Greeted.User, meChanged(&model.Me{Greetings: []string{c.Greeted.ID}}))
	case c.MatchEnded != nil && c.MatchEnded.Resumed: // it makes an open map read the last known position
		all.user(c.MatchEnded.Friend, &protocol.Withdrawn{User: c.MatchEnded.User})
	case c.MatchEnded != nil: // the friend's actor needs the revision with which the friendship has begun anew
		all.user(c.MatchEnded.Friend, &protocol.Withdrawn{User: c.MatchEnded.User})
		all.user(c.MatchEnded.Friend, &protocol.Resync{})
		all.user(c.MatchEnded.User, &protocol.Withdrawn{User: c.MatchEnded.User, Viewer: c.MatchEnded.Friend})
	case c.Imported != nil:
		all.imported(c.Imported)
	case c.Blockers != nil:
		for _, blocker := range c.Blockers {
			all.user(blocker, &protocol.Estranged{})
		}
	case c.StrangersOff != 0: // SeeStrangers could overtake a later one that turns them on
		all.user(c.StrangersOff, &protocol.Resync{})
	case c.Room != nil:
		all.room(c.Room.Key, &protocol.RoomChanged{Room: c.Room})
	case c.RoomClosed != 0:
		all.room(c.RoomClosed, &protocol.CloseRoom{})
	case c.Enrolled != 0:
		all.user(c.Enrolled, &protocol.StaysChanged{})
	case c.Linked != nil:
		all.user(c.Linked.User, &protocol.Join{Stay: *c.Linked})
	case c.Departure != nil:
		conn, _ := a.quitting.Load(c.Departure.User)
		asker, _ := conn.(model.ConnID)
		all.departure(c.Departure, asker)
	case c.Banned != nil:
		all.room(c.Banned.Room, &protocol.Forget{User: c.Banned.User, Kicked: true})
	case c.Hiding != nil:
		all.user(c.Hiding.User, &protocol.HideIn{Room: c.Hiding.Room, Hidden: c.Hiding.Hidden})
	case c.Lifted != nil:
		all.user(c.Lifted.User, &protocol.Lifted{Lift: c.Lifted.Lift})
	case c.Withdrawal != nil:
		withdrawn := &protocol.Withdrawn{User: c.Withdrawal.User, Rev: c.Withdrawal.Rev}
		all.user(withdrawn.User, withdrawn)
		for _, room := range c.Withdrawal.Rooms {
			all.room(room, withdrawn)
		}
	case c.Watchlist != 0:
		all.user(c.Watchlist, &protocol.WatchlistChanged{})
	case c.Offers != 0:
		all.user(c.Offers, &protocol.Noticed{Notice: model.Notice{Kind: model.Offered}})
	case c.Alerted != nil:
		noticed := &protocol.Noticed{Notice: model.Notice{Kind: model.Alerted, User: c.Alerted.Alert.User, Alert: &c.Alerted.Alert}}
		for _, viewer := range c.Alerted.To {
			all.user(viewer, noticed)
		}
	}
	return all
}

// announcement collects the messages for one change.
type announcement []transit.Delivery

func (all *announcement) user(id presence.UserID, m actors.Message) {
	*all = append(*all, transit.Delivery{To: protocol.User(id), Message: m})
}

func (all *announcement) room(key model.RoomKey, m actors.Message) {
	*all = append(*all, transit.Delivery{To: protocol.Room(key), Message: m})
}

// meChanged tells all devices of a user what changed in the user's own settings and lists.
func meChanged(me *model.Me) actors.Message {
	return &protocol.Noticed{Notice: model.Notice{Kind: model.Changed, Me: me}}
}

// relation tells a user's devices that another user moved from the list was to that of a row,
// such as from requests to friends. A greetingID replaces that user's id in the list of requests.
func (all *announcement) relation(user presence.UserID, was model.Relation, is model.Row, greetingID presence.PublicID) {
	idIn := func(list model.Relation) presence.PublicID {
		if list == model.Asking && greetingID != "" {
			return greetingID
		}
		return is.User
	}
	me := &model.Me{}
	if was != model.Unrelated {
		me.Rows = append(me.Rows, model.Row{User: idIn(was), List: was, Removed: true})
	}
	switch is.List {
	case model.Unrelated:
	case model.Friends:
		me.Rows = append(me.Rows, model.Row{User: is.User, List: is.List, Share: is.Share, Match: is.Match})
	default:
		me.Rows = append(me.Rows, model.Row{User: idIn(is.List), List: is.List, Greeting: is.Greeting, Via: is.Via})
	}
	if len(me.Rows) > 0 {
		all.user(user, meChanged(me))
	}
}

func (all *announcement) pair(c *store.PairChange) {
	out, x, y := &c.Outcome, c.A, c.B
	all.relation(x.ID, out.Was, model.Row{User: y.Public, List: out.Is, Share: out.A.Mine, Match: out.Match, Greeting: c.Greeter, Via: c.Via}, c.GreetingIDs.OfB)
	all.relation(y.ID, out.BackWas, model.Row{User: x.Public, List: out.BackIs, Share: out.B.Mine, Match: out.Match, Greeting: c.Greeting, Via: c.Via}, c.GreetingIDs.OfA)
	block := c.Op == store.Block || c.Op == store.Shun
	if block || c.Op == store.Unblock {
		all.user(y.ID, &protocol.Estranged{})
		all.user(x.ID, &protocol.Estranged{Mine: true})
	}
	if !out.Became && !out.Ended {
		return
	}
	// To the blocked, a block looks as if the blocker had gone offline for good.
	seen := model.Unfriended
	if block {
		seen = model.Left
	}
	all.user(y.ID, &protocol.FriendChanged{Friendship: out.B, Friends: out.Became, Reason: seen})
	all.user(x.ID, &protocol.FriendChanged{Friendship: out.A, Friends: out.Became, Reason: model.Unfriended})
}

// notice tells B of an operation by A. Blocks and the operator's changes give no notice, and
// repeated requests give one a minute until there is an answer.
func (all *announcement) notice(c *store.PairChange, requests *lately, now time.Time) {
	if c.Op != store.Request && c.Op != store.Greet {
		requests.forget(c.B.ID, c.A.ID) // B's request is answered: a new one is told at once
	}
	n := model.Notice{User: c.A.Public}
	switch out := &c.Outcome; {
	case out.Requested && requests.first(c.A.ID, c.B.ID, now):
		n.User = cmp.Or(c.GreetingIDs.OfA, c.A.Public)
		n.Kind, n.Stranger, n.Greeting, n.Via = model.Requested, c.Op == store.Greet, c.Greeting, c.Via
	case out.Became && c.Op != store.Befriend:
		n.Kind = model.Accepted
	case out.Ended && c.Op == store.Remove:
		n.Kind = model.Removed
	default:
		return
	}
	all.user(c.B.ID, &protocol.Noticed{Notice: n})
}

func (all *announcement) share(c *store.ShareChange) {
	me := &model.Me{Share: &c.Share}
	if c.Friend.ID != 0 {
		me = &model.Me{Rows: []model.Row{{User: c.Friend.Public, List: model.Friends, Share: c.Share}}}
	}
	all.user(c.User, &protocol.ShareChanged{Friend: c.Friend.ID, Share: c.Share, Rev: c.Rev})
	all.user(c.User, meChanged(me))
}

func (all *announcement) card(c *store.CardChange) {
	u := &c.Shown.User
	all.user(u.ID, meChanged(&model.Me{Card: c.Change}))
	renamed := &protocol.Noticed{Notice: model.Notice{Kind: model.Renamed, User: u.Public}}
	for _, viewer := range c.Shown.Viewers {
		all.user(viewer, renamed)
	}
	for _, stay := range c.Shown.Stays {
		all.user(u.ID, &protocol.Join{Stay: stay})
	}
}

func (all *announcement) erasure(c *store.Erasure) {
	u, e := c.User, &c.Erased
	all.user(u.ID, &protocol.Erased{})
	ended := &protocol.FriendChanged{
		Friendship: model.Friendship{Friend: u.ID, Public: u.Public, Mine: model.Share{Mode: presence.None}, Rev: e.Rev},
		Reason:     model.Left,
	}
	for _, friend := range e.Friends {
		all.user(friend, ended)
		all.relation(friend, model.Friends, model.Row{User: u.Public}, "")
	}
	*all = append(*all, transit.Delivery{To: protocol.AllRooms, Message: &protocol.Forget{User: u.Public}})
	for i := range e.Rooms {
		if room := &e.Rooms[i]; room.Owner == 0 {
			all.room(room.Key, &protocol.CloseRoom{})
		} else {
			all.room(room.Key, &protocol.RoomChanged{Room: room})
		}
	}
	for _, other := range e.Others {
		all.relation(other.User, other.List, model.Row{User: u.Public}, other.GreetingID)
	}
}

// imported makes each user read the friendships once, however many are new.
func (all *announcement) imported(pairs []store.ImportedPair) {
	changed := map[presence.UserID]*model.Me{}
	for _, pair := range pairs {
		for i, u := range pair {
			me := changed[u.ID]
			if me == nil {
				me = &model.Me{}
				changed[u.ID] = me
				all.user(u.ID, meChanged(me))
				all.user(u.ID, &protocol.Resync{})
			}
			me.Rows = append(me.Rows, model.Row{User: pair[1-i].Public, List: model.Friends})
		}
	}
}

// departure takes a user out of a room. asker is the connection that asked to leave, or 0.
func (all *announcement) departure(c *store.Departure, asker model.ConnID) {
	if !c.Kicked {
		all.user(c.User, &protocol.Quit{Room: c.Room, Why: presence.WhyLeft, Visit: c.Visit, Conn: asker})
		all.room(c.Room, &protocol.Withdrawn{User: c.User}) // an offline user has no actor to say so
		return
	}
	all.user(c.User, &protocol.Quit{Room: c.Room, Why: presence.WhyKicked, Visit: c.Visit})
	// The room must stop showing positions even if the user's node is unreachable.
	all.room(c.Room, &protocol.Part{Room: c.Room, User: c.User, Why: presence.WhyKicked, Visit: c.Visit})
}
