package appregion

import (
	"slices"

	"github.com/kith-nearby/kith/presence"
)

// step is the difference between the values for consecutive ranks.
const step = presence.LeftRegion + 1

const _ = presence.LeftRegion + step*presence.MaxGeofences // the highest rank must fit

// Join returns r for the place id, which is one of places.
func Join(r presence.Region, id presence.PlaceID, places []presence.OwnPlace) presence.Region {
	for i := range places {
		if places[i].ID <= id {
			r += step
		}
	}
	return r
}

// Split reverses Join. The id is empty if r names no place.
func Split(r presence.Region, fences []presence.Fence) (presence.Region, presence.PlaceID) {
	rank := int(r / step)
	if rank == 0 || rank > len(fences) {
		return r % step, ""
	}
	ids := make([]presence.PlaceID, len(fences))
	for i := range fences {
		ids[i] = fences[i].ID
	}
	slices.Sort(ids)
	return r % step, ids[rank-1]
}
