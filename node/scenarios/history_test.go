package scenarios

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/node/config"
)

func TestHistory_Disabled(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.start(defaultPresence)
		tw.befriend("anna", "bob")
		tw.befriend("carl", "bob")
		anna, carl, bob := tw.trackingApp("anna"), tw.trackingApp("carl"), tw.phone("bob", false)
		anna.send("lat=52.501&lon=13.4&timestamp=NOW")
		tw.later(time.Hour)
		tw.close()
		tw.cfg.History = config.History{Enabled: new(false)}
		tw.open()

		fix := fmt.Sprintf("lat=52.502&lon=13.4&timestamp=%d", tw.now.now().Unix())
		anna.send(fix)
		carl.send(fix)
		for range 4 {
			tw.later(4 * time.Minute)
			anna.send("id=1&timestamp=NOW")
			carl.send(fix)
			bob.awaitStates(map[string]string{"anna": "idle", "carl": "idle"})
		}
		require.InDelta(t, 52.502, bob.seen()["anna"].Lat, 1e-6)
		require.Len(t, anna.history(), 1, "only the fix from before")
		require.Empty(t, carl.history())
	})
}

func TestHistory_AHeartbeatAfterADeletionShowsNoOlderPosition(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.start(defaultPresence)
		tw.befriend("anna", "bob")
		anna, bob := tw.trackingApp("anna"), tw.phone("bob", false)
		anna.send("lat=52.501&lon=13.4&timestamp=NOW")
		tw.later(time.Hour)
		anna.send("lat=52.502&lon=13.4&timestamp=NOW")
		last := anna.history()[1].TS
		status, body := tw.operator(http.MethodDelete, fmt.Sprintf("/v1/users/anna/history?from=%d&to=%d", last, last+1), nil)
		require.Equal(t, http.StatusNoContent, status, body)
		tw.later(3 * time.Hour)
		bob.awaitStates(nil)
		anna.send("id=1&timestamp=NOW")
		require.Empty(t, bob.states())
	})
}
