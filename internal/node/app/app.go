package app

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"reflect"
	"slices"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/cluster"
	"github.com/kith-nearby/kith/internal/actor/courier"
	"github.com/kith-nearby/kith/internal/actor/durable"
	"github.com/kith-nearby/kith/internal/actor/life"
	"github.com/kith-nearby/kith/internal/actor/roomactor"
	"github.com/kith-nearby/kith/internal/node/membership"
	"github.com/kith-nearby/kith/internal/work/task"
)

// App holds the kinds and message types of the program.
type App struct {
	Rooms Rooms

	specs   []host.Spec
	labels  []membership.Kind
	placed  []*placement
	durable map[string]actors.Kind // by name
	types   map[string]any
	listed  map[reflect.Type]bool
	moved   chan struct{} // the view has changed; room for one

	pauses   pauses
	warnings warnings
}

// New checks the kinds and the message types, and reports all faults. A single node checks the
// types too, so that a program does not begin to fail when it joins a cluster.
func New(kinds []Kind, types map[string]any) (*App, error) {
	a := &App{types: maps.Clone(types), listed: map[reflect.Type]bool{}, durable: map[string]actors.Kind{}, moved: make(chan struct{}, 1)}
	a.Rooms = Rooms{kinds: map[string]actors.Kind{}, listed: a.listed, inquiries: make(chan struct{}, maxInquiries)}
	a.Rooms.directory.rooms = &a.Rooms
	a.Rooms.view = &a.pauses.view
	a.warnings.log = slog.New(slog.DiscardHandler)
	var faults []error
	for i, k := range kinds {
		k.Policy = k.Policy.WithDefaults()
		err := k.validate()
		if slices.ContainsFunc(kinds[:i], func(o Kind) bool { return o.Kind == k.Kind || o.Name == k.Name }) {
			err = errors.New("an earlier kind has the same name or number; make both unique")
		}
		if err != nil {
			faults = append(faults, fmt.Errorf("node.Options.Kinds[%d] %q: %w", i, k.Name, err))
			continue
		}
		if k.Scope == Room {
			k.Spec = a.Rooms.add(k.Spec)
		} else if k.Scope != Local {
			k.Spec = a.addPlaced(k)
		}
		a.specs, a.labels = append(a.specs, k.Spec), append(a.labels, k.label())
	}
	a.warnings.allow(a.Courier().Types)
	for _, zero := range types {
		a.listed[reflect.TypeOf(zero)] = true
	}
	if _, err := courier.Open(a.Courier(), nil, nil); err != nil {
		faults = append(faults, fmt.Errorf("node.Options.Messages: %w", err))
	}
	faults = append(faults, a.checkQueries()...)
	return a, errors.Join(faults...)
}

func (a *App) addPlaced(k Kind) host.Spec {
	p := &placement{kind: k.Kind, name: k.Name, singleton: k.Scope == Singleton, durable: k.Scope == Durable, pauses: &a.pauses, warnings: &a.warnings}
	if a.placed = append(a.placed, p); p.durable {
		k.Spec = a.addDurable(k.Spec, p)
	}
	return p.apply(k.Spec)
}

// LogTo sets the log for warnings about the program's actors. Call it before any actor starts.
func (a *App) LogTo(log *slog.Logger) { a.warnings.log = log }

// Kinds returns what the nodes of a cluster compare before they join (A10).
func (a *App) Kinds() []membership.Kind { return a.labels }

// Fence names the source of long pauses (A6). Call it before any actor starts.
func (a *App) Fence(lapse func() time.Time) { a.pauses.lapse = lapse }

// Specs returns the kinds for host.Open.
func (a *App) Specs() []host.Spec { return a.specs }

// Courier returns the settings of a courier that carries the program's messages.
func (a *App) Courier() courier.Config {
	c := courier.Default()
	c.Types = map[string]any{"kith:wake": &roomactor.Wake{}, "kith:failure": roomactor.Failure{}}
	c.Types["kith:inspect"], c.Types["kith:status"] = &roomactor.Inspect{}, roomactor.Status{}
	c.Types["kith:due"], c.Types["kith:barrier"] = &durable.Wake{}, life.Barrier{}
	maps.Copy(c.Types, a.types)
	for _, p := range a.placed {
		c.Placed = append(c.Placed, p.kind)
	}
	return c
}

