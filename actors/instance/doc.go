// Package instance is the actor of this process in the registry: it registers,
// beats, pauses, comes back and leaves. State is its Core; its address is
// protocol.Self.
//
// It is a part of the server. Applications must not import it, because any release may change it.
//
// How it works. One command to Redis is under way at a time, and what comes of it
// decides the phase (registry.Phase), which the rest of the node and the reaper
// are told as a Standing:
//
//	Joining ─registered─► Serving ─no beat for TTL─► Paused
//	   ▲                     │  ◄──a beat again──────  │
//	   └── a new life ──── Fenced ◄──────denied────────┘
//
// Invariants:
//
//	I1  Never Serving at Until or later, by neither clock of the node, whatever
//	    comes or does not come. Until is the start of an acknowledged attempt and
//	    TTL, and never that of a later attempt than the one that was answered.
//	I2  At most one command is under way; one that gets no answer is given up, so
//	    that nothing waits for ever.
//	I3  A life that was fenced is named in no command again, except as what the
//	    next one comes After. The next one has another boot.
//	I4  If another process has the name, this one does not come back: it says Exit.
//	I5  Lost is said once, with the Standing that says Serving, after each time
//	    that rows may have been lost or taken: after a pause, after Redis forgot
//	    this life, after Redis shows other data, another server or, by more than a
//	    heartbeat, another time. Not for a new life: nothing of it can be lost.
//	I6  A life whose last acknowledged beat is Stale is not registered again after
//	    Redis forgot it: it may have been reaped, and the tombstone forgotten too.
//	I7  Once Redis answers within Deadline and denies nothing, the phase is Serving
//	    within 4 heartbeats (unless I4 or I9).
//	I8  Exit, besides I4, is said once no beat was acknowledged for Config.Exit, and
//	    only if somebody nudged since the last: else Redis is away for everybody, and
//	    to end would help nobody. It holds until one is acknowledged.
//	I9  Retire ends with Retired, the answer and Stop, within TTL, also without
//	    Redis. What Redis has answered in time, it has also been asked to remove.
//	I10 Every beat after Drain says so.
package instance
