package account

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

func TestRequests_AnAskerHasALimit(t *testing.T) {
	var asked []presence.PublicID
	for i := range store.MaxOpenRequests {
		asked = append(asked, presence.PublicID(fmt.Sprint("user", i)))
	}
	r := newRig(t, append(asked, "asker", "alice", "bob")...)
	for _, user := range asked {
		require.NoError(t, r.friend("asker", ports.OpRequest, user))
	}
	require.ErrorIs(t, r.friend("asker", ports.OpRequest, "alice"), ports.ErrTooMany)
	require.NoError(t, r.friend("asker", ports.OpRequest, asked[0]), "a repeat adds nothing")
	require.NoError(t, r.friend("bob", ports.OpRequest, "asker"))
	require.NoError(t, r.friend("asker", ports.OpRequest, "bob"), "this accepts")
	require.NoError(t, r.friend("asker", ports.OpRemove, asked[0]))
	require.NoError(t, r.friend("asker", ports.OpRequest, "alice"))
}
