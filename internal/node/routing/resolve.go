package routing

import (
	"context"
	"slices"
	"strings"

	"github.com/kith-nearby/kith/cluster"
	"github.com/kith-nearby/kith/internal/account"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/node/peer"
	"github.com/kith-nearby/kith/presence"
)

// Route implements ports.Router.
func (r *Router) Route(ctx context.Context, q ports.RouteQuery) (ports.Peer, error) {
	home, err := r.resolve(ctx, q, model.Instance{})
	switch {
	case err != nil || home == 0:
		return nil, err
	case q.Forwarded:
		return nil, ErrMoving
	}
	return peer.Route{Net: r.Peers, Node: home}, nil
}

// Claim makes this node the user's home unless another live node is, and reports whether
// this node is the home now. Send the user's actor a report right afterwards.
func (r *Router) Claim(ctx context.Context, user presence.UserID, public presence.PublicID) (bool, error) {
	home, err := r.resolve(ctx, ports.RouteQuery{User: user, Public: public, Claim: true, Forwarded: true}, model.Instance{})
	return err == nil && home == 0, err
}

// resolve returns the node that serves q; 0 is this one. leaving is an instance that is
// known to be draining or dead, although gossip may not say so yet.
func (r *Router) resolve(ctx context.Context, q ports.RouteQuery, leaving model.Instance) (mesh.Node, error) {
	unlock, err := r.lock(ctx, q.User)
	if err != nil {
		return 0, account.GatewayError(err)
	}
	defer unlock()
	local, err := r.Here(ctx, q.User)
	if err != nil {
		return 0, err
	}
	held, cacheErr := r.Cache.Lookup(ctx, q.Public)
	switch {
	case local != 0 && (held.Session <= local || r.isSelf(held.Node)):
		return 0, nil
	case local != 0:
		r.Directory.Superseded(q.User, held.Node, held.Session)
	case cacheErr != nil || r.Directory.Unsure():
		if held, err = r.verify(ctx, q.User, held); err != nil {
			return 0, err
		}
	}
	home, known := r.Member(held.Node)
	orphan := !q.Claim && r.orphaned(q.User, &held)
	q.Claim = q.Claim || orphan // a hide needs an actor to tell the friends, and must not wait for the rescue
	switch {
	case !known, orphan && !r.Members.Stopped(ctx, held.Node):
		return 0, ErrMoving
	case home == nil, q.Claim && r.yields(home, leaving):
	case cacheErr == nil && r.follows(ctx, q, home):
		leaving = home.Instance
	default:
		return home.Node, nil
	}
	// Without an entry to agree on, all nodes choose the same one.
	if node := r.Fallback(q.User); node != 0 && (q.Claim && r.yielding() || !q.Forwarded && (!q.Claim || cacheErr != nil)) {
		return node, nil
	}
	if !q.Claim {
		return 0, nil
	}
	return r.take(ctx, q, held, cacheErr == nil, leaving)
}

// Member returns the other live node that runs as instance i, or nil. known is false if i
// has started so recently that gossip has not shown it yet.
func (r *Router) Member(i model.Instance) (m *cluster.Member, known bool) {
	if i.Name == "" || i.Name == r.cfg.Name {
		return nil, true
	}
	view := r.Members.View()
	if m = view.Process(i); m != nil {
		i = m.Instance
	}
	if slices.ContainsFunc(view.Others, func(m cluster.Member) bool { return m.Here() && m.Name == i.Name && m.Epoch > i.Epoch }) {
		return nil, true // restarted
	}
	if m == nil {
		_, _, older := r.Members.Find(i)
		return nil, older || !r.Directory.Alive(i)
	}
	if !m.Here() {
		return nil, true
	}
	return m, true
}

// isSelf reports whether i is this process, under its present or its former registration.
func (r *Router) isSelf(i model.Instance) bool {
	view := r.Members.View()
	return i == r.Cache.Node() || view.Process(i) == &view.Self
}

// yields reports whether this node may take users from the live node m.
func (r *Router) yields(m *cluster.Member, leaving model.Instance) bool {
	return (m.Draining || m.Instance == leaving) && !r.yielding()
}

// Fallback returns the node for a user without a home. Nodes with the same view of the
// cluster choose the same one, so the user's limits are counted in one place.
func (r *Router) Fallback(user presence.UserID) mesh.Node {
	view := r.Members.View()
	serving := make([]*cluster.Member, 0, len(view.Others)+1)
	if !r.yielding() {
		serving = append(serving, &view.Self)
	}
	for i := range view.Others {
		if m := &view.Others[i]; m.Here() && !m.Draining {
			serving = append(serving, m)
		}
	}
	if len(serving) == 0 {
		return 0
	}
	// A starting node is only a last resort, for a node that drains: gossip may be late with the end of the start.
	if slices.ContainsFunc(serving, func(m *cluster.Member) bool { return !m.Starting }) {
		serving = slices.DeleteFunc(serving, func(m *cluster.Member) bool { return m.Starting })
	}
	slices.SortFunc(serving, func(a, b *cluster.Member) int { return strings.Compare(a.Name, b.Name) })
	return serving[uint64(user)%uint64(len(serving))].Node
}

// lock serialises the requests of one user on this node, so that none overtakes a claim.
func (r *Router) lock(ctx context.Context, user presence.UserID) (unlock func(), err error) {
	done := make(chan struct{})
	for {
		r.mu.Lock()
		earlier := r.claiming[user]
		if earlier == nil {
			r.claiming[user] = done
		}
		r.mu.Unlock()
		if earlier == nil {
			return func() {
				r.mu.Lock()
				defer r.mu.Unlock()
				delete(r.claiming, user)
				close(done)
			}, nil
		}
		select {
		case <-earlier:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}
