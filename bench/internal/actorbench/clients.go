package actorbench

import (
	"math"
	"slices"
	"sync"

	"github.com/kith-nearby/kith/bench/internal/population"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/wire"
	"github.com/kith-nearby/kith/presence"
)

const sampledViews = 10_000

// clients encodes every push as the frame that a socket would send. For the first users,
// who are scattered over all towns, it also applies the pushes as a client does. The
// connection of user i is i+1.
type clients struct {
	frames sync.Pool
	views  []view // each is written by its user's actor only
}

func newClients(p *population.Population) *clients {
	c := &clients{views: make([]view, min(p.Users, sampledViews))}
	c.frames.New = func() any { return new([16 << 10]byte) }
	for i := range c.views {
		c.views[i] = make(view, 0, p.Near)
	}
	return c
}

func (*clients) Welcome(model.ConnID, *model.Welcome) {}
func (*clients) Notify(model.ConnID, model.Notice)    {}
func (*clients) Close(model.ConnID, model.CloseCode)  {}

func (c *clients) Push(conn model.ConnID, change *model.Change) {
	frame := c.frames.Get().(*[16 << 10]byte)
	wire.AppendFriends(frame[:0], 1000, change.Full, change.Near, change.Gone)
	c.frames.Put(frame)
	if int(conn) <= len(c.views) {
		c.views[conn-1] = c.views[conn-1].apply(change)
	}
}

type view []entry

type entry struct {
	name [16]byte // a copy, so that a search does not follow pointers
	near model.Near
}

func (v view) find(user presence.PublicID) (i int, name [16]byte) {
	copy(name[:], user)
	for i < len(v) && v[i].name != name {
		i++
	}
	return i, name
}

func (v view) apply(change *model.Change) view {
	if change.Full {
		v = v[:0]
	}
	for _, near := range change.Near {
		if i, name := v.find(near.Position.User); i < len(v) {
			v[i].near = near
		} else {
			v = append(v, entry{name, near})
		}
	}
	for _, gone := range change.Gone {
		if i, _ := v.find(gone.User); i < len(v) {
			v = slices.Delete(v, i, i+1)
		}
	}
	return v
}

// check compares the encoded sampled views with brute force, and returns their mean size.
func (c *clients) check(p *population.Population, step int) (float64, error) {
	textbook := func(from, to geo.Point) (float64, float64) { return Haversine(from, to), math.NaN() }
	total := 0
	for user, view := range c.views {
		var near []model.Near
		for _, e := range view {
			near = append(near, e.near)
		}
		if err := CheckFrames(p, user, step, wire.AppendFriends(nil, 1, true, near, nil), textbook); err != nil {
			return 0, err
		}
		total += len(view)
	}
	return float64(total) / float64(len(c.views)), nil
}
