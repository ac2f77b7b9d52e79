// Package routing decides which node is a user's home, and moves users between nodes: after
// their socket, away from a draining or dead node, and towards a lightly loaded one.
// docs/design/cluster.md#routing explains the rules.
//
// Invariants:
//
//	H1  A user has one home while Redis answers. Of two homes, the later session wins.
//	H2  A user's only socket takes the home along. Other sockets and calls are proxied.
//	H3  Friends move with a user only if the new home has missed no account change of that user.
//	H4  A message for a user who has just left starts no session here.
//	H5  A drain keeps to what other nodes take. It exceeds a configured rate only to meet its deadline.
//	H6  A balanced cluster moves nobody.
//	H7  A drain gives no node much more than its share, and locks nobody out for that.
//
// The entry node authenticates a call and names the caller in Proxy-Authorization, which it removes from clients'
// requests. The home accepts that header only on the link port and for 500 ms; otherwise it checks the token
// itself.
//
// For 90 s after the cache has lost entries, an entry node confirms a user's entry with the home that it names. If
// that fails, or Redis is down, it searches all nodes.
//
// Before a node resumes a dead node's user, it checks that the dead node's heartbeat has stopped or its link port
// refuses connections. Otherwise the two sides of a partition would keep taking each other's users. The first view
// of a friend who was on the same node waits for the resumption, so that it agrees with the views on other nodes.
// The wait ends 55 s after the crash, because the client shows its previous view meanwhile, and that must lose a
// hidden user within a minute.
package routing
