package scenarios

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// A node that does not answer shows whether it was asked.
func TestViews_OnlyHomesAreAsked(t *testing.T) {
	t.Parallel()
	tw, entry, other := routedPair(t, 0)
	require.NoError(t, entry.ImportFriends(t.Context(), func(yield func(store.Pair, error) bool) { yield(store.Pair{A: "bob", B: "carol"}, nil) }))
	tw.as("alice", 1).connect("default")
	ask := func(user presence.PublicID) (ports.Status, error) {
		all, err := entry.Views.Presence(t.Context(), []presence.PublicID{user, "nobody"})
		require.Len(t, all, 2)
		return all[0], err
	}
	alice, err := ask("alice")
	require.NoError(t, err)
	require.Equal(t, other.Instance().String(), alice.Node)

	other.Others.Peers.Close()
	partial := &ports.PartialError{Nodes: []string{"n1"}}
	_, err = ask("alice")
	require.Equal(t, partial, err)
	_, err = ask("bob")
	require.NoError(t, err, "he has no home")
	bob, err := entry.Store.User(t.Context(), "bob")
	require.NoError(t, err)
	me, err := entry.Accounts.Me(t.Context(), bob.ID, "")
	require.NoError(t, err)
	require.Equal(t, partial.Nodes, me.Partial)
	me, err = entry.Accounts.Me(t.Context(), bob.ID, "bob") // a page without friends who are online
	require.NoError(t, err)
	require.Len(t, me.Friends, 1)
	require.Empty(t, me.Partial)
	entry.Homes.Doubt()
	_, err = ask("bob")
	require.Equal(t, partial, err, "his entry may have been lost")
}
