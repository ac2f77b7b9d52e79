package user_test

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// spied is all that bob can find out about alice, who shares her area with him, while he
// tries what a client can: he is now here and now there by his own account, sees far or
// near, hangs up and comes back, and asks over HTTP. gap is for how many
// seconds alice's phone may be without a connection, and where says where she is.
func spied(t *testing.T, seed uint64, gap int, where func(now time.Time) geo.Point) (seen []string) {
	w := newWatcher(t, seed)
	w.cfg.MaxSpeed = 100
	note := func(format string, args ...any) {
		seen = append(seen, w.world.Now.Format("15:04:05.000 ")+fmt.Sprintf(format, args...))
	}
	says := func(n *model.Near) string {
		p := n.Position
		lat, lng := p.At.Degrees()
		return fmt.Sprintf("%v,%v %v m %v° ts=%d %v %v acc=%v speed=%v battery=%v entered=%t",
			lat, lng, n.Distance, n.Bearing, p.TS, p.State, p.Precision, p.Accuracy, p.Speed, p.Battery, n.Entered)
	}
	watch := w.world.Watch
	w.world.Watch = func(from actors.Address, e *actors.Effect) {
		watch(from, e)
		if e.Kind != protocol.PushEffect || from != w.at("bob") {
			return
		}
		for i := range protocol.ArgsOf(e).Change.Near {
			note("near %s full=%t", says(&protocol.ArgsOf(e).Change.Near[i]), protocol.ArgsOf(e).Change.Full)
		}
		for _, g := range protocol.ArgsOf(e).Change.Gone {
			note("gone %v full=%t", g.Reason, protocol.ArgsOf(e).Change.Full)
		}
	}
	middle := presence.AreaGrid.Snap(where(w.world.Now.Truncate(time.Hour).Add(-time.Second)))
	w.restart(middle)
	rng := w.rng
	for range 300 {
		if rng.IntN(5) == 0 {
			w.still("alice")
		} else {
			w.fix("alice", where(w.world.Now), accuracy(float32(5+rng.IntN(20))))
		}
		if rng.IntN(40) == 0 { // her phone loses its connection
			w.disconnect("alice", w.phones["alice"])
			w.wait(time.Duration(rng.IntN(gap)) * time.Second)
			w.connect("alice", "phone")
		}
		for range 3 {
			switch rng.IntN(8) {
			case 0, 1, 2, 3:
				w.fix("bob", geo.Offset(middle, rng.Float64()*3000, rng.Float64()*360))
			case 4:
				w.fix("bob", geo.Offset(middle, rng.Float64()*20_000, rng.Float64()*360))
			case 5:
				w.world.Send(w.at("bob"), &protocol.SetRadius{Radius: float32(100 + rng.IntN(3000))})
			case 6:
				w.disconnect("bob", w.phones["bob"])
				w.connect("bob", "phone")
			case 7:
				for _, near := range w.inspect("bob").Near {
					note("asked: %s", says(&near))
				}
				note("me: %+v", w.inspect("alice").Area)
			}
			w.wait(time.Duration(rng.IntN(15_000)) * time.Millisecond)
		}
	}
	return seen
}

// TestU4_AFriendWithTheAreaCannotTellWhereInIt: whatever bob does, and however well he
// measures what comes and when, it is the same wherever in her cell alice is.
func TestU4_AFriendWithTheAreaCannotTellWhereInIt(t *testing.T) {
	middle := presence.AreaGrid.Snap(point(t, 48.2, 16.37))
	corner := geo.Offset(geo.Offset(middle, 490, 0), 490, 90)
	require.Equal(t, middle, presence.AreaGrid.Snap(corner))
	rests := func(at geo.Point) func(time.Time) geo.Point { return func(time.Time) geo.Point { return at } }
	for seed := range uint64(5) {
		seen := spied(t, seed, 50, rests(middle)) // some sessions end
		require.Greater(t, len(seen), 200, "he sees her come and go")
		require.Equal(t, seen, spied(t, seed, 50, rests(corner)), "seed %d: at a corner", seed)

		rng, first := rand.New(rand.NewPCG(seed, 9)), time.Time{}
		walks := func(now time.Time) geo.Point {
			switch {
			case first.IsZero():
				first = now
				return middle
			case now.UnixMilli()%int64(presence.AreaTick) < 60_000 && now.Sub(first) > 5*time.Minute: // gone, and back before the next tick
				return geo.Offset(middle, 2500, rng.Float64()*360)
			}
			return geo.Offset(geo.Offset(middle, rng.Float64()*960-480, 0), rng.Float64()*960-480, 90)
		}
		require.Equal(t, spied(t, seed, 29, rests(middle)), spied(t, seed, 29, walks), "seed %d: on her way", seed)
	}
}
