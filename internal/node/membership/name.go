package membership

import (
	"context"
	"strconv"
	"strings"
	"sync/atomic"

	"github.com/kith-nearby/kith/internal/node/nodename"
	"github.com/kith-nearby/kith/node/config"
)

// portless counts this process's nodes whose link port the system chooses. They share the
// address and the process id from which their names are derived.
var portless atomic.Int64

// Name returns the name of a node: node.name, or for a cluster node without one, NameFromAddress.
func Name(ctx context.Context, cfg config.Config, explicit *Override) (string, error) {
	if !nodename.Unset(cfg.Node.Name) || explicit == nil && !cfg.Cluster.Enabled() {
		return cfg.Node.Name, nil
	}
	if explicit != nil {
		cfg.Cluster.Gossip, cfg.Cluster.Link = loopback(explicit.Gossip), loopback(explicit.Link)
	}
	name, err := NameFromAddress(ctx, &cfg)
	if err == nil && strings.HasSuffix(cfg.Cluster.Link, ":0") {
		if n := portless.Add(1); n > 1 {
			name += "-" + strconv.FormatInt(n, 10)
		}
	}
	return name, err
}
