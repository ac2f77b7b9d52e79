package user_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// After a silence, the area is that of the earlier fix until the next tick.
func TestU26_ARoomKeepsNoAreaFromBeforeABlockWasLifted(t *testing.T) {
	u := newFeedUser(t, 1)
	u.step(&protocol.Attach{Conn: 7, Device: "phone"})
	u.fix(0)
	u.load(presence.Area, 1)
	u.joinKeptRoom()
	u.tick(2 * time.Minute)
	require.NotNil(t, u.keptArea())

	lifted := u.in(0)
	u.step(&protocol.Lifted{Lift: model.Lift{Viewer: 2, Mode: presence.None, At: lifted, Block: true, Passive: true}})
	u.tick(u.cfg.StaleAfter)
	u.fix(5000)
	require.Nil(t, u.keptArea())
	u.tick(5 * time.Minute)
	require.Greater(t, u.keptArea().TS, lifted)
}

// Each read of the store brings the end of a timed hide again.
func TestU26_AnOldLiftDoesNotLetACoarseFixDecideWhoIsNear(t *testing.T) {
	tw, home := pairOf(t, 1000)
	tw.share("bob", "", presence.None, presence.Millis(tw.world.Now.Add(time.Minute).UnixMilli()))
	tw.wait(15 * time.Minute)
	tw.still("ann")
	tw.fix("bob", geo.Offset(home, 20_000, 0))
	tw.wait(5 * time.Minute)
	tw.fix("bob", home, accuracy(3000))
	require.Empty(t, tw.inspect("bob").Near)
	tw.world.Send(tw.at("bob"), &protocol.Resync{})
	tw.wait(time.Second)
	require.Empty(t, tw.inspect("bob").Near)
}
