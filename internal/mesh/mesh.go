// Package mesh numbers the nodes of a cluster, for the runtime and the server alike.
package mesh

// Node is another process by the number that this one gives it. It is small enough to be kept
// with every address. 0 is this process itself. The number means nothing to other processes.
type Node uint8

// Nodes is a set of them.
type Nodes [4]uint64

// Add puts n in.
func (s *Nodes) Add(n Node) { s[n/64] |= 1 << (n % 64) }

// Has reports whether n is in.
func (s *Nodes) Has(n Node) bool { return s[n/64]&(1<<(n%64)) != 0 }
