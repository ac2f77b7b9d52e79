// Package room is the actor of one room: who is there, where they were last, and what
// they write. State is its Core.
//
// It is a part of the server. Applications must not import it, because any release may change it.
//
// How it works. A room never talks to clients: each peer's user actor speaks for the user
// (Enter, Placed, Say, Signal, Part), and passes on what the room tells (News). What the
// room is (name, owner, members, pins, end) stands in the store, and the room is told of
// each change. Its first message makes it ask the store what it is (ServeRoom); until the
// answer all others wait. That begins a tenure: V and N go on at a later number,
// and only a room with Keep has the positions of the one before, or its messages after a crash.
//
// Invariants:
//
//	R1  Who is in the room is told of every change of who is there and of the pins, in
//	    order: V rises by exactly 1 with each. State says all that was told until its V.
//	R2  Messages have one order, which N counts, and each is told once to everybody who
//	    is there. Those of one sender come in the order in which they were sent. A
//	    sender is told N, or why there is none.
//	R3  Nobody is shown a position that its owner does not show them: neither before the
//	    store has said what lies between the two, nor after the owner has changed it.
//	R4  No V and no N is told twice, also after a restart.
//	R5  Positions are told at most once per interval (Config.Pace), the newest of each.
//	R6  What comes late of a visit that is over changes nothing of a later one.
//	R7  Memory: Capacity peers, MaxMessages and MaxBytes of messages, Burst messages of
//	    each who enters, and maxWaiting messages while the store does not answer. An
//	    empty room is gone after Linger.
//	R8  A shared room admits nobody and passes on no position, message or signal without
//	    a Grant, but still withdraws positions. It stops once it learns of a later tenure.
//	R9  Any message to or from a room may be lost. Peers repeat Enter, silent ones expire,
//	    and the room periodically compares itself with the store.
//	R10 The absent are listed as the store has them. After a change that may withdraw a stored
//	    position, nobody else is shown it until the store has been read again.
//	R11 With Keep, a message is told and confirmed only once it is durable under the latest
//	    tenure. A Key that is among the last messages adds none.
//	R12 The actor of a room's kind gets a position only as precisely as every member may see it.
//	    See internal/actor/roomactor for the rest of its contract.
//	R13 A change of one absent member costs that member's rows, and one AbsentChanged for each peer
//	    who asks for those. Other peers get a state: at once for a withdrawal, else once in 10 s.
//	R14 With Keep, a peer is shown at the stored position until they have a newer one. R10 applies.
//	R15 A room with peers releases a revoked pin only when the store has its messages, or has failed
//	    until the end of the Grant. Without Keep, the next tenure reads and deletes them.
package room
