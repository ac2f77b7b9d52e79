package appregion

import (
	"slices"

	"github.com/kith-nearby/kith/internal/model"
)

// step is the difference between the values for consecutive ranks.
const step = model.LeftRegion + 1

const _ = model.LeftRegion + step*model.MaxGeofences // the highest rank must fit

// Join returns r for the place id, which is one of places.
func Join(r model.Region, id model.PlaceID, places []model.OwnPlace) model.Region {
	for i := range places {
		if places[i].ID <= id {
			r += step
		}
	}
	return r
}

// Split reverses Join. The id is empty if r names no place.
func Split(r model.Region, fences []model.Fence) (model.Region, model.PlaceID) {
	rank := int(r / step)
	if rank == 0 || rank > len(fences) {
		return r % step, ""
	}
	ids := make([]model.PlaceID, len(fences))
	for i := range fences {
		ids[i] = fences[i].ID
	}
	slices.Sort(ids)
	return r % step, ids[rank-1]
}
