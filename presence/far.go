package presence

import "math"

// FarError is the most by which the pin of a far friend may differ from the position that
// the friend last shared, in metres. It includes the accuracy of the fix and the size of an area.
func FarError(n *Near) float64 {
	doubt := 0.0
	if n.Position.Accuracy > 0 {
		doubt = float64(min(n.Position.Accuracy, MaxAccuracy))
	}
	if n.Position.Precision == Area {
		doubt += AreaGrid.Reach()
	}
	if IsSet(n.Distance) {
		doubt = max(doubt, 0.05*float64(n.Distance))
	}
	return max(500, doubt)
}

// Coarse reports whether p is too inaccurate to decide who is near.
func (p *Position) Coarse() bool { return p.Accuracy > CoarseAccuracy }

// AsArea returns p reduced to its cell of AreaGrid. Only a coarse accuracy is kept, rounded
// up to whole kilometres.
func (p *Position) AsArea() *Position {
	area := &Position{
		User: p.User, At: AreaGrid.Snap(p.At), TS: Area.TimeFor(p.TS), Accuracy: Unset(), Speed: Unset(), Heading: Unset(),
		Battery: p.Battery, State: p.State, Precision: Area, Lasts: p.Lasts,
	}
	if p.Coarse() {
		area.Accuracy = float32(1000 * math.Ceil(float64(p.Accuracy)/1000))
	}
	return area
}
