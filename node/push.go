package node

import (
	"slices"

	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/wire"
	"github.com/kith-nearby/kith/node/config"
)

// pushPort returns nil if push is off.
func (n *Node) pushPort() ports.Push { return n.common.Push.Port() }

// whenNotifying calls start once notifications have a channel: a webhook, Web Push or an ntfy topic.
func (n *Node) whenNotifying(start func() (stop func())) (stop func()) {
	if slices.ContainsFunc(n.cfg.Webhooks, func(w config.Webhook) bool { return slices.Contains(w.Events, wire.Notification) }) {
		return start()
	}
	return n.common.Push.WhenActive(start)
}
