package user_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
)

// coarsely makes a fix too inaccurate to bring anybody into a view.
func coarsely(f *model.Fix) { f.Accuracy = 9000 }

// A phone that wakes up often sends a coarse fix first, and a precise one soon after it.
func TestU8_SpeedIsMeasuredFromTheLastPreciseFix(t *testing.T) {
	const farAway, nearby = 20_000, 300
	for name, c := range map[string]struct {
		journey func(*household)
		want    []bool
	}{
		"after a coarse fix": {func(h *household) {
			h.pass(8 * time.Minute)
			h.report("phone", nearby, coarsely)
		}, []bool{true}},
		"after coarse fixes on the way": {func(h *household) {
			for north := float64(farAway); north > nearby; north -= 600 {
				h.report("phone", north, coarsely)
			}
		}, []bool{true}},
		"after a coarse fix at the old point, with a second device": {func(h *household) {
			h.report("tablet", farAway)
			h.pass(8 * time.Minute)
			h.report("phone", farAway, coarsely)
		}, []bool{true}},
		"with a second device": {func(h *household) {
			h.report("tablet", farAway)
			h.pass(8 * time.Minute)
			h.report("phone", nearby, coarsely)
		}, []bool{true}},
		"at a new home": {func(h *household) {
			h.pass(8 * time.Minute)
			h.report("phone", nearby, coarsely)
			h.handOver()
		}, []bool{true}},
		"too fast all the same": {func(h *household) { h.report("phone", nearby, coarsely) }, nil},
	} {
		t.Run(name, func(t *testing.T) {
			h := newHousehold(t)
			h.report("phone", farAway)
			h.hooks = nil
			c.journey(h)
			h.report("phone", nearby)
			h.published(c.want...)
		})
	}
}

// While a map is open, a message that arrives just before the timer of a held fix is handled in one step with that fix.
func TestU2_FriendWhoLeavesAndReturnsInOneStepStays(t *testing.T) {
	tw := newTown(t, 8047, "ann", "bob")
	tw.cfg.MaxSpeed, tw.cfg.Far = 100, true
	screens := map[model.ConnID]*client{tw.connect("ann", "phone"): {welcome: true}, tw.connect("ann", "desk"): {welcome: true}}
	tw.world.Watch = func(_ actors.Address, e *actors.Effect) {
		if screen := screens[protocol.ArgsOf(e).Conn]; e.Kind == protocol.PushEffect && screen != nil {
			screen.push(protocol.ArgsOf(e).Change)
		}
	}
	home := point(t, 52.52, 13.405)
	tw.connect("bob", "phone")
	tw.world.Send(tw.at("bob"), &protocol.SetRadius{Radius: 20_000}) // so that he reports from beyond ann's radius
	tw.world.Send(tw.at("ann"), &protocol.WatchFar{Conn: tw.phones["ann"], On: true})
	tw.fix("bob", geo.Offset(home, 6000, 0))
	tw.wait(time.Minute)
	tw.fix("ann", home)

	tw.world.After(tw.cfg.JumpHold, func() { tw.fix("bob", geo.Offset(home, 9000, 0)) })
	tw.fix("ann", geo.Offset(home, 6000, 0))
	tw.wait(5 * time.Second)
	require.Len(t, tw.inspect("ann").Near, 1)
	for _, screen := range screens {
		require.InDelta(t, 3000, screen.view["bob"].Distance, 10)
		require.Empty(t, screen.faults)
	}
}
