package user_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/user"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// watcher is bob, who has alice's area and notes which cells his client is shown,
// and when. Alice's phone is off by 25 m in each direction.
type watcher struct {
	*town
	rng    *rand.Rand
	places []model.Place // what the store has of alice
	cells  map[geo.Point]int
	shown  func(*presence.Position)
}

func newWatcher(t *testing.T, seed uint64) *watcher {
	w := &watcher{town: newTown(t, 50_000, "alice", "bob"), rng: rand.New(rand.NewPCG(seed, 1)), cells: map[geo.Point]int{}}
	w.shares[[2]presence.UserID{1, 2}] = model.Share{Mode: presence.Area}
	w.world.Loader = w
	w.world.Remember = func(id presence.UserID, r *protocol.Remembering) error {
		require.Equal(t, w.id("alice"), id)
		require.LessOrEqual(t, r.Index, len(w.places))
		w.places = append(w.places[:r.Index:r.Index], append([]model.Place{r.Place}, w.places[min(r.Index+1, len(w.places)):]...)...)
		return nil
	}
	w.shown = func(p *presence.Position) { w.cells[p.At]++ }
	watch := w.world.Watch
	w.world.Watch = func(from actors.Address, e *actors.Effect) {
		watch(from, e)
		if e.Kind == protocol.PushEffect && from == w.at("bob") {
			for _, n := range protocol.ArgsOf(e).Change.Near {
				w.shown(n.Position)
			}
		}
	}
	return w
}

func (w *watcher) LoadFriends(id presence.UserID) *protocol.FriendsLoaded {
	m := w.town.LoadFriends(id)
	if id == w.id("alice") {
		m.Places = w.places
	}
	return m
}

// noisy is where a phone at p says that it is.
func (w *watcher) noisy(p geo.Point) geo.Point {
	return geo.Offset(geo.Offset(p, w.rng.NormFloat64()*25, 0), w.rng.NormFloat64()*25, 90)
}

// rest is alice at home for d.
func (w *watcher) rest(home geo.Point, d time.Duration) {
	for end := w.world.Now.Add(d); w.world.Now.Before(end); w.wait(29_500 * time.Millisecond) {
		w.fix("alice", w.noisy(home), accuracy(8))
	}
}

// come is alice on her way home from a few kilometres away.
func (w *watcher) come(home geo.Point) {
	bearing, speed := w.rng.Float64()*360, 1.4+w.rng.Float64()*12
	for far := 1000 + w.rng.Float64()*3000; far > 0; far -= 30 * speed {
		w.fix("alice", w.noisy(geo.Offset(home, far, bearing)), accuracy(8))
		w.wait(29_500 * time.Millisecond)
	}
}

// restart ends the node, with all that it does not have in the store.
func (w *watcher) restart(home geo.Point) {
	w.world.Crash(w.at("alice"), w.at("bob"))
	w.connect("bob", "phone")
	w.fix("bob", geo.Offset(home, 9000, 45))
	w.connect("alice", "phone")
}

// homes are places where the grid is asked the most: 3 m from a corner, 3 m from
// each edge, and anywhere, at several latitudes and over the antimeridian.
func homes(t *testing.T, rng *rand.Rand) map[string]geo.Point {
	all := map[string]geo.Point{}
	for _, at := range [][2]float64{{0, 9}, {37.5, 127}, {-60, 179.999}, {80, -30}, {89.95, 10}} {
		middle := presence.AreaGrid.Snap(point(t, at[0], at[1]))
		edge := func(bearing float64) float64 { // metres from the middle
			far := 0.0
			for presence.AreaGrid.Snap(geo.Offset(middle, far+1, bearing)) == middle {
				far++
			}
			return far
		}
		north, east := edge(0), edge(90)
		for name, to := range map[string][2]float64{
			"corner": {north - 3, east - 3}, "north": {north - 3, 0}, "east": {rng.Float64() * 400, east - 3}, "west": {0, 3 - east},
			"anywhere": {(rng.Float64()*2 - 1) * north, (rng.Float64()*2 - 1) * east},
		} {
			all[fmt.Sprintf("%s at %v", name, at)] = geo.Offset(geo.Offset(middle, to[0], 0), to[1], 90)
		}
	}
	return all
}

// Who sees the cells of somebody at rest learns that one cell, however long they
// look, and not how near to its edges the home is.
func TestU4_WhoRestsIsToldInOneCell(t *testing.T) {
	seed := uint64(0)
	for name, home := range homes(t, rand.New(rand.NewPCG(7, 7))) {
		seed++
		w := newWatcher(t, seed)
		w.restart(home)
		w.rest(home, 8*time.Hour)
		require.Len(t, w.cells, 1, name)
	}
}

func TestU4_WhoComesHomeIsToldInTheSameCell(t *testing.T) {
	seed := uint64(100)
	for name, home := range homes(t, rand.New(rand.NewPCG(8, 8))) {
		seed++
		w := newWatcher(t, seed)
		w.restart(home)
		all := map[geo.Point]int{}
		for evening := range 30 {
			w.come(home)
			w.rest(home, time.Duration(presence.AreaTick)*time.Millisecond) // until the tick that she is there
			clear(w.cells)
			for range 4 {
				w.rest(home, time.Duration(5+w.rng.IntN(40))*time.Minute)
				switch w.rng.IntN(4) {
				case 0:
					w.restart(home)
				case 1:
					w.disconnect("alice", w.phones["alice"])
					w.wait(time.Duration(w.rng.IntN(120)) * time.Second)
					w.connect("alice", "phone")
				}
			}
			for cell := range w.cells {
				all[cell]++
			}
			require.Len(t, all, 1, "%s, evening %d, %v", name, evening, w.places)
		}
	}
}

// When what bob sees of alice changes, and the times in it, tell him nothing of when
// alice crossed an edge or reported.
func TestU4_AnAreaChangesAtTicks(t *testing.T) {
	home := point(t, 37.5, 127)
	w := newWatcher(t, 5)
	w.restart(home)
	w.rest(home, 10*time.Minute)
	changes := 0
	w.shown = func(p *presence.Position) {
		changes++
		w.cells[p.At]++
		require.Less(t, w.world.Now.UnixMilli()%int64(presence.AreaTick), int64(1000))
		require.Zero(t, p.TS%presence.AreaTick)
		require.Zero(t, p.Born, "it is in no latency figure")
	}
	look, tick := user.AreaLook{}, presence.Millis(0) // what GET /v1/me tells of her
	for n := range 400 {                              // in a car, then on foot, with a report now and then
		home = geo.Offset(home, float64(400-n)/2, 30)
		w.fix("alice", w.noisy(home), accuracy(8))
		w.wait(time.Duration(w.rng.IntN(40)) * time.Second)
		if n%50 == 0 {
			w.still("alice")
		}
		now, is := presence.Millis(w.world.Now.UnixMilli())/presence.AreaTick, w.inspect("alice").Area
		if now == tick {
			require.Equal(t, look, is)
		}
		look, tick = is, now
	}
	require.Greater(t, len(w.cells), 5)
	require.Greater(t, changes, 20)
}

// While the store cannot write, friends see where alice goes all the same.
func TestU4_AnAreaIsShownWithoutAStore(t *testing.T) {
	home := point(t, 37.5, 127)
	w := newWatcher(t, 6)
	w.world.Remember = func(presence.UserID, *protocol.Remembering) error { return errors.New("no") }
	w.restart(home)
	w.rest(home, time.Minute)
	require.Len(t, w.cells, 1)
	w.rest(geo.Offset(home, 4000, 30), 15*time.Minute)
	require.Len(t, w.cells, 2)
}
