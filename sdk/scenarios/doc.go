// Package scenarios runs every client through the same faults of a mobile network, against a real
// node. It has only tests. A new client needs a driver; see drivers in clients_test.go.
package scenarios
