package user

import "github.com/kith-nearby/kith/internal/model"

// A client keeps the view of its previous session until the first one of this session replaces it, which
// takes a position. If the client's report gives none, it would go on showing friends who have moved or hidden.

// emptyViewAfter gives an empty view to the connection whose report has left the user without a position.
func (t *turn) emptyViewAfter(b *model.Batch) {
	if b.More || overHTTP(b.Conn) { // a newer fix follows, or there is no view
		return
	}
	t.emptyView(b.Conn)
}

// emptyView tells a connection, or with 0 all, that nobody is near a user without a position.
func (t *turn) emptyView(conn model.ConnID) {
	if t.position == nil {
		t.pushFull(conn)
	}
}
