package actorbench

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math"

	"github.com/kith-nearby/kith/bench/internal/population"
	"github.com/kith-nearby/kith/geo"
)

type frameEntry struct {
	User     string
	Lat, Lng float64
	Distance float64 `json:"distance_m"`
	Bearing  float64 `json:"bearing_deg"`
}

// CheckFrames applies frames as a client does and compares the view with brute force.
// Between the radius and the exit radius a friend may be shown or not. course must not
// share code with what wrote the frames. A bearing of NaN matches any.
func CheckFrames(p *population.Population, user, step int, frames []byte, course func(from, to geo.Point) (distance, bearing float64)) error {
	view := map[string]frameEntry{}
	for in := json.NewDecoder(bytes.NewReader(frames)); in.More(); {
		var frame struct{ Near, Gone []frameEntry }
		if err := in.Decode(&frame); err != nil {
			return fmt.Errorf("frames of user %d: %w", user, err)
		}
		for _, e := range frame.Near {
			view[e.User] = e
		}
		for _, e := range frame.Gone {
			delete(view, e.User)
		}
	}
	for _, friend := range p.Friends(user) {
		from, to := p.At(user, step), p.At(friend, step)
		e, shown := view[population.Name(friend)]
		delete(view, e.User)
		at, _ := geo.FromDegrees(e.Lat, e.Lng)
		distance, bearing := course(from, to)
		turn := math.Remainder(e.Bearing-bearing, 360)
		switch {
		case !shown && distance < population.Radius-0.001:
			return fmt.Errorf("user %d does not see friend %d", user, friend)
		case shown && (at != to || distance > population.Radius*1.05+0.001 || math.Abs(e.Distance-distance) > 0.06 || math.Abs(turn) > 0.06):
			return fmt.Errorf("user %d has a wrong entry for friend %d", user, friend)
		}
	}
	if len(view) > 0 {
		return fmt.Errorf("user %d sees somebody who is not a friend", user)
	}
	return nil
}
