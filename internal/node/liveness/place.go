// Package liveness keeps a node's entry in the Redis registry, and exports the metrics of the
// instance, the reaper and the location cache.
package liveness

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/internal/actor/hosting"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/gateway/httpapi"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/internal/work/task"
	"github.com/kith-nearby/kith/presence"
)

// Observations is what the reaper needs of gossip. Its methods do not block.
type Observations interface {
	// Look returns the members now, and who died or left since the last Look.
	Look() registry.View
	// Join connects to the gossip at an address.
	Join(address string)
	// Nudge tells an instance to look after its connection to Redis.
	Nudge(life registry.Life)
}

// NoGossip is a node that has no gossip.
type NoGossip struct{}

func (NoGossip) Look() registry.View { return registry.View{} }
func (NoGossip) Join(string)         {}
func (NoGossip) Nudge(registry.Life) {}

// Redis carries out what Redis is asked for.
type Redis interface {
	Do(ctx context.Context, c registry.Command) (registry.Reply, error)
}

// Place is a node's place in the registry. It carries out the commands of the instance
// and the reaper (builtin.Commander), and tells the node each change of the instance's
// standing (builtin.Stander).
type Place struct {
	redis   Redis
	gossip  Observations
	probes  *http.Client
	Stale   time.Duration // age from which a beat counts as stale
	log     *slog.Logger
	now     func() time.Time
	Changed func(before, now *registry.Standing) // called by the host, one call at a time; must not block
	Address func(context.Context) string         // URL of the public port for other nodes; nil = what the instance says
	company *company                             // nil = there is gossip
	Ways    registry.Addresses                   // of gossip and the link
	Listed  func([]registry.Row)                 // told who lives, at each listing; nil = nobody wants to know
	silent  bool                                 // Redis did not answer while the node started
	// Answers probes an instance at its link address; nil = this node has no links.
	Answers func(ctx context.Context, i model.Instance, link string) bool

	LastListing atomic.Pointer[registry.Listing] // nil before the first
	unheard     atomic.Pointer[error]            // the error of the last beat or registration, or nil
	Standing    atomic.Pointer[registry.Standing]
	lives       atomic.Pointer[map[model.Instance]bool] // at most registry.MaxInstances
}

// NewPlace returns the place of a node that has not registered yet.
func NewPlace(redis Redis, gossip Observations, c registry.Config, now func() time.Time, log *slog.Logger) *Place {
	r := &Place{
		redis: redis, gossip: gossip, Stale: c.Stale, now: now, log: log, Changed: func(_, _ *registry.Standing) {},
		probes: &http.Client{
			Timeout:       c.Deadline(),
			Transport:     &http.Transport{DisableKeepAlives: true}, // an old connection does not show that the node still accepts new ones
			CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		},
	}
	r.Standing.Store(&registry.Standing{})
	return r
}

// ProbeWith replaces the transport of probes over HTTP. It must precede Begin.
func (r *Place) ProbeWith(transport http.RoundTripper) { r.probes.Transport = transport }

// Do implements builtin.Commander.
func (r *Place) Do(ctx context.Context, c registry.Command) (registry.Reply, error) {
	switch c := c.(type) {
	case registry.Look:
		return r.gossip.Look(), nil
	case registry.Join:
		r.gossip.Join(c.Address)
		return registry.Done{}, nil
	case registry.Nudge:
		r.gossip.Nudge(c.Life)
		return registry.Done{}, nil
	case registry.Probe:
		return registry.Probed{Alive: r.Probe(ctx, c)}, nil
	}
	c = r.addressed(ctx, c)
	reply, err := r.redis.Do(ctx, c)
	switch c.(type) {
	case registry.Register, registry.Beat, registry.Reassert:
		r.unheard.Store(&err)
	}
	if list, ok := reply.(registry.Listing); ok && err == nil {
		r.note(list)
	}
	return reply, err
}

// addressed puts the present address of this node into a command that registers it.
// Other commands stay as they are.
func (r *Place) addressed(ctx context.Context, c registry.Command) registry.Command {
	if r.Address == nil {
		return c
	}
	switch c := c.(type) {
	case registry.Register:
		c.Addresses = r.addresses(ctx, c.Addresses)
		return c
	case registry.Reassert:
		c.Addresses = r.addresses(ctx, c.Addresses)
		return c
	}
	return c
}

func (r *Place) addresses(ctx context.Context, said registry.Addresses) registry.Addresses {
	said.Public = r.Address(ctx)
	if r.Ways != (registry.Addresses{}) {
		said.Gossip, said.Link = r.Ways.Gossip, r.Ways.Link
	}
	return said
}

// note keeps the instances that lived at the reaper's last look.
func (r *Place) note(list registry.Listing) {
	lives := make(map[model.Instance]bool, len(list.Rows))
	var rows []registry.Row
	for i := range list.Rows {
		if row := &list.Rows[i]; r.Fresh(row, list.Now) {
			lives[row.Instance] = true
			rows = append(rows, *row)
		}
	}
	r.lives.Store(&lives)
	r.LastListing.Store(&list)
	if r.Listed != nil {
		r.Listed(rows)
	}
	if r.company != nil {
		r.company.note(list, r.Fresh)
	}
}

// List reads the registry. Unlike Do, it does not record the listing.
func (r *Place) List(ctx context.Context) (registry.Listing, error) {
	reply, err := r.redis.Do(ctx, registry.List{})
	list, _ := reply.(registry.Listing)
	return list, err
}

