package auth

import (
	"context"

	"github.com/kith-nearby/kith/cluster"
	"github.com/kith-nearby/kith/internal/node/peer"
)

const profileCall peer.Call[request, reply] = "auth-profile"

// Join makes the monitor that of a cluster node. It must precede Start.
func (m *Monitor) Join(net *peer.Net, view func() *cluster.View) {
	profileCall.Handle(net, m.answer)
	m.peers = func() (all []asker) {
		for _, other := range view().Others {
			if other.Here() {
				all = append(all, func(ctx context.Context, q request) (reply, error) { return profileCall.Ask(ctx, net, other.Node, q) })
			}
		}
		return all
	}
}
