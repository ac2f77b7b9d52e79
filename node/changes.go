package node

import (
	"context"
	"slices"
	"time"

	"github.com/kith-nearby/kith/account"
	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/changelog"
	"github.com/kith-nearby/kith/internal/routing"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/store"
)

// homeLookup limits the search for homes on the fast path, which the change log backs up.
const homeLookup = 100 * time.Millisecond

// openChanges applies the change log to this node's actors and sockets. It precedes the parts
// that start actors: an actor then either reads a change from the store, or is told of it.
func (n *Node) openChanges(context.Context) (func(context.Context) error, error) {
	n.keys = account.NewKeys(n.store, n.now)
	n.metrics.MustRegister(n.common.changes.Metrics()...)
	stopped := make(chan []presence.UserID, 1)
	stopRestoring := startJob(context.Background(), func(ctx context.Context) { n.restoreStopped(ctx, stopped) })
	cancel := n.common.changes.Subscribe(changelog.Subscriber{
		Apply:  n.applyChange,
		Missed: func(ctx context.Context, diverged bool) error { return n.missedChanges(ctx, diverged, stopped) },
	})
	if n.others != nil {
		n.others.changes.Store(routing.NewChanges(n.common.changes.Applied))
		lockoutCall.Handle(n.others.peers, n.answerLockout)
	}
	return func(context.Context) error {
		cancel()
		stopRestoring()
		return nil
	}, nil
}

func (n *Node) applyChange(c *store.Change) {
	if c.Revoked != nil {
		n.keys.Revoked(*c.Revoked)
	}
	if c.Lockout != nil {
		n.lockOut(*c.Lockout)
	}
	messages := n.accounts.Replay(c)
	if c := n.others.recentChanges(); c != nil {
		c.Note(messages)
	}
	for _, d := range messages {
		n.host.Send(d.To, d.Message)
	}
	if n.others != nil { // the node that made the change may have failed to tell them
		n.others.tellLegacy(protective(messages)...)
	}
}

// missedChanges reloads all users and rooms. If the database has lost changes, actors may hold
// revisions that it will issue again, so they are stopped. Their clients reconnect.
func (n *Node) missedChanges(ctx context.Context, diverged bool, stopped chan []presence.UserID) error {
	if c := n.others.recentChanges(); c != nil {
		c.Distrust(distrustFor)
	}
	if err := n.keys.Recheck(ctx); err != nil {
		return err
	}
	if err := n.recheckLockouts(ctx); err != nil {
		return err
	}
	n.host.SendAll(actors.RoomKind, &actors.Resync{})
	switch {
	case diverged:
		users, err := n.host.Sample(ctx, 1<<28) // all
		if err != nil {
			return err
		}
		for _, user := range users {
			n.host.Send(actors.User(user), &actors.Fenced{})
		}
		select {
		case earlier := <-stopped:
			users = append(users, earlier...)
		default:
		}
		stopped <- users
	case n.others != nil:
		n.others.resyncUsers(n.host)
	default:
		n.host.Resync(n.cfg.Presence.FixInterval)
	}
	return nil
}

// committed implements account.Accounts.Committed.
func (n *Node) committed(ctx context.Context, c *store.Change, messages []actors.Delivery) error {
	if n.others != nil {
		n.others.tellLegacy(messages...)
		n.tellHomes(ctx, c, protective(messages))
		if c.Lockout != nil {
			n.broadcastLockout(ctx, *c.Lockout)
		}
	}
	return n.common.changes.Sync(ctx)
}

// protective returns the messages that can stop positions. Actors order them by revision or
// ignore repeats, so they may be sent besides the log.
func protective(messages []actors.Delivery) (some []actors.Delivery) {
	for _, d := range messages {
		switch m := d.Message.(type) {
		case *actors.ShareChanged, *actors.Erased:
			some = append(some, d)
		case *actors.FriendChanged:
			if !m.Friends {
				some = append(some, d)
			}
		}
	}
	return some
}

// tellHomes is the fast path for the users who ended a friendship or were erased. It also
// reaches a home that has lost the database. Users change their shares at their home.
func (n *Node) tellHomes(ctx context.Context, c *store.Change, messages []actors.Delivery) {
	var users []store.UserRef
	switch {
	case c.Pair != nil && c.Pair.Outcome.Ended:
		users = []store.UserRef{c.Pair.A, c.Pair.B}
	case c.Erasure != nil:
		users = []store.UserRef{c.Erasure.User}
	default:
		return
	}
	ctx, cancel := context.WithTimeout(ctx, homeLookup)
	defer cancel()
	for _, u := range users {
		i := slices.IndexFunc(messages, func(d actors.Delivery) bool { return d.To == actors.User(u.ID) })
		entry, err := n.cache.Lookup(ctx, u.Public)
		if home, _ := n.router.Member(entry.Node); i >= 0 && err == nil && home != nil {
			to := messages[i].To
			to.Node = home.Node
			n.host.Send(to, messages[i].Message)
		}
	}
}
