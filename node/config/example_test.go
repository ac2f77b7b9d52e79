package config_test

import (
	"fmt"
	"log"

	"github.com/kith-nearby/kith/node/config"
)

func Example() {
	cfg, origin, err := config.Load(config.Sources{Env: []string{"KITH_NODE_NAME=n1"}})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(cfg.Node.Name, "from", origin["node.name"])
	// Output: n1 from env KITH_NODE_NAME
}
