package node

import (
	"context"
	"path/filepath"

	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/actors/user"
	"github.com/kith-nearby/kith/internal/feed/publisher"
	"github.com/kith-nearby/kith/internal/node/app"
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
		CacheFile: filepath.Join(n.cfg.Node.Data, "feed-ring-"+stage+".json"), Log: n.log, Grace: n.opt.probe.FeedGrace,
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

// connectFeed makes users and cells publish to the feed, if it is on, and users to the hook.
func (n *Node) connectFeed(services *host.Services, users *user.Config) {
	var receivers []app.FeedReceiver
	if n.feed != nil {
		if receivers = append(receivers, n.feed); n.strangers != nil {
			n.strangers.Feed = true
		}
	}
	if n.hook != nil {
		receivers = append(receivers, n.hook)
	}
	users.Feed = len(receivers) > 0
	app.ConnectFeed(services, receivers)
}
