package actorbench

import (
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"sync"

	"github.com/kith-nearby/kith/bench/internal/population"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/wire"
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

func (*clients) Welcome(presence.ConnID, *presence.Welcome) {}
func (*clients) Notify(presence.ConnID, presence.Notice)    {}
func (*clients) Close(presence.ConnID, presence.CloseCode)  {}

func (c *clients) Push(conn presence.ConnID, change *presence.Change) {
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
	near presence.Near
}

func (v view) find(user presence.PublicID) (i int, name [16]byte) {
	copy(name[:], user)
	for i < len(v) && v[i].name != name {
		i++
	}
	return i, name
}

func (v view) apply(change *presence.Change) view {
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

type shown struct {
	User     string
	Lat, Lng float64
	Distance float64 `json:"distance_m"`
}

// check compares the encoded sampled views with brute force, and returns their mean size.
// Between the radius and the exit radius a friend may be shown or not.
func (c *clients) check(p *population.Population, step int) (float64, error) {
	total := 0
	for user, view := range c.views {
		var near []presence.Near
		for _, e := range view {
			near = append(near, e.near)
		}
		var frame struct{ Near []shown }
		if err := json.Unmarshal(wire.AppendFriends(nil, 1, true, near, nil), &frame); err != nil {
			return 0, err
		}
		found := 0
		for _, friend := range p.Friends(user) {
			at, name := p.At(friend, step), population.Name(friend)
			distance := Haversine(p.At(user, step), at)
			i := slices.IndexFunc(frame.Near, func(s shown) bool { return s.User == name })
			if i < 0 {
				if distance < population.Radius-0.001 {
					return 0, fmt.Errorf("user %d does not see friend %d", user, friend)
				}
				continue
			}
			found++
			s := frame.Near[i]
			got, _ := geo.FromDegrees(s.Lat, s.Lng)
			if got != at || math.Abs(s.Distance-distance) > 0.06 || distance > float64(presence.ExitRadius(population.Radius))+0.001 {
				return 0, fmt.Errorf("user %d has a wrong entry for friend %d", user, friend)
			}
		}
		if total += found; found != len(view) {
			return 0, fmt.Errorf("user %d sees somebody who is not a friend", user)
		}
	}
	return float64(total) / float64(len(c.views)), nil
}