// Check returns why the program must not send m to an address, or nil. The built-in actors are
// refused: their answers contain positions to which no share has been applied.
func (a *App) Check(to actors.Address, m actors.Message) error {
	i := slices.IndexFunc(a.specs, func(s host.Spec) bool { return s.Kind == to.Kind })
	if i < 0 {
		return fmt.Errorf("kind %d is not in node.Options.Kinds", to.Kind)
	}
	name := a.specs[i].Name
	p, _ := a.specs[i].Placer.(*placement)
	switch {
	case a.Rooms.kinds[name] != 0:
		return fmt.Errorf("kind %s runs in rooms; use AskRoom", name)
	case p != nil && p.durable:
		return fmt.Errorf("kind %s is durable; use Request with an actors.Name, or Tell", name)
	case m == nil:
		return fmt.Errorf("the message to kind %s is nil", name)
	case p != nil && p.singleton && to.ID != 0:
		return fmt.Errorf("kind %s is a singleton; address it with ID 0", name)
	case (p != nil || to.Node != 0) && !a.listed[reflect.TypeOf(m)]:
		return fmt.Errorf("messages to kind %s may cross nodes; add %T to node.Options.Messages", name, m)
	}
	return nil
}

// Counts returns the number of running actors of each of the program's kinds, by name.
func (a *App) Counts(h *host.Host) map[string]int {
	counts := map[string]int{}
	for i := range a.specs {
		counts[a.specs[i].Name] = h.Count(a.specs[i].Kind)
	}
	return counts
}

// Follow places the actors by a new view (A2). It does not block.
func (a *App) Follow(v *cluster.View) {
	a.pauses.view.Store(v)
	for _, p := range a.placed {
		p.follow(v)
	}
	select {
	case a.moved <- struct{}{}:
	default:
	}
}

// reviveEvery is how often stopped singletons are started again. It also paces one that stops at once.
const reviveEvery = time.Second

// Run stops the actors that have moved away and starts this node's singletons, until ctx ends
// (A1, A3). Call it once the other nodes are known, or each new node would start all singletons.
func (a *App) Run(ctx context.Context, h *host.Host) {
	if len(a.placed) == 0 {
		return
	}
	tick := time.NewTicker(reviveEvery)
	defer tick.Stop()
	for {
		if a.pauses.unsettled() {
			a.checkOwners(h)
			a.pauses.settle(ctx, h)
		}
		for _, p := range a.placed {
			if p.singleton && !p.supervised.Load() && p.Owner(0) == 0 && !a.pauses.unsettled() {
				h.Start(actors.Address{Kind: p.kind}, checkOwner{})
			}
		}
		select {
		case <-a.moved:
			a.checkOwners(h)
		case <-tick.C:
		case <-ctx.Done():
			return
		}
	}
}

func (a *App) checkOwners(h *host.Host) {
	for _, p := range a.placed {
		h.SendAll(p.kind, checkOwner{})
	}
}

// Linger ends after a second without a misplaced message. It counts polls, which a stall does not shorten.
const (
	lingerPoll  = 100 * time.Millisecond
	lingerPolls = 10
)

// Linger keeps a draining node forwarding until the other nodes send to the new owners (A7).
func (a *App) Linger(ctx context.Context) error {
	for quiet := 0; quiet < lingerPolls && len(a.placed) > 0 && a.hasSuccessor(); quiet++ {
		if !task.Pause(ctx, lingerPoll) {
			return ctx.Err()
		}
		for _, p := range a.placed {
			if p.refused.Swap(false) {
				quiet = -1
			}
		}
	}
	return nil
}

// BeforeDrain lets the room actors answer the questions that they have handled, since the drain
// moves their rooms at once.
func (a *App) BeforeDrain(ctx context.Context) {
	if a.hasSuccessor() {
		a.Rooms.settle(ctx)
	}
}

func (a *App) hasSuccessor() bool {
	v := a.pauses.view.Load()
	return v != nil && slices.ContainsFunc(v.Others, func(m cluster.Member) bool { return m.Here() && !m.Draining })
}
