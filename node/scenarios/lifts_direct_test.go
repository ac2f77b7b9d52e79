package scenarios

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/presence"
)

// A Go program can change a share without the gateway, which dates the choices of clients.
func TestShare_ADirectCallKeepsARestrictedFixWithheld(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		friend presence.PublicID
		mode   presence.Mode
	}{
		"a hide":                 {"", presence.None},
		"a hide from one friend": {"ann", presence.None},
		"an area":                {"", presence.Area},
	} {
		t.Run(name, func(t *testing.T) {
			onOneAndThreeNodes(t, func(t *testing.T, tw *town) {
				tw.start(farFriends)
				tw.befriend("ann", "bob")
				ann, bob := tw.watcher("ann"), tw.phone("bob", false)
				share := func(mode presence.Mode) {
					require.NoError(t, tw.node.Accounts.Share(t.Context(), tw.id("bob"), c.friend, mode, 0, nil))
					tw.wait(5 * time.Second)
				}
				report := func(metres float64) {
					bob.moves(metres)
					bob.send()
					tw.wait(5 * time.Second)
				}
				share(c.mode)
				report(100_000)
				share(presence.Exact)
				require.NotEqual(t, "exact", ann.Far()["bob"].Precision)
				report(10)
				require.Equal(t, "exact", ann.Far()["bob"].Precision)
			})
		})
	}
}