// Living reads the instances whose heartbeat is fresh. It fails if Redis does not answer.
func (r *Place) Living(ctx context.Context) ([]registry.Row, error) {
	list, err := r.List(ctx)
	return slices.DeleteFunc(list.Rows, func(row registry.Row) bool { return !r.Fresh(&row, list.Now) }), err
}

// Fresh reports whether the instance serves and has a recent heartbeat.
func (r *Place) Fresh(row *registry.Row, now presence.Millis) bool {
	serves := row.State == registry.Live || row.State == registry.Draining
	return serves && !row.Buried && now-row.Beat < presence.Millis(r.Stale.Milliseconds())
}

// Alive reports whether i is another instance, and lived at the last look.
func (r *Place) Alive(i model.Instance) bool {
	lives := r.lives.Load()
	return lives != nil && (*lives)[i] && i != r.Standing.Load().Instance
}

// Probe reports whether the instance answers at its address. An answer of another
// instance does not count. The nodes of a cluster probe each other on the link port.
func (r *Place) Probe(ctx context.Context, c registry.Probe) bool {
	if list := r.LastListing.Load(); list != nil && r.Answers != nil {
		for i := range list.Rows {
			if row := &list.Rows[i]; row.Instance == c.Instance && row.Addresses.Link != "" {
				ctx, cancel := context.WithTimeout(ctx, r.probes.Timeout)
				defer cancel()
				return r.Answers(ctx, c.Instance, row.Addresses.Link)
			}
		}
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, strings.TrimRight(c.Address, "/")+"/healthz", nil)
	if err != nil {
		return false
	}
	resp, err := r.probes.Do(req)
	if err != nil {
		return false
	}
	_ = resp.Body.Close()
	return resp.StatusCode == http.StatusOK && resp.Header.Get(httpapi.InstanceHeader) == c.Instance.String()
}

// Stand implements builtin.Stander.
func (r *Place) Stand(s *registry.Standing) {
	before := r.Standing.Swap(s)
	if before.Phase != s.Phase || before.Life != s.Life {
		level, about := slog.LevelInfo, []any{"instance", s.Instance.String(), "was", before.Phase.String()}
		if err := r.why(); s.Phase == registry.Paused && err != nil {
			level, about = slog.LevelWarn, append(about, "err", err)
		}
		r.log.Log(context.Background(), level, "this instance is "+s.Phase.String(), about...)
	}
	r.Changed(before, s)
}

// why returns the error of the last beat or registration, or nil.
func (r *Place) why() error {
	if err := r.unheard.Load(); err != nil {
		return *err
	}
	return nil
}

// Paused reports that the instance may not serve rooms: it is not registered yet, or
// Redis has not heard it for liveness.ttl. It compares times, so the answer is right
// even when the instance's actor hangs.
func (r *Place) Paused() bool {
	return !r.Standing.Load().Serves(r.now())
}

// StartLooks is how long a starting node looks at its Redis servers and at other
// nodes, in all. After that it starts with what it knows.
const StartLooks = 3 * time.Second

// RegisterWithin is how long a starting node waits for its registration. After that it
// serves, and registers as soon as it can.
const RegisterWithin = 3 * time.Second

// Begin starts the ledger, the reaper and the instance, and waits up to RegisterWithin
// for the registration.
func (r *Place) Begin(ctx context.Context, h *hosting.Host) {
	h.Start(protocol.Ledger, &protocol.Stood{})
	h.Start(protocol.Reaper, &actors.Begin{})
	h.Start(protocol.Self, &actors.Begin{}) // last, so that the others hear its first standing
	if r.silent {
		return // Exclusive has waited for it already
	}
	ctx, cancel := context.WithTimeout(ctx, RegisterWithin)
	defer cancel()
	look := time.NewTicker(5 * time.Millisecond)
	defer look.Stop()
	for r.Paused() {
		select {
		case <-look.C:
		case <-ctx.Done():
			r.log.Warn("not registered in redis yet; rooms are unavailable, friends are unaffected; retrying", "err", r.why())
			return
		}
	}
}

// Retire gives up the lease and the registration. The node's rooms are deleted before.
// What Retire cannot give up before ctx ends expires, or another node reaps it.
func (r *Place) Retire(ctx context.Context, h *hosting.Host) error {
	retire := func(ctx context.Context, who actors.Address) {
		h.Unsupervise(who.Kind)
		_, err := h.Ask(ctx, who, func(ask actors.Ask) actors.Message { return &protocol.Retire{Ask: ask} })
		if err != nil && !errors.Is(err, host.ErrNoActor) {
			r.log.Warn("could not deregister from redis; this node's entries will expire or be removed by another node", "actor", protocol.KindName(who.Kind), "err", err)
		}
	}
	// The ledger goes first, but leaves time for the goodbye, which frees any remaining pins.
	rows, cancel := task.Share(ctx, 2)
	defer cancel()
	retire(rows, protocol.Ledger)
	var both sync.WaitGroup
	for _, who := range []actors.Address{protocol.Reaper, protocol.Self} {
		both.Go(func() { retire(ctx, who) })
	}
	both.Wait()
	return nil
}

// ExitReason explains a Standing with Exit.
func ExitReason(s *registry.Standing) error {
	if s.Phase == registry.Fenced {
		return errors.New("another process has registered under node.name; give each node a unique name")
	}
	return errors.New("this node has been unable to reach redis for minutes while other nodes can; exiting so that users reconnect elsewhere")
}
