package app

import (
	"context"
	"fmt"
	"reflect"
	"slices"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/internal/actor/life"
	"github.com/kith-nearby/kith/internal/actor/transit"
)

// Tell implements node.Node.Tell.
func (a *App) Tell(h *host.Host, to actors.Name, m actors.Message) error {
	if err := life.CheckRequest(to, m); err != nil {
		return err
	}
	i := slices.IndexFunc(a.specs, func(s host.Spec) bool { return s.Kind == to.Kind })
	if i < 0 {
		return fmt.Errorf("kind %d is not in node.Options.Kinds", to.Kind)
	}
	switch name := a.specs[i].Name; {
	case a.durable[name] == 0:
		return fmt.Errorf("kind %s is not durable; use Start with an Address, or Request for the actor of a room", name)
	case !a.listed[reflect.TypeOf(m)]:
		return fmt.Errorf("messages to kind %s may cross nodes; add %T to node.Options.Messages", name, m)
	}
	return h.Post(transit.Delivery{To: life.AddressOf(to), Message: &life.Keyed{Key: to.Key, Message: m}, Start: true})
}

// Admit implements node.Node.Admit.
func (a *App) Admit(ctx context.Context, h *host.Host, to actors.Target) error {
	address, _ := to.(actors.Address)
	if name, named := to.(actors.Name); named {
		address = life.AddressOf(name)
	}
	i := slices.IndexFunc(a.specs, func(s host.Spec) bool { return s.Kind == address.Kind })
	switch {
	case i < 0:
		return fmt.Errorf("kind %d is not in node.Options.Kinds", address.Kind)
	case a.Rooms.kinds[a.specs[i].Name] != 0:
		return fmt.Errorf("kind %s runs in rooms, and takes only requests; use Request", a.specs[i].Name)
	}
	return h.Admit(ctx, address)
}
