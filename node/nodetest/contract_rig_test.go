package nodetest_test

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/actorstest"
	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/node"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/node/nodetest"
	"github.com/kith-nearby/kith/presence"
)

// The contract of an application's actors runs on actorstest.World and on the real runtime, with
// both placements. Durable actors run on a node, and all others on a host alone.

const (
	plainKind = actors.FirstAppKind + iota // Temporary
	transientKind
	permanentKind
	groupKind   // Temporary, with the strategy OneForAll
	slowKind    // Transient, with a backoff of a second
	brokenKind  // its constructor panics
	badInitKind // Transient, and its Policy.Init panics
	chainKind   // Temporary, with the strategy RestForOne and a hook for panics
	durableKind // only on a node
	hashedKind  // only on a node
)

// act is a message that names a function of the test, so that it can cross nodes.
type act struct {
	actors.Msg
	N int
}

// named is an actor's first message, or a plain one.
type named struct {
	actors.Msg
	Name string
}

type action func(p *probe, now time.Time, out *actors.Outbox)

// stage holds the functions and the journal that a test shares with its actors.
type stage struct {
	t *testing.T

	mu      sync.Mutex
	actions []action
	journal []string
}

// probe is a Core that records what it receives.
type probe struct {
	*stage
	name     string
	began    *actors.Began
	last     actors.Message
	on       func(p *probe, now time.Time, m actors.Message, out *actors.Outbox) // after a message is recorded
	stopping action

	roomState []byte // of RoomBegan
}

func (s *stage) do(f action) actors.Message {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.actions = append(s.actions, f)
	return act{N: len(s.actions) - 1}
}

func (p *probe) note(format string, args ...any) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.journal = append(p.journal, strings.TrimSpace(p.name+" "+fmt.Sprintf(format, args...)))
}

func (p *probe) Step(now time.Time, m actors.Message, out *actors.Outbox) {
	switch p.last = m; m := m.(type) {
	case act:
		p.mu.Lock()
		f := p.actions[m.N]
		p.mu.Unlock()
		f(p, now, out)
		return
	case named:
		if p.name == "" {
			p.name = m.Name
			p.note("starts")
		} else {
			p.note("gets %s", m.Name)
		}
	case *actors.Began:
		p.name, p.began = m.Key, m
		p.note("began %s", m.State)
	case *actors.RoomBegan:
		p.roomState = m.State
		p.note("%T", m)
	case *actors.Result:
		p.note("result %v %v", m.Value, m.Err)
	case *actors.Down:
		p.note("sees %s %v", m.KindName, m.Reason)
	case *actors.UserErased:
		p.note("erased %s", m.User)
	case *actors.Undelivered:
		p.note("undelivered %d %v", m.Ref, m.Err)
	default:
		p.note("%T", m)
	}
	if p.on != nil {
		p.on(p, now, m, out)
	}
}

func (p *probe) Stopping(now time.Time, out *actors.Outbox) {
	if p.note("stopping"); p.stopping != nil {
		p.stopping(p, now, out)
	}
}

func (s *stage) take() (journal []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	journal, s.journal = s.journal, nil
	return journal
}

func (s *stage) specs(placement host.Placement) []host.Spec {
	policy := func(r host.Restart, backoff time.Duration) host.Policy {
		return host.Policy{Restart: r, Backoff: backoff, MaxRestarts: 2, Window: time.Minute, Cooldown: 1000 * time.Hour}
	}
	badInit := policy(host.Transient, 0)
	badInit.Init = func(actors.Core) actors.Message { panic("bad init") }
	badInit.Escalate = func(err error) { (&probe{stage: s}).note("escalated %v", err) }
	noteValue := func(id uint64, value any) { (&probe{stage: s}).note("%d panicked with %v", id, value) }
	specs := []host.Spec{
		{Kind: plainKind, Name: "plain", Policy: policy(host.Temporary, 0)},
		{Kind: transientKind, Name: "transient", Policy: policy(host.Transient, 0)},
		{Kind: permanentKind, Name: "permanent", Policy: policy(host.Permanent, 0)},
		{Kind: groupKind, Name: "group", Policy: policy(host.Temporary, 0), Strategy: host.OneForAll},
		{Kind: slowKind, Name: "slow", Policy: policy(host.Transient, time.Second)},
		{Kind: brokenKind, Name: "broken", Policy: policy(host.Transient, 0)},
		{Kind: badInitKind, Name: "bad_init", Policy: badInit},
		{Kind: chainKind, Name: "chain", Policy: policy(host.Temporary, 0), Strategy: host.RestForOne, OnPanic: noteValue},
		{Kind: durableKind, Name: "durable"},
		{Kind: hashedKind, Name: "hashed"},
	}
	for i := range specs {
		specs[i].Placement, specs[i].New = placement, func(uint64, time.Time) actors.Core {
			if specs[i].Kind == brokenKind {
				panic("broken")
			}
			return &probe{stage: s}
		}
	}
	return specs
}

