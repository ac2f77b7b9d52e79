// Package changes applies account changes to a node's actors and sockets; see docs/design/store.md#the-change-log.
package changes

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/kith-nearby/kith/internal/account"
	"github.com/kith-nearby/kith/internal/actor/hosting"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/actor/transit"
	"github.com/kith-nearby/kith/internal/changelog"
	"github.com/kith-nearby/kith/internal/gateway/socket"
	"github.com/kith-nearby/kith/internal/node/alerts"
	"github.com/kith-nearby/kith/internal/node/lastknown"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// Applier applies the change log to one node.
type Applier struct {
	Log      *changelog.Follower
	Store    store.Administration
	Host     *hosting.Host
	Hub      *socket.Hub
	Accounts *account.Accounts
	Keys     *account.Keys
	Alerts   *alerts.Recorder
	Last     *lastknown.Positions
	Stopped  func([]presence.UserID) // told which actors were stopped
	Queued   func()                  // told that a change may have queued webhook events
	Now      func() time.Time
	Others   Others

	logins remembered
}

// Others is what a change means for the other nodes: Alone or Cluster.
type Others interface {
	applying(*Applier, *store.Change)
	committed(context.Context, *Applier, *store.Change, []transit.Delivery)
	deliver(*hosting.Host, []transit.Delivery)
	distrust()
	restricted(presence.UserID)
	resync(*hosting.Host)
}

// Alone is a single node, whose users resync over Pace.
type Alone struct{ Pace time.Duration }

func (Alone) committed(context.Context, *Applier, *store.Change, []transit.Delivery) {}
func (Alone) distrust()                                                              {}
func (Alone) restricted(presence.UserID)                                             {}
func (a Alone) resync(h *hosting.Host)                                               { h.Resync(a.Pace) }

// applying queues what a change means for an SOS before the sender's actor hears of it. The log can
// overtake Committed, and the frames that friends get would then depend on the order of goroutines.
func (Alone) applying(a *Applier, c *store.Change) {
	if changesAudience := c.Share != nil || c.Pair != nil; changesAudience {
		a.Alerts.Changed(c)
	}
}

func (Alone) deliver(h *hosting.Host, messages []transit.Delivery) {
	for _, d := range messages {
		h.Send(d.To, d.Message)
	}
}

// Follow applies the log until cancel is called.
func (a *Applier) Follow() (cancel func()) {
	return a.Log.Subscribe(changelog.Subscriber{Apply: a.applyChange, Missed: a.missedChanges})
}

func (a *Applier) applyChange(c *store.Change) {
	if c.Revoked != nil {
		a.Keys.Revoked(*c.Revoked)
	}
	if c.Lockout != nil {
		a.lockOut(*c.Lockout)
	}
	if c.Share != nil && c.Share.Share.Mode != presence.Exact {
		a.Others.restricted(c.Share.User)
	}
	a.Others.applying(a, c)
	a.Last.Changed(c)
	if p := c.Pair; c.Erasure != nil || p != nil && !p.Op.ByOperator() && (p.Outcome.Became || p.Outcome.Ended) {
		a.Queued()
	}
	if c.Joined != 0 {
		a.logins.forget(c.Joined)
	}
	messages := a.Accounts.Replay(c)
	for _, d := range messages {
		if d.To.Kind == protocol.UserKind {
			a.logins.forget(presence.UserID(d.To.ID))
		}
	}
	a.Others.deliver(a.Host, messages)
	reviewRules(a.Hub.RuleWatchers(), c)
}

// missedChanges reloads all users and rooms. If the database has lost changes, actors may hold
// revisions that it will issue again, so they are stopped. Their clients reconnect.
func (a *Applier) missedChanges(ctx context.Context, diverged bool) error {
	a.logins.forgetAll()
	a.Others.distrust()
	a.Hub.RuleWatchers().AllChanged()
	if err := a.Keys.Recheck(ctx); err != nil {
		return err
	}
	if err := a.recheckLockouts(ctx); err != nil {
		return err
	}
	a.Host.SendAll(protocol.RoomKind, &protocol.Resync{})
	if !diverged {
		audience, err := a.Alerts.SOSAudience(ctx)
		if err != nil {
			return err
		}
		a.Hub.RepeatSOS(audience)
		a.Others.resync(a.Host)
		return nil
	}
	users, err := a.Host.Sample(ctx, 1<<28) // all
	if err != nil {
		return err
	}
	for _, user := range users {
		a.Host.Send(protocol.User(user), &protocol.Fenced{})
	}
	a.Stopped(users)
	return nil
}

// Committed implements account.Accounts.Committed.
func (a *Applier) Committed(ctx context.Context, c *store.Change, messages []transit.Delivery) error {
	a.Others.committed(ctx, a, c, messages)
	a.Alerts.Changed(c)
	return a.Log.Sync(ctx)
}

const lockoutBatch = 5000 // users per query

// lockOut ends a user's sockets, calls and session on this node.
func (a *Applier) lockOut(l store.Lockout) {
	a.logins.forget(l.User)
	a.Others.restricted(l.User)
	a.Hub.Lockouts().Apply(l.User, l.Access, a.Now(), func() { a.Host.Send(protocol.User(l.User), &protocol.LockedOut{}) })
}

// recheckLockouts looks up all connected users, for a node that has missed entries of the change log.
func (a *Applier) recheckLockouts(ctx context.Context) error {
	known := a.Hub.Lockouts().Reset()
	for users := range slices.Chunk(slices.Collect(maps.Keys(known)), lockoutBatch) {
		all, err := a.Store.Lockouts(ctx, users)
		if err != nil {
			return err
		}
		for _, l := range all {
			if l.Access.Lockouts > known[l.User] {
				a.lockOut(l)
			}
		}
	}
	return nil
}
