// Package config reads the node's settings: defaults, then a YAML file, then
// environment variables, then flags; later ones win.
//
//	cfg, origin, err := config.Load(config.Sources{Env: []string{"KITH_NODE_NAME=n1"}})
//	if err != nil {
//		log.Fatal(err)
//	}
//	fmt.Println(cfg.Node.Name, "from", origin["node.name"])
//
// Invariants:
//
//	G1  Load reports every fault of every source at once, each with its key, what
//	    is wrong and what to do; a key that does not exist is a fault in the
//	    file and in flags.
//	G2  A Config whose Validate returns nil contradicts nothing that the node
//	    relies on.
//	G3  A secret is never printed: not by fmt, slog, faults or Print.
//	G4  configs/kith.example.yaml names every key and equals Default().
//	G5  A KITH_ variable within two edits of a key's variable is a fault. No other
//	    unknown variable keeps a node from starting.
//	G6  A relative node.data of a file is in the folder of that file, from wherever
//	    a command is called.
package config
