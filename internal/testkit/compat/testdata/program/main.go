// Program is kith with a kind of durable actor, one of which it saves at each start.
// It is built in the source tree of a release to record that release's data.
package main

import (
	"context"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/cmd/command"
	"github.com/kith-nearby/kith/node"
	"github.com/kith-nearby/kith/presence"
)

type (
	release struct{ actors.Msg }
	reserve struct{ actors.Msg }
)

type scooter struct{}

func (scooter) Step(now time.Time, m actors.Message, out *actors.Outbox) {
	switch m.(type) {
	case release:
		out.Call(actors.Save{})
		out.Reply(out.Asker, true)
	case reserve:
		out.Call(actors.Save{State: []byte("reserved\x00\xff"), Wake: now.Add(24 * time.Hour), Users: []presence.PublicID{"nora"}})
		out.Reply(out.Asker, true)
	}
}

func main() {
	spec := host.Spec{Kind: actors.FirstAppKind, Name: "scooter", New: func(uint64, time.Time) actors.Core { return scooter{} }}
	options := node.Options{Kinds: []node.Kind{{Spec: spec, Scope: node.Durable}}, Messages: map[string]any{"release": release{}, "reserve": reserve{}}}
	command.Main(options, func(ctx context.Context, n *node.Node) error {
		name := actors.Name{Kind: spec.Kind, Key: "s-17 Ä."}
		// Nora did not exist at the first start, and counts as erased until a save omits her.
		if _, err := n.Request(ctx, name, release{}); err != nil {
			return err
		}
		_, err := n.Request(ctx, name, reserve{})
		return err
	})
}
