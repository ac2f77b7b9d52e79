package user_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/testkit/worldtest"
	"github.com/kith-nearby/kith/presence"
)

// withLastCell is a store that has the same last cell for every user.
type withLastCell struct {
	worldtest.Loader
	cell geo.Point
}

func (l withLastCell) LoadFriends(id presence.UserID) *protocol.FriendsLoaded {
	m := l.Loader.LoadFriends(id)
	m.Places = []model.Place{{Cell: l.cell}}
	return m
}

// The stored cell can be from a time in which the friend was blocked.
func TestU26_TheFirstPreciseAreaDoesNotRevealTheStoredCell(t *testing.T) {
	changesSeen := func(storedAway float64) (seen []string) {
		tw := newFarTown(t)
		there := presence.AreaGrid.Snap(geo.Offset(tw.home, 100_000, 0))
		tw.world.Loader = withLastCell{tw.world.Loader, presence.AreaGrid.Snap(geo.Offset(there, storedAway, 0))}
		tw.share("bob", "ann", presence.Area, 0)
		tw.restart("bob")
		tw.fix("bob", there, accuracy(1500))
		tw.look(true)
		tw.wait(time.Second)
		require.EqualValues(t, 2000, tw.screen.view["bob"].Position.Accuracy)

		watch := tw.world.Watch
		tw.world.Watch = func(from actors.Address, e *actors.Effect) {
			watch(from, e)
			if e.Kind == protocol.PushEffect && from == tw.at("ann") && protocol.ArgsOf(e).Change.Far != nil {
				seen = append(seen, fmt.Sprintf("%d shown, %d gone", len(protocol.ArgsOf(e).Change.Far.Near), len(protocol.ArgsOf(e).Change.Far.Gone)))
			}
		}
		tw.fix("bob", there, accuracy(10))
		tw.wait(time.Second)
		require.False(t, presence.IsSet(tw.screen.view["bob"].Position.Accuracy), "the coarse accuracy is withdrawn")
		return seen
	}
	require.Equal(t, changesSeen(3000), changesSeen(0))
}

// A session gets its first backlog before it has read the shares.
func TestU26_TheFirstAreaDoesNotRevealADistanceWithinCells(t *testing.T) {
	shown := func(inwards float64) geo.Point {
		tw := newFarTown(t)
		first := presence.AreaGrid.Snap(geo.Offset(tw.home, 100_000, 0))
		second := presence.AreaGrid.Snap(geo.Offset(first, 3000, 0))
		good, coarse := geo.Offset(first, inwards, 0), geo.Offset(second, -inwards, 0)
		require.Equal(t, first, presence.AreaGrid.Snap(good))
		require.Equal(t, second, presence.AreaGrid.Snap(coarse))

		tw.share("bob", "ann", presence.Area, 0)
		tw.restart("bob")
		now := presence.Millis(tw.world.Now.UnixMilli())
		// The good fix defers the coarse one within twice this accuracy.
		metres := float32(geo.Distance(first, second) / 2)
		tw.batch("bob",
			model.Fix{At: good, Seq: 10, TS: now - 10_000, Accuracy: 10},
			model.Fix{At: coarse, Seq: 11, TS: now, Accuracy: metres})
		tw.look(true)
		tw.wait(time.Second)
		return tw.screen.view["bob"].Position.At
	}
	require.Equal(t, shown(200), shown(-200))
}
