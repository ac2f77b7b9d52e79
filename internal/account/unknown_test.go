package account

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// noted is a store that notes what it is asked.
type noted struct {
	store.Database
	asked []string
}

func (n *noted) User(ctx context.Context, public presence.PublicID) (store.User, error) {
	n.asked = append(n.asked, "User")
	return n.Database.User(ctx, public)
}

func (n *noted) UserByID(ctx context.Context, id presence.UserID) (store.User, error) {
	n.asked = append(n.asked, "UserByID")
	return n.Database.UserByID(ctx, id)
}

func (n *noted) Do(ctx context.Context, op store.Op, a, b presence.UserID, now presence.Millis) (store.Outcome, error) {
	n.asked = append(n.asked, "Do")
	return n.Database.Do(ctx, op, a, b, now)
}

func (n *noted) SetShare(ctx context.Context, id, friend presence.UserID, mode presence.Mode, until presence.Millis, then *presence.Mode) (model.Friendship, error) {
	n.asked = append(n.asked, "SetShare")
	return n.Database.SetShare(ctx, id, friend, mode, until, then)
}

// TestS5_NobodyCostsAsMuchAsABlocker: the time of an answer follows from what the
// store is asked, so it must be asked the same.
func TestS5_NobodyCostsAsMuchAsABlocker(t *testing.T) {
	r := newRig(t, "alice", "blocker", "carol")
	require.NoError(t, r.friend("blocker", ports.OpBlock, "alice"))
	r.tellings()
	n := &noted{Database: r.store}
	r.Accounts.Store = n
	asked := func(do func(presence.PublicID) error, who presence.PublicID, want error) []string {
		n.asked = nil
		require.ErrorIs(t, do(who), want)
		return n.asked
	}
	for op := range storeOps {
		do := func(who presence.PublicID) error { return r.friend("alice", op, who) }
		want := ports.ErrNotFound
		if op == ports.OpRemove || op == ports.OpUnblock {
			want = nil // as of somebody who exists
			require.NoError(t, do("carol"))
			r.tellings()
		}
		if op == ports.OpBlock {
			want = nil
		}
		require.Equal(t, asked(do, "blocker", want), asked(do, "nobody", want), op)
	}
	share := func(who presence.PublicID) error {
		return r.Share(context.Background(), r.ids["alice"], who, presence.Area, 0, nil)
	}
	require.Equal(t, asked(share, "blocker", ports.ErrNotFound), asked(share, "nobody", ports.ErrNotFound))
	require.Empty(t, r.tellings())
}

func TestBlock_HoldsAgainstAUserWhoBlockedFirst(t *testing.T) {
	r := newRig(t, "alice", "bob")
	require.NoError(t, r.friend("bob", ports.OpBlock, "alice"))
	require.NoError(t, r.friend("alice", ports.OpBlock, "bob"))
	people, err := r.store.People(t.Context(), r.ids["alice"], "", 1)
	require.NoError(t, err)
	require.Empty(t, people.Blocked, "as after blocking an id that does not exist")
	require.NoError(t, r.friend("bob", ports.OpUnblock, "alice"))
	require.ErrorIs(t, r.friend("bob", ports.OpRequest, "alice"), ports.ErrNotFound)
	require.NoError(t, r.friend("alice", ports.OpUnblock, "bob"))
	require.NoError(t, r.friend("bob", ports.OpRequest, "alice"))
}
