package node_test

import (
	"context"
	"fmt"
	"log"
	"log/slog"

	"github.com/kith-nearby/kith/node"
)

func Example() {
	ctx := context.Background()
	cfg, remove := temporaryConfig()
	defer remove()
	n, err := node.Open(ctx, cfg, node.Options{Log: slog.New(slog.DiscardHandler)})
	if err != nil {
		log.Panic(err)
	}
	fmt.Println(n.Close(ctx))
	// Output: <nil>
}
