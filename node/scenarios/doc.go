// Package scenarios tests whole nodes and clusters, mostly in virtual time. It has only tests.
// Their harness is town, in town_test.go. Package probe defines what they may read of a node.
package scenarios
