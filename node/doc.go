// Package node embeds a Kith node in a program. Open starts one, and Close drains and ends it:
//
//	n, err := node.Open(ctx, cfg, node.Options{Log: slog.New(slog.DiscardHandler)})
//	if err != nil {
//		log.Panic(err)
//	}
//	fmt.Println(n.Close(ctx))
//
// [Options] adds the program's own actors, and [Ask] sends them a request. The manual is docs/node-actors.md.
// Package command gives such a program the command line of kith.
package node
