package account

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// unfinished is a store that is too slow in removing history, or full.
type unfinished struct {
	store.Database
	err    error // nil = it is not
	waited []presence.UserID
}

func (c *unfinished) EraseHistory(ctx context.Context, id presence.UserID) error {
	c.waited = append(c.waited, id)
	if c.err != nil {
		return c.err
	}
	return c.Database.EraseHistory(ctx, id)
}

func TestAccounts_Erase(t *testing.T) {
	r := newRig(t, "alice", "bob", "eve")
	require.NoError(t, r.SetFriends(t.Context(), "alice", "bob", true))
	require.NoError(t, r.SetFriends(t.Context(), "alice", "eve", true))
	ids, err := r.Accounts.Names.Resolve(t.Context(), []presence.PublicID{"alice"})
	require.NoError(t, err)
	require.Equal(t, r.ids["alice"], ids[0])
	r.tellings()
	require.NoError(t, r.Erase(t.Context(), r.ids["alice"]))
	require.Equal(t, []string{"alice: *protocol.Erased", "bob: friends=false with alice offline", "eve: friends=false with alice offline"}, r.tellings())
	ids, err = r.Accounts.Names.Resolve(t.Context(), []presence.PublicID{"alice"})
	require.NoError(t, err)
	require.Zero(t, ids[0])
	require.ErrorIs(t, r.EraseUser(t.Context(), "alice"), ports.ErrNotFound)
	require.ErrorIs(t, r.Erase(t.Context(), r.ids["alice"]), ports.ErrNotFound)
	require.Empty(t, r.tellings())
}

// TestAccounts_AnEraseThatIsCutHasHiddenTheUser: whatever becomes of the history,
// everybody is told, and before it is turned to.
func TestAccounts_AnEraseThatIsCutHasHiddenTheUser(t *testing.T) {
	for _, fault := range []error{context.DeadlineExceeded, store.ErrUnavailable} {
		r := newRig(t, "alice", "bob")
		require.NoError(t, r.SetFriends(t.Context(), "alice", "bob", true))
		r.tellings()
		c := &unfinished{Database: r.store, err: fault}
		r.Accounts.Store = c
		cut := r.Erase(t.Context(), r.ids["alice"])
		require.ErrorIs(t, cut, ports.ErrUnavailable)
		require.ErrorIs(t, cut, ports.ErrHistoryLeft)
		require.Equal(t, []string{"alice: *protocol.Erased", "bob: friends=false with alice offline"}, r.tellings())
		_, err := r.GetUser(t.Context(), "alice")
		require.ErrorIs(t, err, ports.ErrNotFound)
		_, err = c.Friends(t.Context(), r.ids["alice"])
		require.ErrorIs(t, err, store.ErrNotFound)
		list, err := r.Friends(t.Context(), "bob")
		require.NoError(t, err)
		require.Empty(t, list)
	}
}

// leftOver is a store in which the history of one erased user stays until it is
// waited for.
type leftOver struct {
	*unfinished
	public presence.PublicID
	id     presence.UserID
}

func (l *leftOver) Erasing(_ context.Context, public presence.PublicID) (presence.UserID, error) {
	if public != l.public || len(l.waited) > 1 {
		return 0, store.ErrNotFound
	}
	return l.id, nil
}

// TestAccounts_AskingAgainWaitsForTheRest: of an erase under way the operator gets
// the end, and not_found only once nothing is left.
func TestAccounts_AskingAgainWaitsForTheRest(t *testing.T) {
	r := newRig(t, "alice")
	c := &unfinished{Database: r.store, err: store.ErrUnavailable}
	r.Accounts.Store = &leftOver{c, "alice", r.ids["alice"]}
	require.ErrorIs(t, r.EraseUser(t.Context(), "alice"), ports.ErrUnavailable)
	r.tellings()
	c.err = nil
	require.NoError(t, r.EraseUser(t.Context(), "alice"))
	require.Equal(t, []presence.UserID{r.ids["alice"], r.ids["alice"]}, c.waited)
	require.Empty(t, r.tellings(), "everybody knows")
	require.ErrorIs(t, r.EraseUser(t.Context(), "alice"), ports.ErrNotFound)
	require.ErrorIs(t, r.EraseUser(t.Context(), "nobody"), ports.ErrNotFound)
}
