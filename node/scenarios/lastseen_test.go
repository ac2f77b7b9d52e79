package scenarios

import (
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/presence"
)

// Ann's actor knows of the report, which the store does not have when the friendship begins.
func TestLastSeen_TellsOfNoReportBeforeTheFriendship(t *testing.T) {
	onOneAndThreeNodes(t, func(t *testing.T, tw *town) {
		tw.start(defaultPresence).befriend("ann", "cy")
		phone := tw.as("ann", 0).connect("phone").at(0)
		tw.wait(6 * time.Minute)
		began := presence.Area.TimeFor(presence.Millis(tw.now.now().UnixMilli()))
		tw.befriend("ann", "bob")
		lastSeen := func() presence.Millis {
			return decodeAs[struct {
				Friends []struct {
					LastSeen presence.Millis `json:"last_seen"`
				}
			}](t, tw.ask("bob", http.MethodGet, "/v1/me", nil)).Friends[0].LastSeen
		}
		require.GreaterOrEqual(t, lastSeen(), began)

		phone.hangUp()
		tw.wait(15 * time.Minute)
		require.Zero(t, lastSeen())
	})
}
