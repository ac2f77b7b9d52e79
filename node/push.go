package node

import "github.com/kith-nearby/kith/internal/gateway/ports"

// pushPort returns nil if push is off.
func (n *Node) pushPort() ports.Push { return n.common.push.Port() }
