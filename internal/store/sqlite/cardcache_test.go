package sqlite

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store/internal/sqlstore"
	"github.com/kith-nearby/kith/presence"
)

func TestCardCache_FollowsWrites(t *testing.T) {
	db, ctx := openNew(t, Options{}), t.Context()
	u, _, err := db.Ensure(ctx, "alice", 1)
	require.NoError(t, err)
	expect := func(want ...model.Person) {
		t.Helper()
		for range 2 { // before and after a login has cached the card
			got, err := db.Cards(ctx, []presence.PublicID{"alice"})
			require.NoError(t, err)
			require.Equal(t, want, got)
			_, _ = db.User(ctx, "alice")
		}
	}
	expect()
	_, err = db.SetCard(ctx, u.ID, model.CardChange{Name: new("Alice")})
	require.NoError(t, err)
	expect(model.Person{User: "alice", Card: presence.Card{Name: "Alice"}})
	_, err = db.Erase(ctx, u.ID)
	require.NoError(t, err)
	expect()
}

// The change log can announce a new name before the write has returned.
func TestCardCache_IsCurrentFromTheCommitOn(t *testing.T) {
	db, ctx := openNew(t, Options{}), t.Context()
	_, _, err := db.Ensure(ctx, "alice", 1)
	require.NoError(t, err)
	var got []model.Person
	write := sqlstore.Write{Lock: sqlstore.Accounts, Committed: func() { got, _ = db.Cards(ctx, []presence.PublicID{"alice"}) }}
	require.NoError(t, backend{db}.Write(ctx, write, func(ctx context.Context, tx sqlstore.Tx) error {
		if _, err := db.User(ctx, "alice"); err != nil {
			return err
		}
		_, err := tx.ExecContext(ctx, "UPDATE user SET name = 'Alice'")
		return err
	}))
	require.Equal(t, []model.Person{{User: "alice", Card: presence.Card{Name: "Alice"}}}, got)
}
