package node

import (
	"cmp"
	"context"
	"errors"
	"net"
	"slices"
	"syscall"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/cluster"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/routing"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/registry"
)

// openRouter makes the node of a cluster find and move users' homes.
func (n *Node) openRouter(context.Context) (func(context.Context) error, error) {
	if n.others == nil {
		return nothing, nil
	}
	views := n.views()
	inspectCall.Handle(n.others.peers, views.answer)
	n.router = routing.Open(routing.Config{
		Name: n.cfg.Node.Name, Grace: n.cfg.Presence.OfflineGrace, Rebalance: n.cfg.Cluster.Rebalance,
		MovesPerS: cmp.Or(n.cfg.Cluster.MovesPerS, config.Default().Cluster.MovesPerS), Now: n.now, Log: n.log,
	}, routing.Ports{
		Host: n.host, Store: n.store, Cache: n.cache, Directory: n.homes, Changes: n.others.changes.Load(), Peers: n.others.peers,
		Members: membership{n}, Sockets: n.hub, Ready: func() bool { return n.ready.NotReady() == "" },
		Here: func(ctx context.Context, user presence.UserID) (presence.Session, error) {
			s, _, err := views.local(ctx, user, actors.Inspect{})
			return s.Session, err
		},
		Elsewhere: func(ctx context.Context, users []presence.UserID) (map[presence.UserID]routing.Home, bool) {
			found, silent := views.remote(ctx, users, false)
			homes := make(map[presence.UserID]routing.Home, len(found))
			for user, r := range found {
				homes[user] = routing.Home{Instance: r.Home, Session: r.Session}
			}
			return homes, len(silent) == 0
		},
	}, n.metrics)
	return func(context.Context) error {
		n.router.Close()
		return nil
	}, nil
}

func (n *Node) routerPort() ports.Router {
	if n.router == nil {
		return nil
	}
	return n.router
}

// membership implements routing.Members.
type membership struct{ n *Node }

func (m membership) View() *cluster.View { return m.n.others.members.View() }

func (m membership) Find(i presence.Instance) (node presence.Node, there, sure bool) {
	return m.n.others.find(i)
}

func (m membership) DiedAt(i presence.Instance) (at time.Time, ok bool) {
	o, member := m.n.others, m.View().Process(i)
	if member == nil {
		return at, false
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	if at, ok = o.died[member.Node]; !ok && !member.Here() { // others.changed has yet to see this view
		return time.Now(), true
	}
	return at, ok
}

// Stopped tells a dead instance from one beyond a partition, which still serves its users.
// Without this check the two sides would keep taking each other's users.
func (m membership) Stopped(ctx context.Context, i presence.Instance) bool {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	reply, err := m.n.bridge.Do(ctx, registry.List{})
	list, ok := reply.(registry.Listing)
	if err != nil || !ok {
		return false
	}
	k := slices.IndexFunc(list.Rows, func(row registry.Row) bool { return row.Instance == i })
	if k < 0 || !m.n.place.fresh(&list.Rows[k], list.Now) {
		return true
	}
	silence := time.Duration(list.Now-list.Rows[k].Beat) * time.Millisecond
	if silence > m.n.cfg.Liveness.Heartbeat*3/2 {
		return true
	}
	if died, ok := m.DiedAt(i); ok && silence < time.Since(died) {
		return false
	}
	nc, err := new(net.Dialer).DialContext(ctx, "tcp", list.Rows[k].Addresses.Link)
	if err == nil {
		_ = nc.Close()
	}
	return errors.Is(err, syscall.ECONNREFUSED)
}
