// Convoy is a Kith node whose rooms report riders who fall behind, and hold secret votes.
package main

import (
	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/cmd/command"
	"github.com/kith-nearby/kith/node"
)

const convoyKind = 32 // never changes

func main() {
	convoys := node.Kind{Spec: host.Spec{Kind: convoyKind, Name: "convoy", New: newConvoy}, Scope: node.Room}
	command.Main(node.Options{Kinds: []node.Kind{convoys}}, nil)
}
