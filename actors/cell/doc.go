// Package cell is where strangers meet: the actor of one geohash cell, which knows who
// is there (State), and the actor of one node that knows the cells for all users of the
// node (Mirror).
//
// It is a part of the server. Applications must not import it, because any release may change it.
//
// How it works. Users who want to meet strangers say at each tick in which privacy
// cell they are. A geohash cell keeps them by these, and shows them as they
// were when the tick had been collected: a Crowd for each, which is never changed. The
// mirror asks once a tick for the changes in each pool that its users view, and gives all
// users who look from one cell the same list of Crowds.
// Each user's actor picks the strangers to show from that list.
//
// People who linger are in the store. A cell reads those of each viewed pool once per tick.
//
// In a cluster each cell runs at one node, and every node has a mirror.
//
// Nothing here knows where in a cell of the grid anybody is.
//
// Invariants:
//
//	C1  What a cell shows changes at ticks only, and is then what users had said until
//	    the tick. Who has not said it again for a whole tick is not there.
//	C2  Of what one user says the latest Session counts.
//	C3  A cell ends when it is empty, or has only stored people and nobody looks. An arrival at
//	    that moment is not lost.
//	C4  At rest the mirror has every Crowd within the radius as the cells have it, also
//	    after messages were lost, or a cell began anew.
//	C5  A cell is asked once a tick for each pool, however many look. Lists for which nobody
//	    has asked for a tick are forgotten.
//	C6  A list holds nobody from an earlier tick. A cell that does not answer is left out,
//	    and an incomplete list has a Failure.
//	C7  After LinksBroke, users of those nodes are shown at the next tick only if they
//	    have announced themselves again.
//	C8  With Feed, each tick publishes the public Crowds of at least MinPeople online users
//	    once, by stranger id.
//	C9  Stored people are shown only at the tick for which they were read. A cell that begins
//	    during a tick shows nothing that was chosen after the tick began.
//	C10 Crowds reach no node whose privacy cells have another size.
//	C11 An answer has only one pool, in parts of bounded size.
//	C12 A user who is between two homes at a tick is shown if the store lists them.
package cell
