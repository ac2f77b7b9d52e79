package node

import (
	"context"
	"sync"
	"time"

	"github.com/kith-nearby/kith/internal/node/status"
	"github.com/kith-nearby/kith/internal/work/task"
)

// farewell is how long clients may take to go from a node that quits.
const farewell = time.Second

// Quit ends a node of which nothing is kept: it says goodbye to its clients, and to
// nobody else.
func (n *Node) Quit() {
	ctx, cancel := context.WithTimeout(context.Background(), farewell)
	defer cancel()
	n.hub.Drain(ctx, 0, "the node has stopped")
	n.Kill()
}

// Kill ends the node as the end of its process would: sockets, gossip, links and
// connections to Redis are cut at once, and nobody is told. It returns when the node's
// parts have ended. What the nodes of a process have in common stays.
func (n *Node) Kill() {
	n.closeOnce.Do(func() {
		n.killed.Store(true)
		n.host.SkipStopHooks()
		n.ready.Set(status.Draining)
		over, cancel := context.WithCancel(context.Background())
		cancel()
		var cuts sync.WaitGroup
		for _, l := range []*listener{&n.public, &n.admin} {
			cuts.Go(func() { _ = l.server.Close() })
		}
		cuts.Go(n.hub.Stop)
		n.mode.cut(over, &cuts)
		cuts.Wait()
		before, cancel := context.WithTimeout(context.Background(), task.ForcedExit)
		defer cancel()
		_ = n.end(before, over) // history that was not written is lost, and clients send it again
	})
}
