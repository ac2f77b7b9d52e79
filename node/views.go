package node

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/kith-nearby/kith/account"
	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/actors/user"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/peer"
	"github.com/kith-nearby/kith/internal/routing"
	"github.com/kith-nearby/kith/internal/spread"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/redisbridge"
	"github.com/kith-nearby/kith/store"
)

// viewAskers is how many actors are asked at a time for one list of users.
const viewAskers = 64

// inspectCall returns those of the users who have an actor on the receiver.
const inspectCall peer.Call[inspectRequest, residentsByID] = "inspect"

type inspectRequest struct {
	Users   []presence.UserID
	Closely bool
}

// resident is the state of a user's actor, and where it runs. One from another node has
// no Near and no Strangers: calls that show those are served by the home.
type resident struct {
	user.Snapshot
	Home presence.Instance
}

type residentsByID map[presence.UserID]resident

// views implements ports.Views by asking the users' actors.
type views struct {
	host   *host.Host
	names  *account.Names
	node   func() presence.Instance
	others *others                // nil = there are none
	router func() *routing.Router // nil likewise; it opens after the parts that use views
}

func (n *Node) views() views {
	return views{host: n.users.Load(), names: n.common.names, node: n.Instance, others: n.others, router: func() *routing.Router { return n.router }}
}

// Nearby returns the user's view. After a change of homes it waits until that is complete.
func (v views) Nearby(ctx context.Context, id presence.UserID) ([]presence.Near, error) {
	for {
		s, here, err := v.local(ctx, id, actors.Inspect{Shown: true})
		if !here && err == nil && v.others != nil && v.router().JustLeft(id) { // the view is not empty, only elsewhere
			return nil, routing.ErrMoving
		}
		if !s.Resuming {
			return s.Near, err
		}
		select {
		case <-time.After(20 * time.Millisecond):
		case <-ctx.Done():
			return nil, routing.ErrMoving
		}
	}
}

// Presence returns the status of each, possibly with a *ports.PartialError.
func (v views) Presence(ctx context.Context, users []presence.PublicID) ([]ports.Status, error) {
	ids, err := v.names.Resolve(ctx, users)
	if err != nil {
		return nil, account.GatewayError(err)
	}
	named := make([]store.UserRef, len(ids))
	for i, id := range ids {
		named[i] = store.UserRef{ID: id, Public: users[i]}
	}
	found, silent, err := v.locate(ctx, named, false)
	if err != nil {
		return nil, err
	}
	out := make([]ports.Status, len(users))
	for i, id := range ids {
		out[i] = ports.Status{User: users[i], State: presence.Offline}
		if s, ok := found[id]; ok {
			out[i].State, out[i].LastSeen, out[i].Node = s.State, s.Heard, s.Home.String()
		}
	}
	if len(silent) > 0 {
		return out, &ports.PartialError{Nodes: silent}
	}
	return out, nil
}

// inspect asks the user's actor, on any node. there is false if none answered.
func (v views) inspect(ctx context.Context, id presence.UserID, how actors.Inspect) (s user.Snapshot, there bool, err error) {
	if s, there, err = v.local(ctx, id, how); there || err != nil {
		return s, there, err
	}
	found, _ := v.remote(ctx, []presence.UserID{id}, how.Closely)
	r, there := found[id]
	return r.Snapshot, there, nil
}

// inspectAll implements account.Accounts.InspectAll.
func (v views) inspectAll(ctx context.Context, ids []presence.UserID) (map[presence.UserID]user.Snapshot, []string, error) {
	found, silent, err := v.find(ctx, ids)
	return found.snapshots(), silent, err
}

// inspectUsers implements account.Accounts.InspectUsers.
func (v views) inspectUsers(ctx context.Context, users []store.UserRef, closely bool) (map[presence.UserID]user.Snapshot, []string, error) {
	found, silent, err := v.locate(ctx, users, closely)
	return found.snapshots(), silent, err
}

func (all residentsByID) snapshots() map[presence.UserID]user.Snapshot {
	states := make(map[presence.UserID]user.Snapshot, len(all))
	for id, r := range all {
		states[id] = r.Snapshot
	}
	return states
}

