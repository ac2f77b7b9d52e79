package roompos

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

func TestNewerThan(t *testing.T) {
	at := func(ts presence.Millis) *presence.Position { return &presence.Position{TS: ts} }
	for name, c := range map[string]struct {
		p, other Pair
		want     bool
	}{
		"both empty":                  {},
		"the other is empty":          {p: Pair{Area: at(1)}, want: true},
		"later":                       {Pair{at(2), at(0)}, Pair{at(1), at(0)}, true},
		"the same time":               {Pair{Exact: at(2)}, Pair{Exact: at(2)}, false},
		"an area of the same tick":    {Pair{Exact: at(2)}, Pair{Area: at(0)}, false},
		"an area of the earlier tick": {Pair{Exact: at(presence.AreaTick)}, Pair{Area: at(0)}, true},
	} {
		require.Equal(t, c.want, c.p.NewerThan(c.other), name)
	}
}

func TestForTracker(t *testing.T) {
	state := &model.RoomView{Peers: []presence.RoomPeer{{User: "hidden"}}}
	for i := range 300 {
		at := &presence.Position{At: geo.Point{Lat: int32(1000 * i)}, TS: presence.Millis(i)}
		state.Absent = append(state.Absent, presence.RoomPeer{User: presence.PublicID(fmt.Sprint(i)), Position: at})
	}
	require.Equal(t, state.Absent[1:101], ForTracker(state, "0", state.Absent[0].Position))
	require.ElementsMatch(t, state.Absent[200:], ForTracker(state, "0", nil))
}
