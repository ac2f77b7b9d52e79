// Package app runs what an embedding program adds to a node: kinds of actor, services, message
// types and a hook for positions. See docs/node-actors.md.
//
//	A1 A hashed actor or a singleton starts only on the node that this node's view names as its
//	   owner, and stops when the view names another. Its state is not carried over.
//	A2 Only a node that has registered a kind as hashed or singleton can own its actors.
//	A3 The owner of a singleton starts it without a message, and again after it stops.
//	A4 The hook gets what the location feed publishes on users' channels, and nothing else.
//	A5 The hook cannot delay or crash a user's actor.
//	A6 After a long pause of a node of a cluster, its hashed actors and singletons stop without
//	   another Step. None starts there until the other members have answered the node again.
//	A7 A Start that reaches a node which does not own its actor is forwarded. A draining node
//	   stays until no more of them arrive.
//	A8 A durable actor is placed as a hashed one is. Its row, not the view, decides which copy may act.
//	A9 A request to a running room actor reads neither the database nor Redis.
//	A10 A node does not join nodes on which one of its kinds' numbers means something else.
//	A11 For a while after the owners change, a new copy of a durable actor awaits the old ones.
package app
