package membership

import "github.com/kith-nearby/kith/geo"

// CellOwner returns the name of the node that runs a cell's actor.
func (o *Others) CellOwner(cell geo.Cell) string {
	if node := o.Cells.Owner(uint64(cell)); node != 0 {
		if m := o.Members.View().Find(node); m != nil {
			return m.Name
		}
	}
	return o.self.Name
}
