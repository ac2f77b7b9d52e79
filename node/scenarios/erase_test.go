package scenarios

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/account"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// unfinished is a store that does not come to the end of a history.
type unfinished struct{ store.Database }

func (unfinished) EraseHistory(context.Context, presence.UserID) error {
	return context.DeadlineExceeded
}

// TestErase_CutInARealNode: friends see the erased user go, the clients are closed,
// and the caller is told that it is not done.
func TestErase_CutInARealNode(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.start()
		tw.befriend("alice", "bob")
		alice, bob := tw.person("alice", "phone"), tw.person("bob", "phone")
		alice.at(0)
		bob.at(100)
		bob.sees("near alice")
		alice.sees("near bob")
		is := tw.node.Accounts
		cut := &account.Accounts{Store: unfinished{is.Store}, Names: is.Names, Tell: is.Tell, TellRooms: is.TellRooms, Now: is.Now}
		id, _, err := is.Login(t.Context(), "alice")
		require.NoError(t, err)
		require.ErrorIs(t, cut.Erase(t.Context(), id), ports.ErrUnavailable)
		bob.sees("gone alice offline")
		eventually(t, func() bool { return len(alice.disconnects()) > 0 }, "4001")
		_, sees := bob.View()["alice"]
		require.False(t, sees)
	})
}
