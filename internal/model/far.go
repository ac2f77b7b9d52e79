package model

import "github.com/kith-nearby/kith/presence"

// FarError is the most by which the pin of a far friend may differ from the position that
// the friend last shared, in metres. It includes the accuracy of the fix and the size of an area.
func FarError(n *Near) float64 {
	doubt := 0.0
	if n.Position.Accuracy > 0 {
		doubt = float64(min(n.Position.Accuracy, MaxAccuracy))
	}
	if n.Position.Precision == presence.Area {
		doubt += presence.AreaGrid.Reach()
	}
	if presence.IsSet(n.Distance) {
		doubt = max(doubt, 0.05*float64(n.Distance))
	}
	return max(500, doubt)
}