// rig is a runtime under test.
type rig struct {
	*stage
	start, send func(actors.Address, actors.Message)
	wait        func(time.Duration)
	// These are set for durable actors.
	request       func(actors.Target, actors.Message) (any, error)
	create, erase func(presence.PublicID)
}

// in runs f in an actor, which it starts if necessary, and waits for the consequences.
func (r *rig) in(to actors.Address, f action) {
	r.start(to, r.do(f))
	r.wait(50 * time.Millisecond)
}

// expect checks the journal since the last check.
func (r *rig) expect(lines ...string) {
	r.t.Helper()
	require.Equal(r.t, lines, r.take())
}

func (r *rig) expectInAnyOrder(lines ...string) {
	r.t.Helper()
	require.ElementsMatch(r.t, lines, r.take())
}

type double int // a request for a service

func worldRig(t *testing.T) *rig {
	s, w := &stage{t: t}, actorstest.NewWorld(1, time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC))
	for _, spec := range s.specs(host.Dedicated) {
		w.Add(spec, spec.Kind == durableKind)
	}
	w.Serve(func(request any) (any, error) { return 2 * int(request.(double)), nil })
	return &rig{stage: s, start: w.Start, send: w.Send, wait: w.RunFor, request: w.Request, create: func(presence.PublicID) {}, erase: w.Erase}
}

func services(s *host.Services) {
	host.HandleCall(s, func(_ context.Context, n double) (int, error) { return 2 * int(n), nil })
}

func sleep(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

func hostRig(t *testing.T, placement host.Placement) *rig {
	s, ports, cfg := &stage{t: t}, host.Ports{Services: new(host.Services)}, host.Default()
	services(ports.Services)
	cfg.Shards = 3
	h, err := host.Open(cfg, ports, s.specs(placement), nil, slog.New(slog.DiscardHandler))
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, h.Close(context.Background())) })
	return &rig{stage: s, start: h.Start, send: h.Send, wait: sleep}
}

// cluster returns nodes that have the stage's kinds, and none of which runs yet.
func (s *stage) cluster(placement host.Placement, log *slog.Logger, more ...node.Kind) *nodetest.Cluster[*node.Node] {
	opt := node.Options{Log: log, Services: services, Kinds: more, Messages: map[string]any{"act": act{}, "named": named{}, "echo": echo{}}}
	for _, spec := range s.specs(placement) {
		opt.Kinds = append(opt.Kinds, node.Kind{Spec: spec, Scope: map[actors.Kind]node.Scope{durableKind: node.Durable, hashedKind: node.Hashed}[spec.Kind]})
	}
	return nodetest.NewCluster(s.t, new(nodetest.Network), migratedConfig(s.t), func(ctx context.Context, cfg config.Config, m *nodetest.Machine) (*node.Node, error) {
		own := opt
		own.Machine = m
		return node.Open(ctx, cfg, own)
	})
}

func operate(t *testing.T, c *nodetest.Cluster[*node.Node], method string, user presence.PublicID) {
	req, err := http.NewRequestWithContext(t.Context(), method, c.URL()+"/v1/users/"+string(user), strings.NewReader("{}"))
	require.NoError(t, err)
	req.Header = http.Header{"Authorization": {"Bearer " + nodetest.Key}, "Content-Type": {"application/json"}}
	resp, err := c.Client().Do(req)
	require.NoError(t, err)
	defer resp.Body.Close()
	require.Equal(t, 2, resp.StatusCode/100)
}

func nodeRig(t *testing.T, placement host.Placement) *rig {
	s := &stage{t: t}
	c := s.cluster(placement, slog.New(slog.DiscardHandler))
	c.Start(0)
	n := c.Node(0)
	return &rig{
		stage: s, wait: sleep,
		start:   func(to actors.Address, m actors.Message) { require.NoError(t, n.Start(to, m)) },
		request: func(to actors.Target, m actors.Message) (any, error) { return n.Request(t.Context(), to, m) },
		create:  func(user presence.PublicID) { operate(t, c, http.MethodPut, user) },
		erase:   func(user presence.PublicID) { operate(t, c, http.MethodDelete, user) },
	}
}

func onAll(t *testing.T, real func(*testing.T, host.Placement) *rig, test func(*testing.T, *rig)) {
	t.Run("world", func(t *testing.T) { test(t, worldRig(t)) })
	onRealRuntimes(t, real, test)
}

func onRealRuntimes(t *testing.T, real func(*testing.T, host.Placement) *rig, test func(*testing.T, *rig)) {
	for name, placement := range map[string]host.Placement{"dedicated": host.Dedicated, "sharded": host.Sharded} {
		t.Run(name, func(t *testing.T) { synctest.Test(t, func(t *testing.T) { test(t, real(t, placement)) }) })
	}
}

func contract(t *testing.T, test func(*testing.T, *rig)) { onAll(t, hostRig, test) }

func at(kind actors.Kind, id uint64) actors.Address { return actors.Address{Kind: kind, ID: id} }

func crash(*probe, time.Time, *actors.Outbox)        { panic("boom") }
func stop(_ *probe, _ time.Time, out *actors.Outbox) { out.Stop() }
