// Package nodetest runs nodes and clusters in tests, in the virtual time of testing/synctest:
//
//	c := nodetest.NewCluster(t, new(nodetest.Network), nodetest.Config(t), open)
//	c.Start(0, 1, 2)
//	c.Kill(0)
//	c.Start(3)
//	c.Await() // until the running nodes see exactly each other
//
// Here open passes its Machine to node.Open. See "Testing a cluster" in docs/node-actors.md. The package also has a
// configuration, clients that send fixes, and a way to read what a node has stored of them.
package nodetest