// locate asks the local actors, and then the homes that the location cache names for the other
// users. While the cache may lack entries, it asks all nodes instead. Ids of 0 are skipped.
func (v views) locate(ctx context.Context, users []store.UserRef, closely bool) (found residentsByID, silent []string, err error) {
	ids := make([]presence.UserID, len(users))
	for i, u := range users {
		ids[i] = u.ID
	}
	if found, err = v.residents(ctx, inspectRequest{ids, closely}); err != nil || v.others == nil {
		return found, nil, err
	}
	var missing []presence.UserID
	var names []presence.PublicID
	for _, u := range users {
		if _, here := found[u.ID]; !here && u.ID != 0 {
			missing, names = append(missing, u.ID), append(names, u.Public)
		}
	}
	if len(missing) == 0 {
		return found, nil, nil
	}
	var elsewhere residentsByID
	if entries, err := v.router().Cache.Locate(ctx, names); err != nil || v.router().Directory.Unsure() {
		elsewhere, silent = v.remote(ctx, missing, closely)
	} else {
		elsewhere, silent = v.askHomes(ctx, missing, entries, closely)
	}
	maps.Copy(found, elsewhere)
	return found, silent, nil
}

// askHomes asks each live node that the entries name, once and about its own users only.
func (v views) askHomes(ctx context.Context, ids []presence.UserID, entries []redisbridge.Found, closely bool) (found residentsByID, silent []string) {
	type home struct {
		node presence.Node
		name string
	}
	homes := map[home][]presence.UserID{}
	for _, e := range entries {
		switch m, known := v.router().Member(e.Node); {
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
			reply, err := inspectCall.Ask(ctx, v.others.peers, h.node, inspectRequest{users, closely})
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

// find asks the local actors, and then each other node once. Ids of 0 are skipped.
func (v views) find(ctx context.Context, ids []presence.UserID) (found residentsByID, silent []string, err error) {
	if found, err = v.answer(ctx, inspectRequest{Users: ids}); err != nil {
		return nil, nil, err
	}
	var missing []presence.UserID
	for _, id := range ids {
		if _, here := found[id]; !here && id != 0 {
			missing = append(missing, id)
		}
	}
	elsewhere, silent := v.remote(ctx, missing, false)
	maps.Copy(found, elsewhere)
	return found, silent, nil
}

// remote asks all other nodes rather than the location cache, so it works while Redis is
// down. silent names the nodes that may have one of the users who were not found.
func (v views) remote(ctx context.Context, ids []presence.UserID, closely bool) (found residentsByID, silent []string) {
	if v.others == nil || len(ids) == 0 {
		return nil, nil
	}
	ctx, cancel := context.WithTimeout(ctx, peer.Timeout)
	defer cancel()
	replies, silent := inspectCall.AskAll(ctx, v.others.peers, inspectRequest{ids, closely})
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

// answer is residents without the views, which stay on this node.
func (v views) answer(ctx context.Context, q inspectRequest) (residentsByID, error) {
	found, err := v.residents(ctx, q)
	for id, r := range found {
		r.Near, r.Strangers = nil, nil
		found[id] = r
	}
	return found, err
}

// residents asks the actors on this node.
func (v views) residents(ctx context.Context, q inspectRequest) (residentsByID, error) {
	found := residentsByID{}
	var mu sync.Mutex
	return found, spread.Do(len(q.Users), viewAskers, func(i int) error {
		if q.Users[i] == 0 {
			return nil
		}
		s, here, err := v.local(ctx, q.Users[i], actors.Inspect{Closely: q.Closely})
		if here {
			mu.Lock()
			defer mu.Unlock()
			found[q.Users[i]] = resident{s, v.node()}
		}
		return err
	})
}

// local asks the user's actor on this node. here is false if there is none.
func (v views) local(ctx context.Context, id presence.UserID, how actors.Inspect) (s user.Snapshot, here bool, err error) {
	answer, err := v.host.Ask(ctx, actors.User(id), func(ask actors.Ask) actors.Message {
		how.Ask = ask
		return &how
	})
	switch {
	case errors.Is(err, host.ErrNoActor), errors.Is(err, host.ErrStopped):
		return s, false, nil
	case errors.Is(err, host.ErrBusy), errors.Is(err, host.ErrClosed):
		return s, false, fmt.Errorf("%w: %w", ports.ErrUnavailable, err)
	case err != nil:
		return s, false, account.GatewayError(err)
	}
	if s, here = answer.(user.Snapshot); !here {
		return s, false, fmt.Errorf("a user answered with a %T", answer)
	}
	return s, true, nil
}
