package account

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
)

func named(name string) model.CardChange { return model.CardChange{Name: &name} }

// TestAccounts_ANewNameIsToldToWhoeverSeesIt: and to nobody if it is the old one.
func TestAccounts_ANewNameIsToldToWhoeverSeesIt(t *testing.T) {
	r := newRig(t, "alice", "bob", "eve", "stranger")
	require.NoError(t, r.SetFriends(t.Context(), "alice", "bob", true))
	require.NoError(t, r.friend("alice", ports.OpRequest, "eve"))
	r.tellings()
	require.NoError(t, r.SetCard(t.Context(), r.ids["alice"], named("Alice")))
	require.ElementsMatch(t, []string{"bob: notice 4 of alice", "eve: notice 4 of alice"}, r.tellings())
	require.NoError(t, r.SetCard(t.Context(), r.ids["alice"], named("Alice")))
	require.Empty(t, r.tellings())
	_, self, err := r.Login(t.Context(), "alice")
	require.NoError(t, err)
	require.Equal(t, "Alice", self.Card.Name)
}
