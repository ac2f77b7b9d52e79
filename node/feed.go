package node

import (
	"context"
	"path/filepath"

	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/actors/user"
	"github.com/kith-nearby/kith/internal/feed/publisher"
)

// openFeed starts the location feed, if it is configured. Outages of its servers and of
// etcd affect neither startup nor readiness.
func (n *Node) openFeed(context.Context) (_ closer, err error) {
	if !n.cfg.Feed.Enabled() {
		return nothing, nil
	}
	stage := n.cfg.Redis.Stage
	n.feed, err = publisher.Open(publisher.Options{
		Ring: n.cfg.Feed.Ring, Etcd: n.cfg.Feed.Etcd, Stage: stage, Node: n.cfg.Node.Name,
		CacheFile: filepath.Join(n.cfg.Node.Data, "feed-ring-"+stage+".json"), Log: n.log,
	})
	if err != nil {
		return nil, err
	}
	n.metrics.MustRegister(n.feed)
	return func(ctx context.Context) error {
		n.feed.Close(ctx)
		return nil
	}, nil
}

// connectFeed makes users and cells publish to the feed, if it is on.
func (n *Node) connectFeed(services *host.Services, users *user.Config) {
	if n.feed == nil {
		return
	}
	if users.Feed = true; n.strangers != nil {
		n.strangers.Feed = true
	}
	host.HandleCast(services, n.feed.Publish)
	host.HandleCast(services, n.feed.Withdraw)
}
