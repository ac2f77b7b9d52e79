package node

import (
	"slices"

	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/wire"
)

// pushPort returns nil if push is off.
func (n *Node) pushPort() ports.Push { return n.common.push.Port() }

// notifies reports whether notifications have a channel: Web Push or a webhook.
func (n *Node) notifies() bool {
	return n.pushPort() != nil || slices.ContainsFunc(n.cfg.Webhooks, func(w config.Webhook) bool { return slices.Contains(w.Events, wire.Notification) })
}

// pushTests returns nil unless the node notifies.
func (n *Node) pushTests() ports.PushTests {
	if !n.notifies() {
		return nil
	}
	return n.common.push
}
