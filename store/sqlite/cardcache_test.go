package sqlite

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/presence"
)

func TestCardCache_FollowsWrites(t *testing.T) {
	db, ctx := openNew(t, Options{}), t.Context()
	u, _, err := db.Ensure(ctx, "alice", 1)
	require.NoError(t, err)
	expect := func(want ...presence.Person) {
		t.Helper()
		for range 2 { // before and after a login has cached the card
			got, err := db.Cards(ctx, []presence.PublicID{"alice"})
			require.NoError(t, err)
			require.Equal(t, want, got)
			_, _ = db.User(ctx, "alice")
		}
	}
	expect()
	_, err = db.SetCard(ctx, u.ID, presence.CardChange{Name: new("Alice")})
	require.NoError(t, err)
	expect(presence.Person{User: "alice", Card: presence.Card{Name: "Alice"}})
	_, err = db.Erase(ctx, u.ID)
	require.NoError(t, err)
	expect()
}
