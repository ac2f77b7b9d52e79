package app

import (
	"context"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"

	"github.com/kith-nearby/kith/cluster"
	"github.com/kith-nearby/kith/internal/actor/roomactor"
	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/node/peer"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/internal/work/spread"
	"github.com/kith-nearby/kith/internal/work/task"
)

// roomKindsCall returns the names of a node's kinds with the scope Room. Gossip has no space for
// names, and a node that lacks a kind does not know its number.
const roomKindsCall peer.Call[struct{}, []string] = "room-kinds"

const (
	surveyEvery   = 200 * time.Millisecond
	surveyCallers = 16

	// The lines about rooms without their actor: per second, and at once.
	unattendedPerS, unattendedBurst = 1, 100
)

// survey knows the room kinds of the other members. A process never changes its kinds, so each
// is asked once.
type survey struct {
	peers *peer.Net // nil = there are no other nodes
	view  func() *cluster.View
	kinds atomic.Pointer[map[registry.Life][]string] // of living members only
}

// Join answers the other nodes' surveys, and prepares this node's.
func (r *Rooms) Join(peers *peer.Net, view func() *cluster.View) {
	r.survey.peers, r.survey.view = peers, view
	r.survey.kinds.Store(new(map[registry.Life][]string))
	roomKindsCall.Handle(peers, func(context.Context, struct{}) ([]string, error) {
		return slices.Collect(maps.Keys(r.kinds)), nil
	})
}

// Survey asks each new member for its kinds, until ctx ends.
func (r *Rooms) Survey(ctx context.Context) {
	var complete *cluster.View
	for s := &r.survey; s.peers != nil; {
		if v := s.view(); v != complete && s.ask(ctx, v) {
			complete = v
		}
		if !task.Pause(ctx, surveyEvery) {
			return
		}
	}
}

// ask reports whether all members have answered.
func (s *survey) ask(ctx context.Context, v *cluster.View) bool {
	members := slices.DeleteFunc(slices.Clone(v.Others), func(m cluster.Member) bool { return !m.Here() })
	before, after := *s.kinds.Load(), map[registry.Life][]string{}
	kinds, known := make([][]string, len(members)), make([]bool, len(members))
	_ = spread.Do(len(members), surveyCallers, func(i int) (err error) {
		if kinds[i], known[i] = before[members[i].Life]; !known[i] {
			kinds[i], err = roomKindsCall.Ask(ctx, s.peers, members[i].Node, struct{}{})
			known[i] = err == nil
		}
		return nil
	})
	for i := range members {
		if known[i] {
			after[members[i].Life] = kinds[i]
		}
	}
	s.kinds.Store(&after)
	return len(after) == len(members)
}

// Elsewhere returns another member that has a kind and takes new rooms.
func (r *Rooms) Elsewhere(kind string, room model.RoomKey) (mesh.Node, bool) {
	if r.survey.peers == nil {
		return 0, false
	}
	var able []mesh.Node
	kinds := *r.survey.kinds.Load()
	for _, m := range r.survey.view().Others {
		if m.Here() && !m.Draining && slices.Contains(kinds[m.Life], kind) {
			able = append(able, m.Node)
		}
	}
	if len(able) == 0 {
		return 0, false
	}
	return able[uint64(room)%uint64(len(able))], true
}

// unattendedLog returns the handler of roomactor.Unattended.
func (r *Rooms) unattendedLog() func(roomactor.Unattended) {
	lines, skipped := rate.NewLimiter(unattendedPerS, unattendedBurst), new(atomic.Int64)
	return func(u roomactor.Unattended) {
		if !lines.Allow() {
			skipped.Add(1)
			return
		}
		r.log.Warn("the room runs without its actor; start a node that has its kind", "room", u.Room, "kind", u.Kind, "more", skipped.Swap(0))
	}
}
