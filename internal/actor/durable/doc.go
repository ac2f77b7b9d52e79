// Package durable runs the Core of a durable actor inside Wrap, which loads its state and holds
// its effects until they are safe. The ring places the actor; its row decides which copy may act.
//
//	Keyed ──► Wrap ── application's Core
//	           │ ▲
//	    Commit ▼ │ the same Commit, with its Outcome
//	          store
//
// Invariants:
//
//	P1 Began is the Core's first message. Others wait for it in order, within a bound.
//	P2 The effects of a saving Step and of all later Steps, except timers and the stash, are applied
//	   in order once that save, or one that replaced it, is committed. A copy has one Op in progress.
//	P3 After a failed Op, the copy applies none of the waiting effects and takes no further Step.
//	P4 Effects are applied only within staleFor of a time at which the row was the copy's.
//	P5 A question that the Core has not seen is refused with life.ErrNoActor or life.ErrBusy.
//	P6 Due repeats until a save changes Wake, and UserErased until a save omits the user.
//	P7 Once Wake has passed, Due precedes every message from outside.
//	P8 A copy loads only when its predecessors have ended, or after maxHandover.
package durable
