// Package position decides which fix of a user's devices is the user's position. It is pure, and
// knows nothing of friends, shares or the outbox.
//
// A Set has one sighting per device: its newest fix, of any accuracy, and the time at which the
// device last vouched for it, by sending it or by a still. Each method updates sightings, lets the
// table in rules.go choose the leading device, and ends in settle, the only function that changes the
// position. docs/design/presence.md#where-a-user-is states the rules for users, and actors/GLOSSARY.md
// defines the terms.
//
// Invariants:
//
//	P1  Only a device's newest sighting can become the position.
//	P2  Time belongs to the sighting. Only a report that agrees with the position renews it.
//	    A late fix keeps its own time, and goes stale by that time.
//	P3  The position never goes backwards. A sighting must be vouched for no earlier than the
//	    position's fix, or be a move that followed the user's arrival there. A request (`lead`
//	    or an SOS) only gives priority to the device's next report.
//	P4  A device leads only while it is present: once its socket closes or it is stale, a device
//	    that is with the user replaces it. Of two devices that disagree, the one that departed
//	    from its previous spot later wins, and the other is no longer with the user.
//	P5  How precisely a position may be shown depends only on when it was vouched for (Set.Vouched).
//	    No other device, request, restart or handover advances that time.
//	P6  How long a fix waits, as a jump or a rough fix, and how long the position stays live, depend neither
//	    on a fix from before the end of a restriction (restart.go) nor, with Context.ByCells, on points
//	    within their cells.
package position
