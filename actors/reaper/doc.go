// Package reaper is the actor that cleans up after instances that are dead. Each
// node has one, and all of them watch; only the one that holds the lease acts.
// State is its Core.
//
// It is a part of the server. Applications must not import it, because any release may change it.
//
// How it works. Once a heartbeat a cycle runs: read all heartbeats (List), what
// gossip shows (Look), say so to the others (Publish), take or keep the lease,
// read what the others see (Votes), and find for each instance the rule of the
// decision table (table.go). An instance is claimed when both Redis and gossip
// have said for long enough that it is dead, and every gate is open (gates.go).
// A claim is durable: from then on the instance is refused everything, and
// whoever leads deletes its rows page by page (purge.go). A slow sweep over all
// rows finds what no heartbeat leads to (sweep.go). Every destructive command
// compares the lease's token inside Redis, so that a leader that has lost the
// lease, and does not know it yet, changes nothing.
//
// Invariants; [n] names a property that internal/testkit/stage checks:
//
//	R1  Nothing is claimed that is fresh in Redis, or that any fresh observer's
//	    gossip shows alive, unless the registry has a later epoch of its name or
//	    it was claimed before. [1, 12]
//	R2  No destructive command is begun without the lease and a heartbeat of trust
//	    left, and every one carries the token of the term. Trust counts from the
//	    start of an attempt. [2, 3]
//	R3  A term has its own token; a retry of one acquisition keeps it. On any
//	    doubt about the lease its holder steps down, and drops what it was at. Who was
//	    away, or is not well, leaves it to others, if there are any. [2, 4, 19]
//	R4  After an error no destructive command is begun until a cycle has passed all
//	    its steps without one; after an outage, a loss of data or a change of
//	    server, not for G. Whatever failed is "not known", never "absent". [10]
//	R5  Only Redis TIME and what this process itself saw change decide, never the
//	    time of day. A step of either clock, or a gap between two samples, starts
//	    every observation anew. [11]
//	R6  Two looks W apart, with no beat between them, precede every claim, unless
//	    the instance said goodbye or is superseded. Where gossip knows nothing they
//	    are U apart. [4, 13]
//	R7  The brake holds all but max(1, a third) of the claims of one W; it lets go,
//	    one a cycle, once every one that it holds has answered no probe for U. [14]
//	R8  The own instance is never claimed.
//	R9  A purge goes on from any point under any leader, by what is in Redis alone:
//	    rows before index entries before the registry entry. [4, 16]
//	R10 Within two sweeps every row has its index entry and every entry its row, and
//	    rows of instances that have no heartbeat entry are found. [4, 15]
//	R11 No command touches more than registry.MaxPage items; at most maxUnderWay
//	    commands are under way; Pace bounds them per heartbeat. [17]
//	R12 A cycle that is late or slow delays the next and never overlaps it. A
//	    command whose Done does not come is given up; what comes late, twice or
//	    unasked changes nothing. [20]
//	R13 Memory is bounded by maxSubjects, maxGraves and maxItems.
//	R14 While the instance is not Serving nothing is begun; a new Life starts with
//	    nothing of the old. After Retire the lease is given back, or was tried. [22]
//
// Invariants 5 to 9, 18, 21 and 25 are those of the scripts of Redis, of rooms
// and of actors/instance; 23 and 24 are the cluster's as a whole.
package reaper
