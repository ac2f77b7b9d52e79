package user

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

func reads(out *actors.Outbox) bool {
	return slices.ContainsFunc(out.Effects, func(e actors.Effect) bool { return e.Kind == protocol.LoadFriendsEffect })
}

func modeToBob(s *State) presence.Mode {
	t := &turn{State: s}
	return t.modeTo(t.find(2))
}

var hidden = model.Share{Mode: presence.None}

// reread answers a read of alice's friendships.
func reread(s *State, now time.Time, asOf uint64, row model.Friendship) {
	row.Friend, row.Public = 2, "bob"
	s.Step(now, &protocol.FriendsLoaded{Self: "alice", AsOf: asOf, Friends: []model.Friendship{row}}, new(actors.Outbox))
	s.Step(now, &protocol.Located{Online: []presence.UserID{2}, Nodes: []mesh.Node{7}}, new(actors.Outbox))
}

func TestU27_AHandoverKeepsTheOrderOfOldRevisions(t *testing.T) {
	now := time.UnixMilli(1_800_000_000_000)
	for _, asOf := range []uint64{5, 3e9, 1<<32 - 1, 1 << 32, 1<<40 + 7} {
		for _, gap := range []uint64{1, 3e9, 1 << 32} {
			s := loggedIn(now, model.Share{})
			s.Step(now, &protocol.Resync{}, new(actors.Outbox))
			reread(s, now, asOf, model.Friendship{Rev: 1})
			s, out := move(t, s, now)
			s.Step(now, &protocol.ShareChanged{Friend: 2, Share: hidden, Rev: asOf - 1}, out)
			require.Equal(t, presence.Exact, modeToBob(s), "the read is later")
			s.Step(now, &protocol.ShareChanged{Friend: 2, Share: hidden, Rev: asOf + gap}, out)
			require.Equal(t, presence.None, modeToBob(s), "%d + %d", asOf, gap)
			require.False(t, reads(out))
		}
	}
}

func TestU27_ChangesThatCannotBeOrderedAreVerified(t *testing.T) {
	now := time.UnixMilli(1_800_000_000_000)
	s, out := loggedIn(now, model.Share{}), new(actors.Outbox)
	s.Step(now, &protocol.ShareChanged{Friend: 2, Share: hidden, Rev: 3}, out)
	s.Step(now, &protocol.ShareChanged{Friend: 9, Rev: 3e9}, out)
	require.False(t, reads(out))
	s.Step(now, &protocol.ShareChanged{Friend: 2, Rev: 2}, out)
	require.True(t, reads(out))
	reread(s, now, 3e9, model.Friendship{Mine: hidden, Rev: 3})
	require.Equal(t, presence.None, modeToBob(s))
}

func TestU27_AReadFromBeforeAGapDoesNotEndAHide(t *testing.T) {
	now := time.UnixMilli(1_800_000_000_000)
	s := loggedIn(now, model.Share{})
	for _, m := range []actors.Message{&protocol.Resync{}, &protocol.ShareChanged{Share: hidden, Rev: 3}, &protocol.ShareChanged{Friend: 9, Rev: 3e9}} {
		s.Step(now, m, new(actors.Outbox))
	}
	reread(s, now, 2, model.Friendship{Rev: 1})
	require.Equal(t, presence.None, modeToBob(s))
}
