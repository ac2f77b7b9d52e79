// Package roomactor connects a room with the actor that an application runs in it. A Driver is
// part of the room's Core. The application's Core runs in an actor of its own, inside Wrap.
//
//	room ── Driver ──delivery──► Wrap ── application's Core
//	          │  ▲                 │
//	    store ◄┘  └─────report─────┘
//
// The Driver delivers events in rounds, and begins one only when the previous one was handled.
// Positions are compared at that moment, so a slow actor gets only the newest.
//
// Invariants:
//
//	D1 The Core steps only while the room has its grant, and RoomBegan is its first message.
//	D2 Saves and sends are carried out by the room, one at a time and in order. A Result
//	   without an error means that the store has accepted the save under the room's tenure.
//	D3 A deadline or an erasure stays in the store until the saves and sends of the Step that
//	   handled it have been carried out.
//	D4 The room never waits for the actor. If the actor falls behind by maxQueued bytes, or a
//	   full mailbox loses a delivery or a report, the actor is restarted.
//	D5 Memory: maxQueued bytes of events, maxPending bytes of requests, maxErased erasures.
package roomactor
