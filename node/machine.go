package node

import (
	"context"
	"errors"

	"github.com/kith-nearby/kith/internal/account"
	"github.com/kith-nearby/kith/internal/changelog"
	"github.com/kith-nearby/kith/internal/node/backing"
	"github.com/kith-nearby/kith/internal/node/machine"
	"github.com/kith-nearby/kith/internal/node/membership"
	"github.com/kith-nearby/kith/internal/node/probe"
	"github.com/kith-nearby/kith/internal/work/job"
)

// onMachine derives the options that Machine replaces.
func (o *Options) onMachine(m *machine.Machine) {
	if o.Listen = m.Network.Listen; o.probe.Transport == nil {
		o.probe.Transport = m.Transport()
	}
	if m.SharesDatabase() {
		o.Command.Cluster = &membership.Override{Secret: m.Secret, Gossip: m.Gossip, Link: m.Link}
	}
}

// shareCommon uses the database of a simulated cluster, with a change log and names of this node's own.
func (n *Node) shareCommon(ctx context.Context, open func(context.Context) (*backing.Parts, error)) (func() error, error) {
	parts, release, err := machine.Share(ctx, n.opt.Machine.Database, open)
	if err != nil {
		return nil, err
	}
	own := *parts
	if own.Changes, err = changelog.Open(job.WithClock(ctx, n.now), machine.PolledLog{ChangeLog: own.Store}, n.log); err != nil {
		return nil, errors.Join(err, release())
	}
	own.Store = n.opt.probe.Wrap(own.Store)
	own.Names, n.common = account.NewNames(own.Store), &own
	return func() error {
		own.Changes.Close()
		return release()
	}, nil
}

// expose shows the parts of the open node to a test.
func (n *Node) expose(p *probe.Parts) {
	p.Config, p.Metrics, p.Ready, p.Overview = &n.cfg, n.metrics, n.ready, n.overview
	p.Public, p.Hub, p.Ends, p.History = n.public.Listener, n.hub, n.ends, n.history
	p.Store, p.Names, p.ChangeLog, p.Changes = n.store, n.common.Names, n.common.Changes, n.changes
	p.Writer, p.Leads, p.LastKnown, p.Trackers = n.writer, n.leads, n.lastKnown, n.trackers
	p.Host, p.App, p.Views, p.Holds, p.Leave = n.host, n.app, n.views, &n.holds, n.leave
	p.Accounts, p.Rooms, p.Alerts, p.Listings, p.Strangers = n.accounts, n.rooms, &n.alerts, n.listings, n.strangers
}
