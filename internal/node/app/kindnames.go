package app

import (
	"maps"

	"github.com/kith-nearby/kith/actors"
)

// DurableKinds returns the numbers of the kinds with the scope Durable, by name.
func (a *App) DurableKinds() map[string]actors.Kind { return maps.Clone(a.durable) }
