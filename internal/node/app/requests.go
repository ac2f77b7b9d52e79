package app

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/internal/actor/life"
	"github.com/kith-nearby/kith/internal/work/task"
	"github.com/kith-nearby/kith/presence"
)

// Request implements node.Node.Request.
func (a *App) Request(ctx context.Context, h *host.Host, to actors.Target, m actors.Message) (any, error) {
	if err := life.CheckRequest(to, m); err != nil {
		return nil, err
	}
	name, named := to.(actors.Name)
	if !named {
		if err := a.Check(to.(actors.Address), m); err != nil {
			return nil, err
		}
		return h.Ask(ctx, to.(actors.Address), func(actors.Ask) actors.Message { return m })
	}
	i := slices.IndexFunc(a.specs, func(s host.Spec) bool { return s.Kind == name.Kind })
	if i < 0 {
		return nil, fmt.Errorf("kind %d is not in node.Options.Kinds", name.Kind)
	}
	switch spec := &a.specs[i]; {
	case a.Rooms.kinds[spec.Name] != 0:
		return life.Outcome(a.Rooms.ask(ctx, name.Kind, presence.RoomID(name.Key), m))
	case a.durable[spec.Name] == 0:
		return nil, fmt.Errorf("kind %s has no names; use an Address, or a kind with the scope Durable or Room", spec.Name)
	case !a.listed[reflect.TypeOf(m)]:
		return nil, fmt.Errorf("messages to kind %s may cross nodes; add %T to node.Options.Messages", spec.Name, m)
	}
	return a.askDurable(ctx, h, name, m)
}

// askDurable repeats a question until an actor has seen it.
func (a *App) askDurable(ctx context.Context, h *host.Host, name actors.Name, m actors.Message) (any, error) {
	question, end := &life.Keyed{Key: name.Key, Message: m}, time.Now().Add(startWithin)
	i := slices.IndexFunc(a.placed, func(p *placement) bool { return p.kind == name.Kind })
	for pause := life.NextPause(0); ; pause = life.NextPause(pause) {
		to := life.AddressOf(name)
		to.Node = a.placed[i].Owner(to.ID)
		answer, err := h.Ask(ctx, to, func(actors.Ask) actors.Message { return question })
		if err != host.ErrNoActor {
			return answer, err
		}
		if time.Now().After(end) || !task.Pause(ctx, pause) {
			return nil, errors.Join(fmt.Errorf("the durable actor did not start; check the database, and try again later: %w", err), ctx.Err())
		}
	}
}
