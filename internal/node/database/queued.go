package database

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"time"

	"github.com/kith-nearby/kith/cluster"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/internal/node/peer"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// commitCall returns once a node has committed the fixes that it has queued for a user, or with 0 for everybody.
const commitCall peer.Call[presence.UserID, struct{}] = "commit-fixes"

const (
	queryWait    = time.Second     // then a query answers without the queued fixes
	deletionWait = 3 * time.Second // then a deletion fails
)

// Cluster is how Histories reaches the queues of other nodes.
type Cluster struct {
	View func() *cluster.View
	// Route returns the way to a user's home, or nil for this node.
	Route func(context.Context, ports.RouteQuery) (ports.Peer, error)

	to func(mesh.Node) http.RoundTripper
}

// Join makes h ask the other nodes, and answer them.
func (h *Histories) Join(net *peer.Net, c Cluster) {
	c.to = func(node mesh.Node) http.RoundTripper { return peer.Route{Net: net, Node: node} }
	h.cluster = &c
	commitCall.Handle(net, func(ctx context.Context, user presence.UserID) (struct{}, error) {
		return struct{}{}, h.Writer.AwaitQueued(ctx, user)
	})
}

// awaitHome gives this node and the user's home a moment to commit. A query can do without the
// fixes that are left, because none of them is acknowledged.
func (h *Histories) awaitHome(ctx context.Context, u *store.User) {
	ctx, cancel := context.WithTimeout(ctx, queryWait)
	defer cancel()
	_ = h.Writer.AwaitQueued(ctx, u.ID)
	if h.cluster == nil {
		return
	}
	if home, _ := h.cluster.Route(ctx, ports.RouteQuery{User: u.ID, Public: u.Public}); home != nil {
		_, _ = commitCall.Send(ctx, home, "home", u.ID)
	}
}

// awaitEverywhere fails unless every node has committed its fixes of a user. Asking the home is not
// enough: a node that cannot write history passes its users on, and keeps their fixes.
func (h *Histories) awaitEverywhere(ctx context.Context, user presence.UserID) error {
	var others []cluster.Member
	if h.cluster != nil {
		others = h.cluster.View().Others
	}
	errs := make([]error, len(others))
	var calls sync.WaitGroup
	for i := range others {
		if m := &others[i]; m.Here() {
			calls.Go(func() {
				if _, err := commitCall.Send(ctx, h.cluster.to(m.Node), "member", user); err != nil {
					errs[i] = fmt.Errorf("node %s: %w", m.Name, err)
				}
			})
		}
	}
	own := h.Writer.AwaitQueued(ctx, user)
	calls.Wait()
	return errors.Join(append(errs, own, ctx.Err())...)
}
