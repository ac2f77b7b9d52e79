// Package views reads the state of users from their actors, on this node or on others.
package views

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"sync"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/actors/user"
	"github.com/kith-nearby/kith/internal/account"
	"github.com/kith-nearby/kith/internal/actor/hosting"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/node/peer"
	"github.com/kith-nearby/kith/internal/node/routing"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/work/spread"
	"github.com/kith-nearby/kith/internal/work/task"
	"github.com/kith-nearby/kith/presence"
)

// Askers is how many actors are asked at a time for one list of users.
const Askers = 64

type inspectRequest struct {
	Users   []presence.UserID
	Closely bool
}

// resident is the state of a user's actor, and where it runs. One from another node has
// no Near and no Strangers: calls that show those are served by the home.
type resident struct {
	user.Snapshot
	Home model.Instance
}

type residentsByID map[presence.UserID]resident

// Views implements ports.Views by asking the users' actors.
type Views struct {
	Refusals *edge.Refusals
	Holds    interface{ Withholds(presence.UserID) bool }

	host   *hosting.Host
	names  *account.Names
	node   func() model.Instance
	others others
}

// others finds users on other nodes.
type others interface {
	justLeft(presence.UserID) bool
	locate(ctx context.Context, ids []presence.UserID, names []presence.PublicID, closely bool) (residentsByID, []string)
	remote(ctx context.Context, ids []presence.UserID, closely bool) (residentsByID, []string)
	route(home model.Instance) peer.Route
}

type alone struct{}

func (alone) justLeft(presence.UserID) bool   { return false }
func (alone) route(model.Instance) peer.Route { return peer.Route{} }
func (alone) remote(context.Context, []presence.UserID, bool) (residentsByID, []string) {
	return nil, nil
}

func (alone) locate(context.Context, []presence.UserID, []presence.PublicID, bool) (residentsByID, []string) {
	return nil, nil
}

// New returns the views of a single node.
func New(h *hosting.Host, names *account.Names, node func() model.Instance) *Views {
	return &Views{host: h, names: names, node: node, others: alone{}}
}

// Nearby returns the user's view. After a change of homes it waits until that is complete.
func (v *Views) Nearby(ctx context.Context, id presence.UserID) ([]model.Near, error) {
	for {
		s, here, err := v.local(ctx, id, protocol.Inspect{Shown: true})
		if !here && err == nil && v.others.justLeft(id) { // the view is not empty, only elsewhere
			return nil, routing.ErrMoving
		}
		if !s.Resuming {
			return s.Near, err
		}
		if !task.Pause(ctx, 20*time.Millisecond) {
			return nil, routing.ErrMoving
		}
	}
}

// Presence returns the status of each, possibly with a *ports.PartialError.
func (v *Views) Presence(ctx context.Context, users []presence.PublicID) ([]ports.Status, error) {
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

// Inspect asks the user's actor, on any node. there is false if none answered.
func (v *Views) Inspect(ctx context.Context, id presence.UserID, closely bool) (s user.Snapshot, there bool, err error) {
	if s, there, err = v.local(ctx, id, protocol.Inspect{Closely: closely}); there || err != nil {
		return s, there, err
	}
	found, _ := v.others.remote(ctx, []presence.UserID{id}, closely)
	r, there := found[id]
	return r.Snapshot, there, nil
}

// InspectAll implements account.Accounts.InspectAll.
func (v *Views) InspectAll(ctx context.Context, ids []presence.UserID) (map[presence.UserID]user.Snapshot, []string, error) {
	found, silent, err := v.find(ctx, ids)
	return found.snapshots(), silent, err
}

// InspectUsers implements account.Accounts.InspectUsers.
func (v *Views) InspectUsers(ctx context.Context, users []store.UserRef, closely bool) (map[presence.UserID]user.Snapshot, []string, error) {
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
func (v *Views) locate(ctx context.Context, users []store.UserRef, closely bool) (found residentsByID, silent []string, err error) {
	ids := make([]presence.UserID, len(users))
	for i, u := range users {
		ids[i] = u.ID
	}
	if found, err = v.residents(ctx, inspectRequest{ids, closely}); err != nil {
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
	elsewhere, silent := v.others.locate(ctx, missing, names, closely)
	maps.Copy(found, elsewhere)
	return found, silent, nil
}

// find asks the local actors, and then each other node once. Ids of 0 are skipped.
func (v *Views) find(ctx context.Context, ids []presence.UserID) (found residentsByID, silent []string, err error) {
	if found, err = v.answer(ctx, inspectRequest{Users: ids}); err != nil {
		return nil, nil, err
	}
	var missing []presence.UserID
	for _, id := range ids {
		if _, here := found[id]; !here && id != 0 {
			missing = append(missing, id)
		}
	}
	elsewhere, silent := v.others.remote(ctx, missing, false)
	maps.Copy(found, elsewhere)
	return found, silent, nil
}

// answer is residents without the views, which stay on this node.
func (v *Views) answer(ctx context.Context, q inspectRequest) (residentsByID, error) {
	found, err := v.residents(ctx, q)
	for id, r := range found {
		r.Near, r.Strangers = nil, nil
		found[id] = r
	}
	return found, err
}

// residents asks the actors on this node.
func (v *Views) residents(ctx context.Context, q inspectRequest) (residentsByID, error) {
	found := residentsByID{}
	var mu sync.Mutex
	return found, spread.Do(len(q.Users), Askers, func(i int) error {
		if q.Users[i] == 0 {
			return nil
		}
		s, here, err := v.local(ctx, q.Users[i], protocol.Inspect{Closely: q.Closely})
		if here {
			mu.Lock()
			defer mu.Unlock()
			found[q.Users[i]] = resident{s, v.node()}
		}
		return err
	})
}

// local asks the user's actor on this node. here is false if there is none.
func (v *Views) local(ctx context.Context, id presence.UserID, how protocol.Inspect) (s user.Snapshot, here bool, err error) {
	answer, err := v.host.Ask(ctx, protocol.User(id), func(ask actors.Ask) actors.Message {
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
