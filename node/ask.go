package node

import (
	"context"

	"github.com/kith-nearby/kith/actors"
)

// Ask is [Node.Request] for a message that embeds actors.Returns[A], and returns its answer as an A.
func Ask[A any](ctx context.Context, n *Node, to actors.Target, q actors.Query[A]) (A, error) {
	return q.Answer(n.Request(ctx, to, q))
}

// Tell is [Node.Start] for a durable actor. It does not block, and delivery is at most once: m
// can be lost while the actor moves or the database is down. An error means that m was not sent.
func (n *Node) Tell(to actors.Name, m actors.Message) error { return n.app.Tell(n.host.Host, to, m) }

// Admit waits while too many messages wait for an actor, on any node. A producer calls it before each
// Send, Start or Tell, and so slows down to the actor's pace. It fails if ctx ends or the node closes.
func (n *Node) Admit(ctx context.Context, to actors.Target) error {
	return n.app.Admit(ctx, n.host.Host, to)
}
