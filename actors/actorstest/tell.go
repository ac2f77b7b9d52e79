package actorstest

import (
	"fmt"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/life"
)

// Tell is node.Node.Tell. No time passes: m is subject to Faults, and arrives during a later
// RunFor or Request.
func (w *World) Tell(to actors.Name, m actors.Message) error {
	if err := life.CheckRequest(to, m); err != nil {
		return err
	}
	if k := w.kinds[to.Kind]; k == nil || !k.durable {
		return fmt.Errorf("kind %d is not durable; give it to World.Add as durable", to.Kind)
	}
	var outside actors.Address
	w.carry(outside, w.anyHome(life.AddressOf(to)), &letter{message: &life.Keyed{Key: to.Key, Message: m}, start: true})
	return nil
}
