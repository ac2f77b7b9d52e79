package scenarios

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/sdk/go/kith"
)

// A socket has reported after the HTTP-only phone, and does not come back after the restart.
func TestTrackers_RestoreThePositionOfTheLeadingDevice(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.start()
		tw.befriend("anna", "bob")
		anna, bob := tw.phone("anna", false), tw.phone("bob", false)
		for _, p := range []*phone{anna, bob} {
			p.moves(0)
			p.send()
		}
		tw.later(time.Minute)
		laptop := tw.person("anna", "laptop")
		laptop.at(2_000)
		var before kith.Friend
		eventually(t, func() bool {
			before = bob.seen()["anna"]
			return before.TS/1000 > anna.tst
		}, "the laptop leads")
		laptop.leave()
		tw.restart()
		eventually(t, func() bool { return len(bob.seen()) == 1 })
		require.InDelta(t, before.Lat, bob.seen()["anna"].Lat, 1e-6)
	})
}
