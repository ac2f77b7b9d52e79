// Package command gives a program that embeds a node the command line of kith:
//
//	func main() {
//		command.Main(node.Options{Kinds: kinds}, func(ctx context.Context, n *node.Node) error {
//			_, err := n.PutRoom(ctx, "lobby", node.RoomSettings{Owner: "alice", Kind: "trip", Keep: true})
//			return err
//		})
//	}
//
// The manual is docs/node-actors.md.
package command
