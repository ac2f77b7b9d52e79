package scenarios

import (
	"context"
	"slices"
	"time"

	"github.com/kith-nearby/kith/internal/work/task"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/node/nodetest"
)

// virtualCluster has the faults of a town of several nodes in virtual time; see onNodes.
// Stop and start its nodes through the town.
type virtualCluster = nodetest.Cluster[*Node]

// linkDelay lets a message cross several links, each of which gathers messages first.
const linkDelay = 25 * time.Millisecond

// logDelay lets every node read the change log.
const logDelay = task.Grid + linkDelay

func (tw *town) planCluster() {
	tw.cluster = nodetest.NewCluster(tw.t, tw.network, tw.cfg, func(ctx context.Context, cfg config.Config, m *nodetest.Machine) (*Node, error) {
		opt := tw.opt
		opt.Machine = m
		return tw.openNode(ctx, cfg, opt)
	})
	tw.url = tw.cluster.URL()
}

// openVirtual is open. It does not end faults, so call heal first.
func (tw *town) openVirtual(slots []int) {
	tw.t.Helper()
	for i := range tw.slots {
		if len(slots) == 0 || slices.Contains(slots, i) {
			tw.startVirtual(i)
		}
	}
	tw.cluster.Await()
}

func (tw *town) startVirtual(i int) {
	tw.t.Helper()
	tw.cluster.Config = tw.cfg
	tw.cluster.Start(i)
	if tw.swap(i, tw.cluster.Node(i)); i == 0 {
		tw.node = tw.slots[0]
	}
}

// beginDrain is drain in the background.
func (tw *town) beginDrain(i int) {
	tw.swap(i, nil)
	tw.cluster.Drain(i)
}

// heal ends all faults, starts the nodes that have stopped, and waits until all have met.
func (tw *town) heal() {
	tw.t.Helper()
	tw.cluster.Heal()
	tw.startStopped()
	tw.cluster.Await()
}

// startStopped does not wait for the nodes to meet.
func (tw *town) startStopped() {
	tw.t.Helper()
	for i, n := range tw.slots {
		if n == nil {
			tw.startVirtual(i)
		}
	}
}

// disturbed reports whether a client in virtual time must expect refusals and closed sockets.
func (tw *town) disturbed() bool { return tw.cluster != nil && tw.cluster.Disturbed() }

// homeOf returns the first slot in which a user has an actor, or anyNode. It reads the database.
func (tw *town) homeOf(user string) int {
	id := tw.id(user)
	return slices.IndexFunc(tw.slots, func(n *Node) bool {
		if n == nil {
			return false
		}
		session, _ := n.Views.Here(tw.t.Context(), id)
		return session != 0
	})
}
