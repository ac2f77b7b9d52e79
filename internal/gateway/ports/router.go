package ports

import (
	"context"
	"net"
	"net/http"
	"strings"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// Router finds a user's home: the one node of a cluster that serves all the user's
// sockets and calls. See docs/design/cluster.md#routing.
type Router interface {
	// Route returns the node to forward to, or nil to serve locally. ErrUnavailable.
	Route(ctx context.Context, q RouteQuery) (Peer, error)
}

// RouteQuery describes an authenticated socket or call.
type RouteQuery struct {
	User      presence.UserID
	Public    presence.PublicID
	Device    model.DeviceID // of a socket, which may take the user's home along; "" = a call
	Claim     bool           // it makes the user present, so a user without a home gets one
	Forwarded bool           // it came from another node and must not be forwarded again
}

// Peer is another node. Requests sent to it reach its Forwarded handler.
type Peer interface {
	http.RoundTripper
	// Dial opens an HTTP/1.1 connection, which is closed if the node leaves the cluster.
	// Its Close must not block.
	Dial(ctx context.Context) (net.Conn, error)
}

// PartialError accompanies a result that is valid except for what these nodes know.
type PartialError struct{ Nodes []string }

func (e *PartialError) Error() string { return "no answer from " + strings.Join(e.Nodes, ", ") }
