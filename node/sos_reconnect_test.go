package node

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// Ben reconnects while the stored position of the SOS waits for its next write.
func TestSOS_OfAReconnectIsNotBehindTheDot(t *testing.T) {
	onOneAndThreeNodes(t, func(t *testing.T, tw *town) {
		tw.start(defaultPresence, often).befriend("ann", "ben")
		e := &emergency{town: tw}
		phone, ben := tw.as("ann", len(tw.slots)-1).connect("phone"), tw.as("ben", 0).connect("map").at(0)
		e.send(phone, e.fix(0))
		e.press(phone)
		for _, north := range []float64{60, 120, 180} {
			e.send(phone, e.fix(north))
		}
		ben.hangUp()
		ben = tw.as("ben", 0).connect("map")
		tw.wait(time.Second)
		require.True(t, ben.saw("ann", 180))
		for _, call := range e.calls(ben) {
			require.InDelta(t, 180, metresNorth(call.Lat), 1)
		}
	})
}
