// Trip is a Kith node whose rooms announce a courier's approach, arrival or delay.
package main

import (
	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/cmd/command"
	"github.com/kith-nearby/kith/node"
)

const tripKind = 32 // never changes

func main() {
	command.Main(node.Options{
		Kinds:    []node.Kind{{Spec: host.Spec{Kind: tripKind, Name: "trip", New: newTrip}, Scope: node.Room}},
		Messages: map[string]any{"plan": plan{}},
	}, servePlans)
}
