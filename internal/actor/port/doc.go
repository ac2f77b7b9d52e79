// Package port is how a server builds itself into the runtime. The host knows nothing of that
// server but what is declared here.
//
// A [Server] gives its kinds of actor their [Traits], and adds effects. In return it gets a [Runtime],
// with which it carries those effects out. Package builtin is the location server's implementation.
// The other interfaces connect a host with other nodes.
package port
