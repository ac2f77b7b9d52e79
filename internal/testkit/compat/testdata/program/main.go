// Program is kith with a kind of durable actor and a kind of room actor. Neither removes an erased user.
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

const (
	scooterKind = actors.FirstAppKind + iota
	meterKind
)

// save asks a scooter to save these values.
type save struct {
	actors.Msg
	actors.Save
}

type scooter struct{}

func (scooter) Step(_ time.Time, m actors.Message, out *actors.Outbox) {
	if m, ok := m.(save); ok {
		out.Call(m.Save)
		out.Reply(out.Asker, true)
	}
}

type meter struct{}

func (meter) Step(_ time.Time, m actors.Message, out *actors.Outbox) {
	switch m := m.(type) {
	case *actors.RoomBegan:
		out.Call(actors.RoomSave{State: []byte("running\x00\xff")})
	case *actors.RoomEvent:
		if m.Type == actors.PeerErased { // the room refuses a state of this size, so the erasure stays pending
			out.Call(actors.RoomSave{State: make([]byte, 1<<20)})
		}
	}
}

// saveScooters saves three scooters in a database that has none.
func saveScooters(ctx context.Context, n *node.Node) error {
	if keys, err := n.Keys(ctx, scooterKind, "", 1); err != nil || len(keys) > 0 {
		return err
	}
	for key, state := range map[string]actors.Save{
		"s-17 Ä.": {State: []byte("reserved\x00\xff"), Wake: time.Now().Add(24 * time.Hour), Users: []presence.PublicID{"nora"}},
		"s-18":    {State: []byte("broken")},
		"s-19":    {State: []byte("ridden"), Users: []presence.PublicID{"zeno"}},
	} {
		if _, err := n.Request(ctx, actors.Name{Kind: scooterKind, Key: key}, save{Save: state}); err != nil {
			return err
		}
	}
	return nil
}

func main() {
	options := node.Options{
		Kinds: []node.Kind{
			{Scope: node.Durable, Spec: host.Spec{Kind: scooterKind, Name: "scooter", New: func(uint64, time.Time) actors.Core { return scooter{} }}},
			{Scope: node.Room, Spec: host.Spec{Kind: meterKind, Name: "meter", New: func(uint64, time.Time) actors.Core { return meter{} }}},
		},
		Messages: map[string]any{"save": save{}},
	}
	command.Main(options, saveScooters)
}
