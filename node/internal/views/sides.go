package views

import (
	"context"
	"slices"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/user"
	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/node/internal/peer"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/store"
)

// side is the live state of one of two users. It has no position.
type side struct {
	user.Snapshot // zero = offline; Friends has at most the other user
	Sees          bool
	Refusal       edge.Refusal
}

const sidesCall peer.Call[[2]store.UserRef, [2]side] = "sides"

// localSides answers sidesCall.
func (v *Views) localSides(ctx context.Context, pair [2]store.UserRef) (sides [2]side, err error) {
	for i, u := range pair {
		s, other := &sides[i], pair[1-i]
		if s.Refusal = v.Refusals.Last(u.Public); u.ID == 0 {
			continue
		}
		if s.Snapshot, _, err = v.local(ctx, u.ID, actors.Inspect{Closely: true}); err != nil {
			return sides, err
		}
		s.Sees = slices.ContainsFunc(s.Near, func(n presence.Near) bool { return n.Position.User == other.Public })
		s.Friends = slices.DeleteFunc(s.Friends, func(f user.FriendState) bool { return f.User != other.ID })
		s.Near, s.Strangers = nil, nil
	}
	return sides, nil
}

// sides returns the latest session and refusal of both users, and the nodes that did not answer.
func (v *Views) sides(ctx context.Context, pair [2]store.UserRef) (sides [2]side, silent []string, err error) {
	sides, err = v.localSides(ctx, pair)
	c, clustered := v.others.(cluster)
	if err != nil || !clustered {
		return sides, nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, peer.Timeout)
	defer cancel()
	replies, silent := sidesCall.AskAll(ctx, c.peers, pair)
	for _, reply := range replies {
		for i, s := range reply {
			if s.Session > sides[i].Session {
				sides[i].Snapshot, sides[i].Sees = s.Snapshot, s.Sees
			}
			if s.Refusal.At.After(sides[i].Refusal.At) {
				sides[i].Refusal = s.Refusal
			}
		}
	}
	return sides, silent, nil
}

// applied is how precisely the user's actor shows its present position to the other user.
func (s *side) applied() presence.Mode {
	if len(s.Friends) == 0 {
		return presence.Exact
	}
	return s.Friends[0].Mine
}
