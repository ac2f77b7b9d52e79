package account

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/presence"
)

func TestReread_ChangesMayArriveInReverse(t *testing.T) {
	r := newRig(t, "alice", "bob", "eve")
	ctx, alice := t.Context(), r.ids["alice"]
	var changes []*presence.Me
	r.Store = r.store.Store
	r.Tell = func(to actors.Address, m actors.Message) {
		if n, ok := m.(*actors.Noticed); ok && to == actors.User(alice) && n.Notice.Me != nil {
			changes = append(changes, n.Notice.Me)
		}
	}
	require.NoError(t, r.friend("bob", ports.OpRequest, "alice"))
	require.NoError(t, r.friend("alice", ports.OpAccept, "bob"))
	require.NoError(t, r.Share(ctx, alice, "bob", presence.Area, 0, nil))
	for _, mode := range []presence.Mode{presence.Area, presence.None} {
		require.NoError(t, r.SetFriends(ctx, "alice", "eve", mode == presence.Area))
		require.NoError(t, r.SetCard(ctx, alice, named(mode.String())))
		require.NoError(t, r.Share(ctx, alice, "", mode, 0, nil))
	}
	for _, change := range slices.Backward(changes) {
		r.Reread(ctx, alice, change, r.mineOf("alice").apply)
	}
	r.requireMine(t, "alice")
}
