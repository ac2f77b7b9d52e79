package views

import (
	"context"
	"slices"

	"github.com/kith-nearby/kith/actors/user"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/node/peer"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// side is the live state of one of two users. It has no position.
type side struct {
	user.Snapshot // zero = offline; Friends has at most the other user
	Sees          bool
	Refusal       edge.Refusal
	Lists         bool // the other user is in this one's list of strangers
	Held          bool // see package holds

	home mesh.Node // as the node that asks numbers it; 0 = that node
}

const sidesCall peer.Call[[2]store.UserRef, [2]side] = "sides"

// localSides answers sidesCall.
func (v *Views) localSides(ctx context.Context, pair [2]store.UserRef) (sides [2]side, err error) {
	for i, u := range pair {
		s, other := &sides[i], pair[1-i]
		if s.Refusal = v.Refusals.Last(u.Public); u.ID == 0 {
			continue
		}
		if s.Snapshot, _, err = v.local(ctx, u.ID, protocol.Inspect{Closely: true}); err != nil {
			return sides, err
		}
		s.Sees = slices.ContainsFunc(s.Near, func(n model.Near) bool { return n.Position.User == other.Public })
		s.Friends = slices.DeleteFunc(s.Friends, func(f user.FriendState) bool { return f.User != other.ID })
		s.Lists, s.Held = lists(s.Strangers, other.ID), v.Holds.Withholds(u.ID)
		s.Near, s.Strangers = nil, nil
	}
	return sides, nil
}

func lists(l *model.Lookout, other presence.UserID) bool {
	if l == nil {
		return false
	}
	isOther := func(s model.Stranger) bool { return s.User == other }
	listed := slices.ContainsFunc(l.Near, isOther)
	for n, more := 1, l.Pages != nil; more && !listed; n++ {
		var page []model.Stranger
		page, more = l.Pages.Page(n)
		listed = slices.ContainsFunc(page, isOther)
	}
	return listed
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
	for node, reply := range replies {
		for i, s := range reply {
			known := &sides[i]
			if s.Session > known.Session {
				known.Snapshot, known.Sees, known.Lists, known.Held, known.home = s.Snapshot, s.Sees, s.Lists, s.Held, node
			}
			if s.Refusal.At.After(known.Refusal.At) {
				known.Refusal = s.Refusal
			}
		}
	}
	return sides, silent, nil
}

// current reports whether the user is online, with a position that is not stale.
func (s *side) current() bool { return s.Fix.Known && s.State != presence.Stale }

// applied is how precisely the user's actor shows its present position to the other user.
func (s *side) applied() presence.Mode {
	if len(s.Friends) == 0 {
		return presence.Exact
	}
	return s.Friends[0].Mine
}
