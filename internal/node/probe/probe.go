// Package probe is what the tests of package scenarios may set in a node and read of it.
// A probe travels in the context of node.Open, so package node exports nothing for it.
package probe

import (
	"context"
	"net"
	"net/http"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/kith-nearby/kith/internal/account"
	"github.com/kith-nearby/kith/internal/actor/hosting"
	"github.com/kith-nearby/kith/internal/changelog"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/gateway/socket"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/node/alerts"
	"github.com/kith-nearby/kith/internal/node/app"
	"github.com/kith-nearby/kith/internal/node/changes"
	"github.com/kith-nearby/kith/internal/node/database"
	"github.com/kith-nearby/kith/internal/node/holds"
	"github.com/kith-nearby/kith/internal/node/lastknown"
	"github.com/kith-nearby/kith/internal/node/leads"
	"github.com/kith-nearby/kith/internal/node/listings"
	"github.com/kith-nearby/kith/internal/node/liveness"
	"github.com/kith-nearby/kith/internal/node/membership"
	"github.com/kith-nearby/kith/internal/node/routing"
	"github.com/kith-nearby/kith/internal/node/status"
	"github.com/kith-nearby/kith/internal/node/trackers"
	"github.com/kith-nearby/kith/internal/node/views"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/redisbridge"
)

// Probe belongs to one call of node.Open, which reads Settings and fills in Parts.
type Probe struct {
	Settings
	Parts
}

// Settings change a node for a test. The zero value is production.
type Settings struct {
	Transport  http.RoundTripper // of webhooks and Web Push; nil = the network
	PauseClock func() time.Time  // by which the node notices that it was paused; nil = time.Now
	FeedGrace  time.Duration     // for tests that count the feed's messages on a busy machine
	StatsEvery time.Duration     // for tests in virtual time, where the readings would be most of the work

	// WrapStore intercepts one node's calls to the database of a cluster in virtual time; nil = none.
	WrapStore func(database.DB) database.DB
}

// Parts are those of an open node.
type Parts struct {
	Config   *config.Config
	Metrics  *prometheus.Registry
	Ready    *status.Readiness
	Overview ports.Cluster
	Public   net.Listener
	Hub      *socket.Hub

	Store     database.DB
	Names     *account.Names
	ChangeLog *changelog.Follower
	Changes   *changes.Applier
	Writer    *store.Writer
	Leads     *leads.Writer
	LastKnown *lastknown.Positions

	Host      *hosting.Host
	App       *app.App
	Views     *views.Views
	Accounts  *account.Accounts
	Rooms     *account.Rooms
	Alerts    *alerts.Service
	Listings  *listings.Service
	Strangers *model.Strangers
	Trackers  *trackers.Trackers
	Holds     *holds.Table
	Leave     func(user presence.UserID, http bool)

	Ends    []func(context.Context) error // the node's own slice, so a test can wrap its elements
	History int                           // which of them is the writer's

	// The rest is set only in a cluster.

	Others *membership.Others
	Router *routing.Router
	Homes  *routing.Directory
	Cache  *redisbridge.Cache
	Place  *liveness.Place
}

type contextKey struct{}

// With returns a context that carries p.
func With(ctx context.Context, p *Probe) context.Context {
	return context.WithValue(ctx, contextKey{}, p)
}

// From returns the probe of ctx, or a new one with the settings of production.
func From(ctx context.Context) *Probe {
	if p, ok := ctx.Value(contextKey{}).(*Probe); ok {
		return p
	}
	return new(Probe)
}

// PauseNow reads PauseClock.
func (s *Settings) PauseNow() time.Time {
	if s.PauseClock == nil {
		return time.Now()
	}
	return s.PauseClock()
}

// Wrap applies WrapStore.
func (s *Settings) Wrap(db database.DB) database.DB {
	if s.WrapStore == nil {
		return db
	}
	return s.WrapStore(db)
}
