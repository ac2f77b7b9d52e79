package routing

import (
	"context"
	"time"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/node/peer"
	"github.com/kith-nearby/kith/presence"
)

// sessionsCall returns the sessions of those users who have an actor on the receiver. Package
// views answers it with more fields.
const sessionsCall peer.Call[sessionsRequest, map[presence.UserID]struct{ Session model.Session }] = "inspect"

type sessionsRequest struct{ Users []presence.UserID }

// confirmWithin leaves a request enough time for the search that follows a silent home.
const confirmWithin = 500 * time.Millisecond

// verify returns an entry with the user's present home, at a time when held may be missing or
// outdated. It asks all nodes only if the node that held names does not have the user.
func (r *Router) verify(ctx context.Context, user presence.UserID, held model.Entry) (model.Entry, error) {
	if r.confirmed(ctx, user, &held) {
		return held, nil
	}
	// If a silent node has the user, there are two homes until the later session wins (H1).
	found, _, err := r.Directory.homeSearch.find(ctx, []presence.UserID{user}, r.searchPlan(time.Time{}))
	if h := found[user]; h.Session > held.Session {
		held = model.Entry{User: held.User, Node: h.Instance, Session: h.Session}
	}
	return held, err
}

// confirmed reports whether the session of an entry runs at the node that it names. After a
// failover, Redis may have the entry of a home that the user has left.
func (r *Router) confirmed(ctx context.Context, user presence.UserID, e *model.Entry) bool {
	home, _ := r.Member(e.Node)
	if home == nil {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, confirmWithin)
	defer cancel()
	running, err := sessionsCall.Ask(ctx, r.Peers, home.Node, sessionsRequest{[]presence.UserID{user}})
	return err == nil && running[user].Session == e.Session
}
