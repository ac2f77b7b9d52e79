package changes

import (
	"context"
	"slices"
	"time"

	"github.com/kith-nearby/kith/internal/actor/hosting"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/actor/transit"
	"github.com/kith-nearby/kith/internal/node/membership"
	"github.com/kith-nearby/kith/internal/node/peer"
	"github.com/kith-nearby/kith/internal/node/routing"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/redisbridge"
)

// lockoutCall is the fast path of a lockout. It also reaches a node that has lost the database.
const lockoutCall peer.Call[store.Lockout, struct{}] = "lockout"

const (
	lockoutTimeout = 250 * time.Millisecond // of lockoutCall, which the change log backs up

	// homeLookup limits the search for homes on the fast path, which the change log backs up.
	homeLookup = 100 * time.Millisecond

	// distrustFor is how long after a gap in the change log other nodes may not have noticed it.
	distrustFor = time.Minute
)

// Cluster is a node that also tells the other nodes directly.
type Cluster struct {
	Others *membership.Others
	Cache  *redisbridge.Cache
	Router func() *routing.Router
}

// Serve makes this node answer lockoutCall.
func (a *Applier) Serve(peers *peer.Net) {
	lockoutCall.Handle(peers, func(_ context.Context, l store.Lockout) (struct{}, error) {
		a.lockOut(l)
		return struct{}{}, nil
	})
}

func (n Cluster) committed(ctx context.Context, a *Applier, c *store.Change, messages []transit.Delivery) {
	n.tellHomes(ctx, a.Host, c, protective(messages))
	if c.Lockout != nil {
		a.lockOut(*c.Lockout)
		ctx, cancel := context.WithTimeout(ctx, lockoutTimeout)
		defer cancel()
		lockoutCall.AskAll(ctx, n.Others.Peers, *c.Lockout)
	}
}

func (n Cluster) deliver(h *hosting.Host, messages []transit.Delivery) {
	if c := n.Others.Changes.Load(); c != nil {
		c.Note(messages)
	}
	Alone{}.deliver(h, messages)
}

// applying does nothing: every node applies the change, and only the one that has committed it spreads an SOS.
func (Cluster) applying(*Applier, *store.Change) {}

func (n Cluster) restricted(user presence.UserID) { n.Others.Restricted(user) }

func (n Cluster) distrust() {
	n.Others.MissedChanges()
	if c := n.Others.Changes.Load(); c != nil {
		c.Distrust(distrustFor)
	}
}

func (n Cluster) resync(h *hosting.Host) { n.Others.ResyncUsers(h) }

// protective returns the messages that can stop positions. Actors order them by revision or
// ignore repeats, so they may be sent besides the log.
func protective(messages []transit.Delivery) (some []transit.Delivery) {
	for _, d := range messages {
		switch m := d.Message.(type) {
		case *protocol.ShareChanged, *protocol.Erased:
			some = append(some, d)
		case *protocol.FriendChanged:
			if !m.Friends {
				some = append(some, d)
			}
		}
	}
	return some
}

// tellHomes is the fast path for the users who ended a friendship or were erased. It also
// reaches a home that has lost the database. Users change their shares at their home.
func (n Cluster) tellHomes(ctx context.Context, h *hosting.Host, c *store.Change, messages []transit.Delivery) {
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
		i := slices.IndexFunc(messages, func(d transit.Delivery) bool { return d.To == protocol.User(u.ID) })
		entry, err := n.Cache.Lookup(ctx, u.Public)
		if home, _ := n.Router().Member(entry.Node); i >= 0 && err == nil && home != nil {
			to := messages[i].To
			to.Node = home.Node
			h.Send(to, messages[i].Message)
		}
	}
}
