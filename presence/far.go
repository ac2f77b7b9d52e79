package presence

// FarError is the most by which the pin of a far friend may differ from the position that
// the friend last shared, in metres. It includes the size of an area.
func FarError(n *Near) float64 {
	bound := max(500, 0.05*float64(n.Distance))
	if n.Position.Precision == Area {
		return max(bound, AreaGrid.Reach())
	}
	return bound
}
