// Package life holds the keyed timers, the requests, the stash and the children of one life of an
// actor, and ends that life in order. A Supervisor restarts the actors that have no parent. The package is
// pure: actors/host and actorstest.World both run it, each through a Runtime. They create a Life
// only when an actor first needs one.
//
// Invariants:
//
//	L1 A keyed timer delivers its message once, at or after its time, unless it is replaced or
//	   the Core ends. Timers fire in order of time, and then of setting.
//	L2 A request is answered by exactly one Result, unless the Core ends. It is repeated only if
//	   it is for a Name, and no actor has seen it.
//	L3 A Life exits only after all its children have. They are stopped one at a time, the
//	   youngest first.
//	L4 The stop hook runs at most once, after the children have exited, and never after the Core
//	   has stopped or crashed.
//	L5 The Core receives one Down for each life of a child, after that child's messages.
//	L6 A child that exceeds its restart limit crashes its parent.
//	L7 A stashed message keeps its asker. After Unstash it precedes every message of the mailbox.
//	L8 A killed child begins no further Step, and kills its own children.
package life
