package holds

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/kith-nearby/kith/internal/account"
	"github.com/kith-nearby/kith/internal/domain/credential"
	"github.com/kith-nearby/kith/internal/fence"
	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/node/links"
	"github.com/kith-nearby/kith/internal/wire"
	"github.com/kith-nearby/kith/presence"
)

// The types of this file are the gateway's ports, with each choice passed to the Table.

// readTimeout bounds the read that tells a narrower share from a wider one.
const readTimeout = time.Second

// shareWithAll is the subject of the share with everyone, and the prefix of that with one friend.
const shareWithAll = "share "

// choice is a call that is under way.
type choice struct {
	table *Table
	outcome
	again func(context.Context) error // repeats the call after it has returned; nil = it is not retried
}

func (t *Table) begin(ctx context.Context, user presence.UserID, subject string) choice {
	stated := fence.ChoiceOf(ctx)
	return choice{table: t, outcome: outcome{User: user, Subject: subject, Key: stated.Key, Made: t.now() - presence.Millis(stated.Age.Milliseconds())}}
}

func (t *Table) observe(user presence.UserID, sos bool, err error) {
	if t.Observe != nil {
		t.Observe(user, sos, err)
	}
}

// end takes the result of the call, and returns the error for the client.
func (c choice) end(ctx context.Context, restricts bool, err error) error {
	if restricts && !errors.Is(err, credential.ErrEnded) {
		c.table.observe(c.User, false, err)
	}
	if err == nil {
		c.table.publish(ctx, c.outcome)
	}
	if err == nil || !restricts || errors.Is(err, credential.ErrEnded) {
		return err
	}
	// A final error, such as for a link that has ended, settles the subject as a success does.
	answer := edge.PortError(err)
	c.Refused = answer.Temporary
	changed := c.table.publish(ctx, c.outcome)
	if held := changed && c.Refused; held && c.again != nil {
		c.table.remember(ctx, c.outcome, c.again)
	}
	if changed && answer.Code == wire.Unavailable {
		return fmt.Errorf("%w: %w", ports.ErrHeld, err)
	}
	return err
}

// copyOf lets a retry outlive the frame that p may point into.
func copyOf[T any](p *T) *T {
	if p == nil {
		return nil
	}
	return new(*p)
}

// Accounts is the port for shares and friends.
type Accounts struct {
	*account.Accounts
	table *Table
}

// Accounts wraps a.
func (t *Table) Accounts(a *account.Accounts) Accounts { return Accounts{a, t} }

// Share implements ports.Accounts.
func (a Accounts) Share(ctx context.Context, user presence.UserID, friend presence.PublicID, mode presence.Mode, until presence.Millis, then *presence.Mode) error {
	c := a.table.begin(ctx, user, shareWithAll+string(friend))
	c.All = friend == "" && mode == presence.Exact
	then = copyOf(then)
	c.again = func(ctx context.Context) error { return a.Accounts.Share(ctx, user, friend, mode, until, then) }
	err := c.again(ctx)
	return c.end(ctx, mode == presence.None || mode == presence.Area && (err == nil || !a.hides(ctx, user, friend)), err)
}

// hides reports whether the stored share is known to be `none`.
func (a Accounts) hides(ctx context.Context, user presence.UserID, friend presence.PublicID) bool {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), readTimeout)
	defer cancel()
	if friend == "" {
		u, err := a.Store.UserByID(ctx, user)
		return err == nil && u.All.At(a.table.now()) == presence.None
	}
	them, err := a.Store.User(ctx, friend)
	if err != nil {
		return false
	}
	f, err := a.Store.Friend(ctx, user, them.ID)
	return err == nil && f.Mine.At(a.table.now()) == presence.None
}

// Friend implements ports.Accounts.
func (a Accounts) Friend(ctx context.Context, user presence.UserID, op ports.FriendOp, other presence.PublicID) error {
	topic := op
	if op == ports.OpUnblock {
		topic = ports.OpBlock
	}
	c := a.table.begin(ctx, user, string(topic)+" "+string(other))
	c.again = func(ctx context.Context) error { return a.Accounts.Friend(ctx, user, op, other) }
	return c.end(ctx, op == ports.OpBlock || op == ports.OpRemove, c.again(ctx))
}

// Rooms is the port for rooms.
type Rooms struct {
	*account.Rooms
	table *Table
}

// Rooms wraps r.
func (t *Table) Rooms(r *account.Rooms) Rooms { return Rooms{r, t} }

// Call implements ports.Rooms.
func (r Rooms) Call(ctx context.Context, user presence.UserID, conn model.ConnID, call *ports.RoomCall) (ports.RoomDone, error) {
	var topic string
	switch call.Op {
	case "join", "leave":
		topic = "stay "
	case "position":
		topic = "position "
	default:
		return r.Rooms.Call(ctx, user, conn, call)
	}
	c := r.table.begin(ctx, user, topic+string(call.Room))
	kept := *call // the caller may reuse it
	c.again = func(ctx context.Context) error {
		_, err := r.Rooms.Call(ctx, user, 0, &kept) // no connection gets an answer, so all must be told
		return err
	}
	done, err := r.Rooms.Call(ctx, user, conn, call)
	return done, c.end(ctx, call.Op == "leave" || call.Op == "position" && !call.On, err)
}

// Strangers is the port for strangers.
type Strangers struct {
	account.Strangers
	table *Table
}

// Strangers wraps s.
func (t *Table) Strangers(s account.Strangers) Strangers { return Strangers{s, t} }

// OptIn implements ports.Strangers.
func (s Strangers) OptIn(ctx context.Context, user presence.UserID, change model.MeetingChange, pools model.Pools) (begin func(), err error) {
	c := s.table.begin(ctx, user, "strangers")
	optOut := model.MeetingChange{Name: copyOf(change.Name), Card: copyOf(change.Card), Pool: copyOf(change.Pool), Linger: copyOf(change.Linger), EndMatches: change.EndMatches}
	c.again = func(ctx context.Context) error {
		begin, err := s.Strangers.OptIn(ctx, user, optOut, pools)
		if err == nil {
			begin()
		}
		return err
	}
	begin, err = s.Strangers.OptIn(ctx, user, change, pools)
	return begin, c.end(ctx, change.Until == 0, err)
}

// CallStranger implements ports.Strangers.
func (s Strangers) CallStranger(ctx context.Context, user presence.UserID, call ports.StrangerCall) error {
	if call.Op == ports.OpRequest {
		return s.Strangers.CallStranger(ctx, user, call)
	}
	c := s.table.begin(ctx, user, "stranger "+call.ID.String()+" "+string(call.Greeter))
	c.again = func(ctx context.Context) error { return s.Strangers.CallStranger(ctx, user, call) }
	return c.end(ctx, true, c.again(ctx))
}

// Links is the port for follow links.
type Links struct {
	links.Service
	table *Table
}

// Links wraps s.
func (t *Table) Links(s links.Service) Links { return Links{s, t} }

// End implements ports.FollowLinks.
func (l Links) End(ctx context.Context, user presence.UserID, id string) error {
	c := l.table.begin(ctx, user, "link "+id)
	c.again = func(ctx context.Context) error { return l.Service.End(ctx, user, id) }
	return c.end(ctx, true, c.again(ctx))
}
