package scenarios

import (
	"net/http"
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

func TestSOS_AFormerFriendCannotMarkItAsSeen(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		e := newEmergency(tw)
		phone := e.as("ann", 0).connect("phone")
		e.send(phone, e.fix(0))
		e.press(phone)
		require.Equal(t, "ok", phone.request(msg{"type": "friend", "op": "block", "user": "ben"})["type"])
		e.drive(phone, 600, 1200)

		e.as("ben", 0).expect(http.StatusNotFound, "PUT /v1/me/sos/seen/ann", nil)
		e.as("cy", 0).ok(http.MethodPut, "/v1/me/sos/seen/ann", nil)
	})
}
