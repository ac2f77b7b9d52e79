package views

import (
	"context"
	"maps"
	"slices"
	"sync"

	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/node/membership"
	"github.com/kith-nearby/kith/internal/node/peer"
	"github.com/kith-nearby/kith/internal/node/routing"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/redisbridge"
)

// inspectCall returns those of the users who have an actor on the receiver.
const inspectCall peer.Call[inspectRequest, residentsByID] = "inspect"

type cluster struct {
	members *membership.Others
	peers   *peer.Net
	router  func() *routing.Router // it opens after the parts that use views
}

// Join makes v ask the other nodes too. It must precede the first use of v.
func (v *Views) Join(members *membership.Others, router func() *routing.Router) {
	v.others = cluster{members, members.Peers, router}
}

// Serve makes this node answer the others.
func (v *Views) Serve(peers *peer.Net) {
	inspectCall.Handle(peers, v.answer)
	sidesCall.Handle(peers, v.localSides)
	linkedCall.Handle(peers, func(ctx context.Context, to model.Instance) (bool, error) {
		return v.others.(cluster).linkedTo(ctx, to), nil
	})
}

// Here implements routing.Ports.Here.
func (v *Views) Here(ctx context.Context, user presence.UserID) (model.Session, error) {
	s, _, err := v.local(ctx, user, protocol.Inspect{})
	return s.Session, err
}

// Elsewhere implements routing.Ports.Elsewhere.
func (v *Views) Elsewhere(ctx context.Context, users []presence.UserID) (map[presence.UserID]routing.Home, bool) {
	found, silent := v.others.remote(ctx, users, false)
	homes := make(map[presence.UserID]routing.Home, len(found))
	for user, r := range found {
		homes[user] = routing.Home{Instance: r.Home, Session: r.Session}
	}
	return homes, len(silent) == 0
}

func (c cluster) justLeft(id presence.UserID) bool { return c.router().JustLeft(id) }

func (c cluster) route(home model.Instance) peer.Route {
	node, _, _ := c.router().Members.Find(home)
	return peer.Route{Net: c.peers, Node: node}
}

func (c cluster) locate(ctx context.Context, ids []presence.UserID, names []presence.PublicID, closely bool) (residentsByID, []string) {
	entries, err := c.router().Cache.Locate(ctx, names)
	if err != nil || c.router().Directory.Unsure() {
		return c.remote(ctx, ids, closely)
	}
	return c.askHomes(ctx, ids, entries, closely)
}

// askHomes asks each live node that the entries name, once and about its own users only.
func (c cluster) askHomes(ctx context.Context, ids []presence.UserID, entries []redisbridge.Found, closely bool) (found residentsByID, silent []string) {
	type home struct {
		node mesh.Node
		name string
	}
	homes := map[home][]presence.UserID{}
	for _, e := range entries {
		switch m, known := c.router().Member(e.Node); {
		case !known: // gossip has not shown it yet
			silent = append(silent, e.Node.Name)
		case m != nil:
			h := home{m.Node, m.Name}
			homes[h] = append(homes[h], ids[e.Index])
		}
	}
	ctx, cancel := context.WithTimeout(ctx, peer.Timeout)
	defer cancel()
	found = residentsByID{}
	var mu sync.Mutex
	var calls sync.WaitGroup
	for h, users := range homes {
		calls.Go(func() {
			reply, err := inspectCall.Ask(ctx, c.peers, h.node, inspectRequest{users, closely})
			mu.Lock()
			defer mu.Unlock()
			if err != nil {
				silent = append(silent, h.name)
				return
			}
			maps.Copy(found, reply)
		})
	}
	calls.Wait()
	slices.Sort(silent)
	return found, slices.Compact(silent)
}

// remote asks all other nodes rather than the location cache, so it works while Redis is
// down. silent names the nodes that may have one of the users who were not found.
func (c cluster) remote(ctx context.Context, ids []presence.UserID, closely bool) (found residentsByID, silent []string) {
	if len(ids) == 0 {
		return nil, nil
	}
	ctx, cancel := context.WithTimeout(ctx, peer.Timeout)
	defer cancel()
	replies, silent := inspectCall.AskAll(ctx, c.peers, inspectRequest{ids, closely})
	found = residentsByID{}
	for _, reply := range replies {
		for id, r := range reply {
			if r.Session > found[id].Session {
				found[id] = r
			}
		}
	}
	if len(found) == len(ids) {
		return found, nil
	}
	return found, silent
}
